import { DateTime } from 'luxon';
import { HOUR } from '../../../src/core/basics/time-units.ts';
import type { Snapshot } from '../../../src/core/cluster/cluster.ts';
import { RUN_MARKER_PATTERN } from '../../../src/core/plans/placeholders.ts';
import { SCHEDULED_SNAPSHOT_NAME, type SnapshotClass, type SnapshotRule } from '../../../src/core/site/house-rules.ts';

/** This file works out which scheduled snapshots are due, and which have expired. Times are epoch seconds. */

export const SNAPSHOT_CLASSES: readonly SnapshotClass[] = ['hourly', 'daily', 'weekly', 'monthly'];
const PERIOD = { hourly: 'hour', daily: 'day', weekly: 'week', monthly: 'month' } as const;

/** The name is in UTC, so that none comes twice when the clocks go back. */
export function scheduledSnapshotName(kind: SnapshotClass, at: number): string {
  return `bascule-${kind}-${DateTime.fromSeconds(at, { zone: 'utc' }).toFormat("yyyyMMdd'T'HHmm")}`;
}

/** The first line of a snapshot's description; the run's marker follows it. */
export const scheduledSnapshotNote = (kind: SnapshotClass): string => `scheduled ${kind}`;

/** The schedule only deletes snapshots that it made itself, so name, description and marker must all say so. */
export function scheduledClassOf({
  name,
  description,
}: Pick<Snapshot, 'name' | 'description'>): SnapshotClass | undefined {
  const kind = SCHEDULED_SNAPSHOT_NAME.exec(name)?.[1] as SnapshotClass | undefined;
  if (!kind || !RUN_MARKER_PATTERN.test(description)) return undefined;
  return description.split('\n')[0]?.trim() === scheduledSnapshotNote(kind) ? kind : undefined;
}

/** The time comes from the name where Proxmox does not report it. */
function takenAt({ name, at }: Pick<Snapshot, 'name' | 'at'>): number {
  if (at > 0) return at;
  const stamp = SCHEDULED_SNAPSHOT_NAME.exec(name)?.[2] ?? '';
  return DateTime.fromFormat(stamp, "yyyyMMdd'T'HHmm", { zone: 'utc' }).toSeconds();
}

/** How many seconds the snapshots of each class are kept. */
export type SnapshotRetention = SnapshotRule['keep'];

/** Of the rules in `house.snapshots` with this guest's tag or number, if any, the longest counts for each class. */
export function snapshotRetentionOf(
  guest: { readonly vmid: number; readonly tags: readonly string[] },
  rules: readonly SnapshotRule[],
): SnapshotRetention | undefined {
  const tags = new Set(guest.tags.map((tag) => tag.toLowerCase()));
  const ownRules = rules.filter(
    ({ vmids, tags: wanted }) => vmids.includes(guest.vmid) || wanted.some((tag) => tags.has(tag.toLowerCase())),
  );
  if (ownRules.length === 0) return undefined;
  const longest = (kind: SnapshotClass) => Math.max(...ownRules.map(({ keep }) => keep[kind] ?? 0));
  return Object.fromEntries(SNAPSHOT_CLASSES.filter((kind) => longest(kind) > 0).map((kind) => [kind, longest(kind)]));
}

export interface SnapshotUpkeep {
  /** A snapshot of these classes is due. */
  readonly make: readonly SnapshotClass[];
  /** These snapshots have expired. The oldest comes first. */
  readonly remove: readonly Snapshot[];
}

/** A snapshot dated further ahead than this was made while a clock was wrong, and must not stop the schedule. */
const MAX_AHEAD = HOUR;

/**
 * A class is due when its newest snapshot is from before this hour, day, week or month of the cluster's zone: what
 * was missed meanwhile is not made up for. The newest of a class stays, however old, until a newer one is there.
 */
export function planSnapshotUpkeep(
  snapshots: readonly Snapshot[],
  keep: SnapshotRetention,
  now: number,
  zone: string,
): SnapshotUpkeep {
  const make: SnapshotClass[] = [];
  const remove: Snapshot[] = [];
  for (const kind of SNAPSHOT_CLASSES) {
    const seconds = keep[kind];
    if (seconds === undefined) continue;
    const ofClass = snapshots.filter((snapshot) => snapshot.usable && scheduledClassOf(snapshot) === kind);
    const dated = ofClass
      .filter((snapshot) => takenAt(snapshot) <= now + MAX_AHEAD)
      .sort((a, b) => takenAt(a) - takenAt(b));
    const newest = dated.at(-1);
    const periodStart = DateTime.fromSeconds(now, { zone }).startOf(PERIOD[kind]).toSeconds();
    if (newest === undefined || takenAt(newest) < periodStart) make.push(kind);
    remove.push(...dated.filter((snapshot) => snapshot !== newest && takenAt(snapshot) + seconds <= now));
  }
  return { make, remove: remove.sort((a, b) => takenAt(a) - takenAt(b)) };
}

/** Returns undefined when the schedule did not make the snapshot, or no rule keeps its class any more. */
export function snapshotKeptUntil(snapshot: Snapshot, keep: SnapshotRetention | undefined): number | undefined {
  const kind = scheduledClassOf(snapshot);
  const seconds = kind && keep?.[kind];
  return seconds === undefined ? undefined : takenAt(snapshot) + seconds;
}
