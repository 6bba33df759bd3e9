import type { Observation } from '../../../../core/news.ts';
import { MINUTE } from '../../../../core/time-units.ts';
import { GUEST_CONFIG } from '../../resources.ts';
import { askNodes, keep } from '../readings.ts';
import type { Ask, Scene, System } from '../system.ts';
import { clockSchema } from './clocks.ts';
import { assess } from './judge.ts';
import { type HostsMemory, initialMemory } from './memory.ts';
import { GRACE, guestAsks, isNearlyDue, seeGuestConfig, seeResources } from './reboots.ts';
import { keepOfApi, knowsAllUnits, seeApiUnits, unitsSchema } from './services.ts';
import { pinSchema, versionsSchema } from './versions.ts';

/** Monitors the nodes themselves: whether all is back after a reboot, and their services, clocks and versions. */

const RESOURCES = '/cluster/resources';
const NODE_QUESTIONS = /^ssh:[A-Za-z0-9][\w.-]*\/(units|clock|kernelpin)$/;
const API_PATHS = /^\/nodes\/[A-Za-z0-9][\w.-]*\/(services|apt\/versions)$/;

function queries(memory: HostsMemory, context: Scene): Ask[] {
  const { nodes, limits } = context.world;
  const { pace } = limits;
  const withAgent = new Set(limits.withAgent);
  const due = [
    ...askNodes('units', memory.units, context),
    ...askNodes('clock', memory.clocks, context),
    ...askNodes('kernelpin', memory.pins, context, pace.health),
  ];
  for (const [node, { online }] of Object.entries(nodes)) {
    if (!online) continue;
    const reboot = memory.reboots[node];
    const isDue = reboot !== undefined && isNearlyDue(reboot, context.at);
    const isAwaited = isDue && !reboot.missed;
    if (isDue) due.push(...guestAsks(node, reboot));
    const { good, failed } = memory.versions[node] ?? {};
    let versionsEvery = failed ? pace.health : pace.slow;
    if (isAwaited && (good?.at ?? 0) < reboot.backAt) versionsEvery = MINUTE;
    due.push({ endpoint: `/nodes/${node}/apt/versions`, every: versionsEvery });

    if (knowsAllUnits(memory, node) || (withAgent.has(node) && !memory.units[node])) continue;
    // Proxmox takes more than a second for this answer.
    let every = memory.apiUnits[node]?.good?.facts.length ? GRACE / 2 : pace.health;
    if (isAwaited) every = MINUTE;
    due.push({ endpoint: `/nodes/${node}/services`, every });
  }
  return due;
}

function record(memory: HostsMemory, observation: Observation, context: Scene): void {
  const path = observation.endpoint.split('/');
  const [, , node = ''] = path;
  const topic = path.at(-1);
  if (topic === 'units') keep(memory.units, unitsSchema, observation);
  else if (topic === 'clock') keep(memory.clocks, clockSchema, observation);
  else if (topic === 'kernelpin') keep(memory.pins, pinSchema, observation);
  else if (topic === 'services') seeApiUnits(memory, node, observation);
  else if (topic === 'versions') keepOfApi(memory.versions, versionsSchema, node, observation);
  else if (topic === 'config') seeGuestConfig(memory, node, observation);
  else if (observation.status === 200) seeResources(memory, observation, context);
}

export const hostsSystem: System<HostsMemory> = {
  system: 'nodes',
  title: 'Nodes',
  kinds: { bad: 'host-trouble', ok: 'host-ok' },
  initialMemory,
  readsEndpoint: (endpoint) =>
    endpoint === RESOURCES || [NODE_QUESTIONS, API_PATHS, GUEST_CONFIG].some((pattern) => pattern.test(endpoint)),
  queries,
  record,
  assess,
};
