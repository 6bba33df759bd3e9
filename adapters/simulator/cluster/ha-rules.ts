import type { ClusterState, SimulatedHaRule } from './state.ts';

/** Removes a guest from every rule, and deletes the rules that this leaves empty (PVE 9.2). */
export function removeFromHaRules({ rules }: Pick<ClusterState['ha'], 'rules'>, sid: string): void {
  for (const [name, rule] of rules) {
    const members = rule.resources.split(',');
    rule.resources = members.filter((member) => member !== sid).join();
    if (members.includes(sid) && rule.resources === '') rules.delete(name);
  }
}

export const AFFINITY_CONFLICT_MESSAGE = 'resources are in node affinity rules with multiple priorities';

/** A guest in a resource affinity rule may only have nodes of equal priority (pve-ha-manager 5.2, source). */
export function hasAffinityConflict({ rules }: ClusterState['ha'], rule: SimulatedHaRule): boolean {
  const hasPriorities = ({ nodes = '' }: SimulatedHaRule) =>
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
