import type { ClusterState, HaRule } from './state.ts';

/** With a guest go its places in rules, and the rules in which nobody is left (PVE 9.2). */
export function leaveRules({ rules }: Pick<ClusterState['ha'], 'rules'>, sid: string): void {
  for (const [name, rule] of rules) {
    const all = rule.resources.split(',');
    rule.resources = all.filter((each) => each !== sid).join();
    if (all.includes(sid) && rule.resources === '') rules.delete(name);
  }
}

export const RANKS_AND_NEIGHBOURS = 'resources are in node affinity rules with multiple priorities';

/** A guest that is kept together with others or apart from them may have only equal nodes (pve-ha-manager 5.2, source). */
export function hasRanksAndNeighbours({ rules }: ClusterState['ha'], rule: HaRule): boolean {
  const isRanked = ({ nodes = '' }: HaRule) =>
    new Set(nodes.split(',').map((node) => node.split(':')[1] ?? '0')).size > 1;
  const own = rule.resources.split(',');
  return [...rules.values()]
    .filter((other) => other.type !== rule.type && !other.disable && !rule.disable)
    .some(
      (other) => (isRanked(other) || isRanked(rule)) && other.resources.split(',').some((sid) => own.includes(sid)),
    );
}
