/** What the replication jobs alone say of a guest's start on one of these nodes. The alert of its node and `recover` both ask. */
export function judgeReplicas(targets: readonly string[], nodes: readonly string[]) {
  // Where its disks lie cannot be read while its node is away.
  if (targets.length === 0) return 'not-replicated';
  return nodes.every((node) => targets.includes(node)) ? 'starts' : 'may-lack-replica';
}
