import { DAY, MINUTE } from '../../../core/basics/time-units.ts';
import type { SystemContext } from '../../detection/system.ts';
import type { SnapshotStamp } from './answer.ts';
import {
  type CopiesMemory,
  type CopyLink,
  type HeldDataset,
  isHostOutsideCluster,
  type TrackedDisk,
} from './memory.ts';
import { estimateRenewal, RENEWAL_GAPS_KEPT, renewalPauseOf } from './rhythm.ts';

/** Works out which data set is a copy of which disk: they share a snapshot, whose guid `zfs send` carries along. */

interface HeldSnapshot {
  readonly host: string;
  readonly dataset: string;
  readonly snapshot: SnapshotStamp;
}

/** Within this time all machines have answered the same round of questions. */
const ROUND = 5 * MINUTE;

/** Compares the answers that came since it was last called. */
export function updateCopyLinks(memory: CopiesMemory, context: SystemContext): void {
  const { at } = context;
  const byGuid = memory.isFresh ? indexByGuid(memory) : undefined;
  delete memory.isFresh;
  for (const { node, disks } of Object.values(memory.guests))
    for (const disk of disks) {
      if (byGuid) disk.links = linksOf(disk, node, byGuid, memory);
      delete disk.isUnproven;
      if (at - disk.seenAt > ROUND) delete disk.older;
    }
  if (byGuid) noteCopiesOutside(memory, context);
}

function noteCopiesOutside({ guests, hosts }: CopiesMemory, context: SystemContext): void {
  for (const [vmid, { node, disks }] of Object.entries(guests))
    for (const disk of disks)
      disk.links = disk.links.map((link) => {
        const held = hosts[link.host]?.good?.facts.datasets[link.dataset];
        if (!held || !isHostOutsideCluster(link.host, context)) return link;
        held.copyOf = { vmid: Number(vmid), node, at: link.shared.at };
        return { ...link, mayBeAt: findLastRun(link, disk, held, context) };
      });
}

/** A host that dies between a run of the job and the next round never shows the snapshot of that run. */
function findLastRun(link: CopyLink, { seenAt }: TrackedDisk, held: HeldDataset, { world }: SystemContext) {
  const nextRound = seenAt + world.limits.pace.health + ROUND;
  const times = [link.mayBeAt ?? 0, ...held.snapshots.map(({ at }) => at)];
  const unseen = times.filter((at) => at > Math.max(seenAt, link.shared.at) && at <= nextRound);
  return unseen.length > 0 ? Math.min(...unseen) : undefined;
}

function indexByGuid({ hosts }: CopiesMemory): ReadonlyMap<string, readonly HeldSnapshot[]> {
  const all = Object.entries(hosts).flatMap(([host, { good }]) =>
    Object.entries(good?.facts.datasets ?? {}).flatMap(([dataset, { snapshots }]) =>
      snapshots.map((snapshot) => ({ host, dataset, snapshot })),
    ),
  );
  return Map.groupBy(all, ({ snapshot }) => snapshot.guid);
}

const locationOf = ({ host, dataset }: Pick<CopyLink, 'host' | 'dataset'>): string => `${host}:${dataset}`;

function linksOf(
  disk: TrackedDisk,
  node: string,
  byGuid: ReturnType<typeof indexByGuid>,
  { hosts }: CopiesMemory,
): CopyLink[] {
  const found = [...disk.guids, ...(disk.older?.split(' ') ?? [])]
    .flatMap((guid) => byGuid.get(guid) ?? [])
    .filter(({ host, dataset }) => host !== node || dataset !== disk.dataset)
    // Of two that were made in the same second, only the disk knows which is the newer.
    .sort(
      (a, b) =>
        a.snapshot.at - b.snapshot.at ||
        Number(a.snapshot.guid === disk.newest) - Number(b.snapshot.guid === disk.newest),
    );
  const newest = new Map(found.map((match) => [locationOf(match), match]));
  const earlier = new Map(disk.links.map((link) => [locationOf(link), link]));
  return [...new Map<string, Pick<CopyLink, 'host' | 'dataset'>>([...earlier, ...newest])].flatMap(
    ([location, { host, dataset }]) => {
      const held = hosts[host]?.good?.facts.datasets[dataset];
      if (!held) return [];
      const shared = newest.get(location)?.snapshot;
      const before = earlier.get(location);
      if (before?.id === held.id && (shared || !disk.isUnproven)) return [followLink(before, shared, disk, held)];
      if (!shared) return [];
      return [beginLink({ host, dataset }, shared, disk, held)];
    },
  );
}

function beginLink(
  location: Pick<CopyLink, 'host' | 'dataset'>,
  shared: SnapshotStamp,
  disk: TrackedDisk,
  held: HeldDataset,
): CopyLink {
  const seenAt = Math.min(disk.seenAt, held.seenAt);
  // A copy that turns up with old snapshots was not sent just now: its pool was away.
  const hasPast = held.looksScheduled && (!held.isNew || seenAt - shared.at > DAY);
  const link = { ...location, id: held.id, shared, since: seenAt, movedAt: seenAt, seenAt, gaps: [], hasPast };
  return noteIfUnchanged(link, disk);
}

function followLink(
  before: CopyLink,
  found: SnapshotStamp | undefined,
  disk: TrackedDisk,
  held: HeldDataset,
): CopyLink {
  const link = { ...before, seenAt: Math.min(disk.seenAt, held.seenAt) };
  const { shared, gaps } = before;
  const [last] = held.snapshots.toSorted((a, b) => b.at - a.at);
  // It was rolled back, so what was learned of it no longer holds.
  if (last && last.at < shared.at)
    return { ...link, shared: found ?? last, sameAt: undefined, gaps: [], hasPast: held.looksScheduled };
  if (!found || found.at < shared.at) return noteIfUnchanged(link, disk);
  if (found.at === shared.at) return noteIfUnchanged({ ...link, shared: found }, disk);
  const newGaps = [...gaps, found.at - shared.at].slice(-RENEWAL_GAPS_KEPT);
  const pause = renewalPauseOf(shared.at, found.at, estimateRenewal(gaps).every) ?? before.pause;
  return noteIfUnchanged({ ...link, shared: found, movedAt: held.seenAt, gaps: newGaps, pause }, disk);
}

/** The copy of a disk to which nothing is written does not grow old. */
function noteIfUnchanged(link: CopyLink, { newest, unchangedAt, seenAt }: TrackedDisk): CopyLink {
  if (link.shared.guid === newest && unchangedAt === seenAt) return { ...link, sameAt: seenAt };
  return link;
}
