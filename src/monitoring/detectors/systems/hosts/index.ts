import type { Observation } from '../../../../core/news.ts';
import { GUEST_CONFIG } from '../../resources.ts';
import { askNodes, keep } from '../readings.ts';
import type { Ask, Scene, System } from '../system.ts';
import { clockSchema } from './clocks.ts';
import { judge } from './judge.ts';
import { blank, type HostsMemory } from './memory.ts';
import { GRACE, guestAsks, isNearlyDue, seeGuestConfig, seeResources } from './reboots.ts';
import { keepOfApi, knowsAllUnits, seeApiUnits, unitsSchema } from './services.ts';
import { pinSchema, versionsSchema } from './versions.ts';

/** The nodes themselves: back after a reboot, services, clocks, versions. */

const RESOURCES = '/cluster/resources';
const OF_NODE = /^ssh:[A-Za-z0-9][\w.-]*\/(units|clock|kernelpin)$/;
const OF_API = /^\/nodes\/[A-Za-z0-9][\w.-]*\/(services|apt\/versions)$/;

function asks(memory: HostsMemory, scene: Scene): Ask[] {
  const { nodes, limits } = scene.world;
  const { pace } = limits;
  const withAgent = new Set(limits.withAgent);
  const all = [
    ...askNodes('units', memory.units, scene),
    ...askNodes('clock', memory.clocks, scene),
    ...askNodes('kernelpin', memory.pins, scene, pace.health),
  ];
  for (const node in nodes) {
    if (!nodes[node]!.online) continue;
    const reboot = memory.reboots[node];
    const isDue = reboot !== undefined && isNearlyDue(reboot, scene.at);
    const isAwaited = isDue && !reboot.missed;
    if (isDue) all.push(...guestAsks(node, reboot));
    const { good, failed } = memory.versions[node] ?? {};
    const isOfBefore = isAwaited && (good?.at ?? 0) < reboot.backAt;
    all.push({ endpoint: `/nodes/${node}/apt/versions`, every: isOfBefore ? 60 : failed ? pace.health : pace.slow });
    if (knowsAllUnits(memory, node) || (withAgent.has(node) && !memory.units[node])) continue;
    // Proxmox takes more than a second for this answer.
    const every = isAwaited ? 60 : memory.apiUnits[node]?.good?.facts.length ? GRACE / 2 : pace.health;
    all.push({ endpoint: `/nodes/${node}/services`, every });
  }
  return all;
}

function see(memory: HostsMemory, seen: Observation, scene: Scene): void {
  const path = seen.endpoint.split('/');
  const [node = '', what] = [path[2], path.at(-1)];
  if (what === 'units') keep(memory.units, unitsSchema, seen);
  else if (what === 'clock') keep(memory.clocks, clockSchema, seen);
  else if (what === 'kernelpin') keep(memory.pins, pinSchema, seen);
  else if (what === 'services') seeApiUnits(memory, node, seen);
  else if (what === 'versions') keepOfApi(memory.versions, versionsSchema, node, seen);
  else if (what === 'config') seeGuestConfig(memory, node, seen);
  else if (seen.status === 200) seeResources(memory, seen, scene);
}

export const hostsSystem: System<HostsMemory> = {
  system: 'nodes',
  title: 'Nodes',
  kinds: { bad: 'host-trouble', ok: 'host-ok' },
  blank,
  wants: (endpoint) => endpoint === RESOURCES || [OF_NODE, OF_API, GUEST_CONFIG].some((one) => one.test(endpoint)),
  asks,
  see,
  judge,
};
