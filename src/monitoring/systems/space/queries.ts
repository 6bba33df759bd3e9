import type { DetectorWorld } from '../../../core/alerts/news.ts';
import { HOUR } from '../../../core/basics/time-units.ts';
import { contentFilter } from '../../../core/pve/content-types.ts';
import { mayReserveMatter } from '../../../core/pve/reserved-space.ts';
import { slowPaceSeconds } from '../../../core/systems/system-paces.ts';
import { heldLock } from '../../conditions/left-locks.ts';
import { tagIgnoringCheck } from '../../detectors/settings-by-tag.ts';
import { nodeQuestionEndpoint } from '../readings.ts';
import type { SystemContext, SystemQuery } from '../system.ts';
import type { SpaceGauge } from './gauge.ts';
import { fillFraction } from './history.ts';
import type { GuestAgentResult, GuestSpace, SpaceMemory } from './memory.ts';

/** Decides what is asked besides the lists that monitoring reads anyway. */

export const ZFS_STORAGES_ENDPOINT = '/storage?type=zfspool';

type Guest = DetectorWorld['guests'][number];

export function queries(memory: SpaceMemory, context: SystemContext): SystemQuery[] {
  const { pace } = context.world.limits;
  const hasSeveralPools = Object.values(memory.pools).some((pools) => Object.keys(pools).length > 1);
  const due = [fullPoolQueries, reserveQueries, guestQueries, holderQueries].flatMap((list) => list(memory, context));
  // With one pool on each node it is clear where a storage lies.
  return hasSeveralPools ? [{ endpoint: ZFS_STORAGES_ENDPOINT, every: 4 * pace.health }, ...due] : due;
}

const isAlarmed = ({ alarm }: SpaceGauge): boolean => alarm !== undefined;

/** Somebody who has just made room should not wait a quarter of an hour for the end of the alert. */
function fullPoolQueries({ pools }: SpaceMemory, { at, world }: SystemContext): SystemQuery[] {
  const { pace } = world.limits;
  return Object.entries(pools).flatMap(([node, all]) => {
    const since = Math.max(...Object.values(all).map(({ alarm }) => alarm?.since ?? 0));
    if (since <= 0 || !world.nodes[node]?.online) return [];
    return [{ endpoint: `/nodes/${node}/disks/zfs`, every: at - since < HOUR ? pace.systems : slowPaceSeconds(pace) }];
  });
}

/** The reserve of a file system seldom changes. A storage that is away may hang, and would hold up the answer. */
function reserveQueries({ storages }: SpaceMemory, { world }: SystemContext): SystemQuery[] {
  const all = Object.values(storages);
  return all.flatMap(({ storage, type, content, used, total, reportedBy: node = '' }) => {
    if (!mayReserveMatter(type, used, total) || !world.nodes[node]?.online) return [];
    const away = all.filter((other) => other.isAway && (other.node ?? node) === node);
    const awayContent = away.flatMap((other) => other.content.split(','));
    const kind = contentFilter(content.split(',').sort(), awayContent);
    return kind ? { endpoint: `/nodes/${node}/storage?storage=${storage}&content=${kind}`, every: HOUR } : [];
  });
}

/** An agent that does not run keeps one of the three workers of its node busy for seconds, so few are asked at once. */
const VMS_BY_API = 2;
const VMS_BY_NODE = 6;

function guestQueries(memory: SpaceMemory, context: SystemContext): SystemQuery[] {
  const { at, world } = context;
  const { nodes, limits } = world;
  const withAgent = new Set(limits.withAgent);
  const byApi: Guest[] = [];
  const byNode: Guest[] = [];
  const containersEvery = new Map<string, number>();
  for (const guest of Object.values(world.guests)) {
    const { vmid, node, type, status } = guest;
    if (status !== 'running' || !nodes[node]?.online || (type === 'lxc' && !withAgent.has(node))) continue;
    if (tagIgnoringCheck('space', vmid, world)) continue;
    const space = memory.guests[vmid];
    if (type === 'lxc') {
      const isUrgent = Object.values(space?.disks ?? {}).some((disk) => disk.alarm && disk.path);
      if (isUrgent) containersEvery.set(node, urgentPace(world));
      else if (!containersEvery.has(node)) containersEvery.set(node, limits.pace.health);
      continue;
    }
    // During a backup the file systems may be frozen, and the agent is needed to thaw them.
    if (heldLock(vmid, world)) continue;
    const isDue = (last: GuestAgentResult | undefined, early = 0) =>
      !space || !last || Math.abs(at - last.at) + early >= pauseAfter(last, space, world);
    if (isDue(space?.byApi)) byApi.push(guest);
    if (space?.byApi?.state === 'refused' && withAgent.has(node) && isDue(space.byNode, limits.pace.systems))
      byNode.push(guest);
  }
  const longestWaiting = (due: Guest[], route: 'byApi' | 'byNode', most: number) => {
    const askedAt = ({ vmid }: Guest) => memory.guests[vmid]?.[route]?.at ?? 0;
    const sorted = due.sort((a, b) => askedAt(a) - askedAt(b));
    return [...Map.groupBy(sorted, ({ node }) => node)].map(([node, all]) => ({ node, some: all.slice(0, most) }));
  };
  const every = limits.pace.systems;
  return [
    ...longestWaiting(byApi, 'byApi', VMS_BY_API).flatMap(({ node, some: batch }) =>
      batch.map(({ vmid }) => ({ endpoint: `/nodes/${node}/qemu/${vmid}/agent/get-fsinfo`, every })),
    ),
    ...longestWaiting(byNode, 'byNode', VMS_BY_NODE).map(({ node, some: batch }) => ({
      endpoint: nodeQuestionEndpoint(node, 'filesystems'),
      every,
      fields: { vmids: batch.map(({ vmid }) => vmid) },
      isEarly: batch.every(({ vmid }) => memory.guests[vmid]?.byNode !== undefined),
    })),
    ...[...containersEvery].map(([node, seconds]) => ({
      endpoint: nodeQuestionEndpoint(node, 'volumes'),
      every: memory.volumes[node]?.failed ? limits.pace.health : seconds,
    })),
  ];
}

const urgentPace = ({ limits: { pace } }: DetectorWorld): number => Math.min(slowPaceSeconds(pace), pace.health);

/** How long it is until a VM is asked again. One that has much room and does not grow can wait for longer. */
function pauseAfter({ state, at }: GuestAgentResult, { disks }: GuestSpace, world: DetectorWorld): number {
  const { health } = world.limits.pace;
  const all = Object.values(disks);
  if (state === 'refused') return 24 * health;
  if (all.length === 0) return 4 * health;
  if (state !== 'ok') return health;
  if (all.some(isAlarmed)) return urgentPace(world);
  // A gauge has at least one sample.
  const isCalm = (disk: SpaceGauge) => fillFraction(disk) < 0.5 && at - disk.past.at(-1)![0] > 3 * HOUR;
  return all.every(isCalm) ? 4 * health : health;
}

const MAX_CONTAINERS_MEASURED = 4;
/** It is worth asking for this long after a card has changed. */
const WORTH_ASKING_FOR = HOUR;

/** Measuring folders reads many of them, so it is done when a card is written and not again and again. */
function holderQueries(
  { guests, roots, pools, storages, holders }: SpaceMemory,
  { at, world }: SystemContext,
): SystemQuery[] {
  const withAgent = new Set(world.limits.withAgent);
  if (withAgent.size === 0) return [];
  const wanted = new Map<string, { vmids: number[]; root?: true }>();
  const want = (node: string | undefined, { alarm }: SpaceGauge) => {
    if (!alarm || !node || !withAgent.has(node) || !world.nodes[node]?.online) return undefined;
    if (at - alarm.said.at > WORTH_ASKING_FOR || (holders[node]?.at ?? 0) >= alarm.said.at) return undefined;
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
    for (const disk of Object.values(disks)) {
      const guest = disk.alarm && world.guests[Number(key)];
      if (guest?.type !== 'lxc') continue;
      const vmids = want(guest.node, disk)?.vmids;
      if (vmids && !vmids.includes(guest.vmid)) vmids.push(guest.vmid);
    }
  return [...wanted].map(([node, { vmids, root = false }]) => ({
    endpoint: nodeQuestionEndpoint(node, 'holders'),
    every: world.limits.pace.systems,
    fields: { vmids: vmids.slice(0, MAX_CONTAINERS_MEASURED), root },
  }));
}
