import { unhurried } from '../../../../core/system-paces.ts';
import { count, span } from '../../../../core/text/format.ts';
import { someOf } from '../../guest-names.ts';
import { isIgnored } from '../detector.ts';
import { KERNEL_POOLS } from '../pools/kernel.ts';
import { nodeEndpoint } from '../readings.ts';
import type { Ask, Judged, Scene, System, Trouble } from '../system.ts';
import type { Drive } from './drive.ts';
import { ASLEEP, type DrivesMemory, type NodeDrives, see, wants } from './memory.ts';
import { isPassed } from './smart.ts';
import type { Activity } from './stall-signs.ts';
import { stallKey, stallOf } from './stalls.ts';
import { driveKey, troubleOf } from './trouble.ts';
import { lifeLeft } from './wear.ts';

/**
 * Drives that wear out, count errors or hang. Proxmox wakes every drive when it lists them with their SMART values, so
 * they are listed without, and then asked one by one.
 */

/** Seconds for which a list is believed to say which drive has which device name. */
const FRESH = 600;
/** Seconds after which a drive is woken that was asleep each time. */
const LET_SLEEP = 7 * 86_400;

function asks(memory: DrivesMemory, scene: Scene): Ask[] {
  const { nodes, limits } = scene.world;
  const withAgent = new Set(limits.withAgent);
  const all: Ask[] = [];
  for (const node in nodes) {
    if (!nodes[node]!.online) continue;
    const hasAgent = withAgent.has(node);
    if (!isIgnored(`storage/drives/${node}`, scene)) all.push(...driveAsks(node, memory.nodes[node], hasAgent, scene));
    if (!isIgnored(stallKey(node), scene)) all.push(...stallAsks(node, memory.activity[node] ?? {}, hasAgent, scene));
  }
  return all;
}

function driveAsks(node: string, known: NodeDrives | undefined, hasAgent: boolean, scene: Scene): Ask[] {
  const { at, world } = scene;
  const { pace } = world.limits;
  const { drives = [], listedAt = Number.NEGATIVE_INFINITY, unread, asleep, isTroubled } = known ?? {};
  // That a bad drive was replaced is to be seen soon.
  const list = {
    endpoint: `/nodes/${node}/disks/list?skipsmart=1`,
    every: unread || isTroubled ? pace.health : pace.slow,
  };
  if (at - listedAt > FRESH) return [list];
  const due = drives.filter(
    (drive) => at - (drive.askedAt ?? 0) >= 0.9 * pace.slow && !isIgnored(driveKey(node, drive), scene),
  );
  const maySleep = (drive: Drive) => hasAgent && drive.spins && at - (drive.askedAt ?? drive.listedAt) < LET_SLEEP;
  const isAwake = ({ device }: Drive) => asleep && at - asleep.at <= FRESH && !asleep.devices.includes(device);
  return [
    list,
    ...(due.some(maySleep) ? [{ endpoint: nodeEndpoint(node, ASLEEP), every: Math.min(FRESH, pace.slow) }] : []),
    ...due
      .filter((drive) => !maySleep(drive) || isAwake(drive))
      .map(({ device }) => ({ endpoint: `/nodes/${node}/disks/smart?disk=${device}`, every: pace.slow })),
  ];
}

function stallAsks(node: string, activity: Activity, hasAgent: boolean, { world }: Scene): Ask[] {
  const { pace } = world.limits;
  const { hasPools, hasNoKernel, isPressed, pressure, unanswered = {} } = activity;
  const soon = Math.min(unhurried(pace), pace.health);
  const all = [
    { endpoint: `/nodes/${node}/rrddata?timeframe=hour`, every: isPressed || pressure ? soon : pace.health },
  ];
  if (hasAgent && hasPools !== false)
    all.push({ endpoint: nodeEndpoint(node, KERNEL_POOLS), every: hasNoKernel ? pace.health : pace.systems });
  if (Object.keys(unanswered).length > 0) all.push({ endpoint: `/nodes/${node}/status`, every: soon });
  return all;
}

interface Placed {
  readonly node: string;
  readonly drive: Drive;
  readonly trouble: Trouble | undefined;
}

function judge(memory: DrivesMemory, scene: Scene): Judged | undefined {
  const { nodes } = scene.world;
  const hasMembers = Object.keys(nodes).length > 0;
  const ofMembers = <T>(byNode: Record<string, T>) =>
    Object.entries(byNode).filter(([node]) => !hasMembers || nodes[node]);
  const lists = ofMembers(memory.nodes);
  const activities = ofMembers(memory.activity);
  const all = lists.flatMap(([node, known]): Placed[] => {
    const placed = known.drives
      .filter((drive) => !isIgnored(driveKey(node, drive), scene))
      .map((drive) => ({ node, drive, trouble: troubleOf(node, drive, scene) }));
    known.isTroubled = placed.some(({ trouble }) => trouble) || undefined;
    return placed;
  });
  const stalls = activities.flatMap(([node, activity]) => stallOf(node, activity, scene) ?? []);
  const { gone } = memory;
  memory.gone = {};
  const hasStalled = activities.some(([, { hasRecovered }]) => hasRecovered);
  if (all.length + stalls.length + Object.keys(gone).length === 0 && !hasStalled) return undefined;
  const bad = all.filter(({ trouble }) => trouble);
  const unknown = unknownOf(lists, all, scene);
  const heard = activities.flatMap(([node, { heardAt }]) => (nodes[node]?.online === false ? [] : (heardAt ?? [])));
  return {
    state: stateOf(all.length, bad.length, stalls.length, unknown.length > 0),
    seenAt: heard.length > 0 ? Math.min(...heard) : Math.max(0, ...all.map(({ drive }) => drive.listedAt)),
    troubles: [...bad.map(({ trouble }) => trouble!), ...stalls],
    isWell: (key) =>
      all.some(({ node, drive }) => driveKey(node, drive) === key) ||
      activities.some(([node, { hasRecovered }]) => stallKey(node) === key && hasRecovered),
    ended: gone,
    unknown,
    lines: remarksOn(lists, all),
    table: {
      columns: ['Drive', 'Health', 'Life left'],
      rows: [...bad, ...all.filter(({ trouble }) => !trouble)].map(rowOf),
    },
  };
}

function stateOf(drives: number, bad: number, stalls: number, isPartlyUnknown: boolean): string {
  if (stalls > 0) return `STALLED on ${count(stalls, 'node')}`;
  if (bad > 0) return `${bad} of ${drives} NOT OK`;
  return isPartlyUnknown ? 'partly unknown' : `OK, ${count(drives, 'drive')}`;
}

const named = ({ node, drive }: Placed): string => `${node} ${drive.device.replace('/dev/', '')}`;

function unknownOf(lists: readonly [string, NodeDrives][], all: readonly Placed[], { at, world }: Scene): string[] {
  const longest = LET_SLEEP + 3 * world.limits.pace.slow;
  const whyOf = ({ drive: { unread, readAt } }: Placed) =>
    unread ?? (at - (readAt ?? at) > longest ? `none for more than ${span(longest)}` : undefined);
  const unlisted = Map.groupBy(lists, ([, { unread }]) => unread);
  return [
    ...[...unlisted].flatMap(([why, of]) =>
      why
        ? `Drives of ${someOf(
            of.map(([node]) => node),
            3,
          )}: ${why}`
        : [],
    ),
    ...[...Map.groupBy(all, whyOf)].flatMap(([why, of]) =>
      why ? `SMART values of ${someOf(of.map(named), 3)}: ${why}` : [],
    ),
  ];
}

function remarksOn(lists: readonly [string, NodeDrives][], all: readonly Placed[]): string[] {
  const asleep = new Set(
    lists.flatMap(([node, known]) => (known.asleep?.devices ?? []).map((device) => node + device)),
  );
  const sleeping = all.filter(({ node, drive }) => asleep.has(node + drive.device));
  const mute = all.filter(({ drive }) => drive.askedAt !== undefined && drive.readAt === undefined && !drive.unread);
  return [
    ...(sleeping.length > 0 ? [`Asleep, and not woken: ${someOf(sleeping.map(named), 4)}.`] : []),
    ...(mute.length > 0 ? [`Without SMART values, as behind a RAID controller: ${someOf(mute.map(named), 4)}.`] : []),
  ];
}

function rowOf(placed: Placed): string[] {
  const { drive, trouble } = placed;
  return [named(placed), healthOf(drive, trouble), drive.wear ? `${lifeLeft(drive.wear)} %` : '–'];
}

function healthOf({ health, counters = {} }: Drive, trouble: Trouble | undefined): string {
  if (health !== undefined && !isPassed(health)) return 'FAILING';
  if (trouble) return trouble.parts?.some((part) => part === 'pending' || part === 'errors') ? 'ERRORS' : 'WORN';
  if (health === undefined) return 'unknown';
  return Object.values(counters).some((errors) => errors > 0) ? 'OK, old errors' : 'OK';
}

export const drivesSystem: System<DrivesMemory> = {
  system: 'storage',
  title: 'Drives',
  kinds: { bad: 'drive-trouble', ok: 'drive-ok' },
  blank: { nodes: {}, activity: {}, gone: {} },
  asks,
  wants,
  see,
  judge,
};
