import type { ClusterState, HaRule } from './state.ts';

/** Removes a guest from every rule, and deletes the rules that this leaves empty (PVE 9.2). */
export function leaveRules({ rules }: Pick<ClusterState['ha'], 'rules'>, sid: string): void {
  for (const [name, rule] of rules) {
    const members = rule.resources.split(',');
    rule.resources = members.filter((member) => member !== sid).join();
    if (members.includes(sid) && rule.resources === '') rules.delete(name);
  }
}

export const RANKS_AND_NEIGHBOURS = 'resources are in node affinity rules with multiple priorities';

/** A guest in a resource affinity rule may only have nodes of equal priority (pve-ha-manager 5.2, source). */
export function hasRanksAndNeighbours({ rules }: ClusterState['ha'], rule: HaRule): boolean {
  const hasPriorities = ({ nodes = '' }: HaRule) =>
    new Set(nodes.split(',').map((node) => node.split(':')[1] ?? '0')).size > 1;
  const members = rule.resources.split(',');
  return [...rules.values()]
    .filter((other) => other.type !== rule.type && !other.disable && !rule.disable)
    .some(
      (other) =>
        (hasPriorities(other) || hasPriorities(rule)) &&
        other.resources.split(',').some((sid) => members.includes(sid)),
    );
}
