import type { ClusterState, HaResource, SimulatedHaRule } from './state.ts';
import type { World } from './world.ts';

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

/** Lists the nodes on which a resource may run, with priorities, from its rule (Proxmox 9) or group (Proxmox 8). */
export function allowedNodes(world: World, resource: HaResource): { nodes: Map<string, number>; strict: boolean } {
  const { rules, groups } = world.state.ha;
  const rule = [...rules.values()].find(
    (entry) => entry.type === 'node-affinity' && !entry.disable && entry.resources.split(',').includes(resource.sid),
  );
  const group = resource.group === undefined ? undefined : groups.get(resource.group);
  const text = rule?.nodes ?? group?.nodes ?? '';
  const nodes = new Map<string, number>();
  for (const entry of text.split(',').filter(Boolean)) {
    const [name = '', priority = '0'] = entry.split(':');
    nodes.set(name, Number(priority));
  }
  const strict = rule ? rule.strict : group?.restricted;
  return { nodes, strict: Boolean(strict) };
}
