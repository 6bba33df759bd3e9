import type { HaResource, SimulatedHaRule, SimulatedHaService } from './state.ts';
import type { World } from './world.ts';

/** On which node HA wants a guest. This shares no code with the bot's reader of HA, which is tested against it. */

const rulesOf = (world: World, sid: string, type: SimulatedHaRule['type']): SimulatedHaRule[] =>
  [...world.state.ha.rules.values()].filter(
    (rule) => rule.type === type && !rule.disable && rule.resources.split(',').includes(sid),
  );

/** Lists the nodes that take guests now. */
export const haOnlineNodes = ({ nodes, state }: World): string[] =>
  [...nodes.values()]
    .filter(({ name, lrmMode }) => state.ha.manager.nodeStatus[name] === 'online' && !lrmMode)
    .map(({ name }) => name);

/** Ranks the online nodes on which a resource may run, by its rule (Proxmox 9) or group (Proxmox 8). */
function rankAllowedNodes(world: World, resource: HaResource): Map<string, number> {
  const [rule] = rulesOf(world, resource.sid, 'node-affinity');
  const group = world.state.ha.groups.get(resource.group ?? '');
  const entries = (rule?.nodes ?? group?.nodes ?? '').split(',').map((entry) => entry.split(':'));
  const isStrict = rule ? rule.strict : group?.restricted;
  const ranks = new Map<string, number>();
  for (const name of haOnlineNodes(world)) {
    const entry = entries.find(([listed]) => listed === name);
    // A negative rule lists the nodes to avoid.
    const isWanted = rule?.affinity === 'negative' ? entry === undefined : entry !== undefined;
    if (isWanted) ranks.set(name, Number(entry?.[1] ?? 0));
    else if (!isStrict) ranks.set(name, -1);
  }
  return ranks;
}

/** Lists the online nodes of the guests that a rule keeps with this one (`positive`) or away from it (`negative`). */
function nodesOfPartners(world: World, sid: string, affinity: 'positive' | 'negative'): string[] {
  const online = haOnlineNodes(world);
  return rulesOf(world, sid, 'resource-affinity')
    .filter((rule) => rule.affinity === affinity)
    .flatMap(({ resources }) => resources.split(',').filter((partner) => partner !== sid))
    .flatMap((partner) => world.state.ha.manager.services[partner] ?? [])
    .map(({ node, target }) => target ?? node)
    .filter((node) => online.includes(node));
}

function fitsPartners(world: World, sid: string, node: string): boolean {
  const together = nodesOfPartners(world, sid, 'positive');
  return !nodesOfPartners(world, sid, 'negative').includes(node) && (together.length === 0 || together.includes(node));
}

/** Lists the online nodes of the highest priority: the one with the fewest services first, then by name. */
export function preferredHaNodes(world: World, resource: HaResource): string[] {
  const ranks = rankAllowedNodes(world, resource);
  const highest = Math.max(...ranks.values());
  const services = Object.values(world.state.ha.manager.services);
  const load = (name: string) => services.filter(({ node }) => node === name).length;
  return [...ranks.keys()]
    .filter((name) => ranks.get(name) === highest && fitsPartners(world, resource.sid, name))
    .sort((a, b) => load(a) - load(b) || (a < b ? -1 : 1));
}

/** Finds the node to which HA moves a running guest by itself. It is undefined if the guest stays. */
export function betterHaNode(world: World, resource: HaResource, service: SimulatedHaService): string | undefined {
  const { node, maintenance_node: nodeBeforeMaintenance } = service;
  const hasFailback = resource.failback !== 0 && !world.state.ha.groups.get(resource.group ?? '')?.nofailback;
  const mayStay = rankAllowedNodes(world, resource).has(node) && fitsPartners(world, resource.sid, node);
  if (!hasFailback && mayStay) return undefined;
  const preferred = preferredHaNodes(world, resource);
  const best = [nodeBeforeMaintenance, node].find((name) => name && preferred.includes(name)) ?? preferred[0];
  return best === node ? undefined : best;
}
