import type { DetectorWorld } from '../../../../core/news.ts';
import { unhurried } from '../../../../core/system-paces.ts';
import { HOUR } from '../../../../core/time-units.ts';
import { ignoringTag } from '../../by-tag.ts';
import { nodeEndpoint } from '../readings.ts';
import type { Ask, Scene } from '../system.ts';
import type { Gauge } from './gauge.ts';
import { fillOf } from './history.ts';
import type { Answer, GuestSpace, SpaceMemory } from './memory.ts';

/** What is asked besides the lists that monitoring reads anyway. */

export const DEFINITIONS = '/storage?type=zfspool';

type Guest = DetectorWorld['guests'][number];

export function asks(memory: SpaceMemory, scene: Scene): Ask[] {
  const { pace } = scene.world.limits;
  const hasPools = Object.values(memory.pools).some((pools) => Object.keys(pools).length > 1);
  return [
    // With one pool on each node it is clear where a storage lies.
    ...(hasPools ? [{ endpoint: DEFINITIONS, every: 4 * pace.health }] : []),
    ...fullPools(memory, scene),
    ...ofGuests(memory, scene),
    ...ofHolders(memory, scene),
  ];
}

const isAlarmed = ({ alarm }: Gauge): boolean => alarm !== undefined;

/** Who has just made room should not wait a quarter of an hour for the end of the alert. */
function fullPools({ pools }: SpaceMemory, { at, world }: Scene): Ask[] {
  const { pace } = world.limits;
  return Object.entries(pools).flatMap(([node, all]) => {
    const since = Math.max(...Object.values(all).map(({ alarm }) => alarm?.since ?? 0));
    if (since <= 0 || !world.nodes[node]?.online) return [];
    return [{ endpoint: `/nodes/${node}/disks/zfs`, every: at - since < HOUR ? pace.systems : unhurried(pace) }];
  });
}

/** An agent that does not run keeps one of the three workers of its node busy for seconds, so few are asked at once. */
const VMS_BY_API = 2;
const VMS_BY_NODE = 6;

function ofGuests(memory: SpaceMemory, scene: Scene): Ask[] {
  const { at, world } = scene;
  const { nodes, limits } = world;
  const withAgent = new Set(limits.withAgent);
  const [byApi, byNode]: [Guest[], Guest[]] = [[], []];
  const containersEvery = new Map<string, number>();
  for (const guest of Object.values(world.guests)) {
    const { vmid, node, type, status, lock } = guest;
    if (status !== 'running' || !nodes[node]?.online || (type === 'lxc' && !withAgent.has(node))) continue;
    if (ignoringTag('space', vmid, world)) continue;
    const known = memory.guests[vmid];
    if (type === 'lxc') {
      const isUrgent = Object.values(known?.disks ?? {}).some((disk) => disk.alarm && disk.path);
      if (isUrgent || !containersEvery.has(node))
        containersEvery.set(node, isUrgent ? urgently(world) : limits.pace.health);
      continue;
    }
    // During a backup the file systems may be frozen, and the agent is needed to thaw them.
    if (lock) continue;
    const isDue = (last: Answer | undefined) => !last || Math.abs(at - last.at) >= pauseAfter(last, known!, world);
    if (isDue(known?.byApi)) byApi.push(guest);
    if (known?.byApi?.state === 'refused' && withAgent.has(node) && isDue(known.byNode)) byNode.push(guest);
  }
  const longestWaiting = (due: Guest[], way: 'byApi' | 'byNode', most: number) => {
    const askedAt = ({ vmid }: Guest) => memory.guests[vmid]?.[way]?.at ?? 0;
    const sorted = due.sort((a, b) => askedAt(a) - askedAt(b));
    return [...Map.groupBy(sorted, ({ node }) => node)].map(([node, all]) => ({ node, some: all.slice(0, most) }));
  };
  const every = limits.pace.systems;
  return [
    ...longestWaiting(byApi, 'byApi', VMS_BY_API).flatMap(({ node, some }) =>
      some.map(({ vmid }) => ({ endpoint: `/nodes/${node}/qemu/${vmid}/agent/get-fsinfo`, every })),
    ),
    ...longestWaiting(byNode, 'byNode', VMS_BY_NODE).map(({ node, some }) => ({
      endpoint: nodeEndpoint(node, 'filesystems'),
      every,
      fields: { vmids: some.map(({ vmid }) => vmid) },
    })),
    ...[...containersEvery].map(([node, seconds]) => ({
      endpoint: nodeEndpoint(node, 'volumes'),
      every: memory.volumes[node]?.failed ? limits.pace.health : seconds,
    })),
  ];
}

const urgently = ({ limits: { pace } }: DetectorWorld): number => Math.min(unhurried(pace), pace.health);

/** Seconds until a VM is asked again. One that has much room and does not grow can wait for longer. */
function pauseAfter({ state, at }: Answer, { disks }: GuestSpace, world: DetectorWorld): number {
  const { health } = world.limits.pace;
  const all = Object.values(disks);
  if (state === 'refused') return 24 * health;
  if (all.length === 0) return 4 * health;
  if (state !== 'ok') return health;
  if (all.some(isAlarmed)) return urgently(world);
  const isCalm = (disk: Gauge) => fillOf(disk) < 0.5 && at - disk.past.at(-1)![0] > 3 * HOUR;
  return all.every(isCalm) ? 4 * health : health;
}

const CONTAINERS = 4;
/** Seconds after its card has changed for which it is worth asking. */
const FRESH = HOUR;

/** Measuring folders reads many of them, so it is done when a card is written and not again and again. */
function ofHolders({ guests, roots, pools, storages, holders }: SpaceMemory, { at, world }: Scene): Ask[] {
  const withAgent = new Set(world.limits.withAgent);
  if (withAgent.size === 0) return [];
  const wanted = new Map<string, { vmids: number[]; root?: true }>();
  const want = (node: string | undefined, { alarm }: Gauge) => {
    if (!alarm || !node || !withAgent.has(node) || !world.nodes[node]?.online) return undefined;
    if (at - alarm.said.at > FRESH || (holders[node]?.at ?? 0) >= alarm.said.at) return undefined;
    if (!wanted.has(node)) wanted.set(node, { vmids: [] });
    return wanted.get(node);
  };
  for (const storage of Object.values(storages)) if (storage.type === 'zfspool') want(storage.node, storage);
  for (const [node, all] of Object.entries(pools)) for (const pool of Object.values(all)) want(node, pool);
  for (const [node, root] of Object.entries(roots)) {
    const fields = want(node, root);
    if (fields) fields.root = true;
  }
  for (const [key, { disks }] of Object.entries(guests))
    for (const id in disks) {
      const guest = disks[id]!.alarm && world.guests[Number(key)];
      if (guest?.type !== 'lxc') continue;
      const vmids = want(guest.node, disks[id]!)?.vmids;
      if (vmids && !vmids.includes(guest.vmid)) vmids.push(guest.vmid);
    }
  return [...wanted].map(([node, { vmids, root = false }]) => ({
    endpoint: nodeEndpoint(node, 'holders'),
    every: world.limits.pace.systems,
    fields: { vmids: vmids.slice(0, CONTAINERS), root },
  }));
}
