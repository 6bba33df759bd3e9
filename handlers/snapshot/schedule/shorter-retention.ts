import { z } from 'zod';
import { toSeconds } from '../../../src/core/basics/time-units.ts';
import type { Guest, Snapshot } from '../../../src/core/cluster/cluster.ts';
import type { ScheduleContext } from '../../../src/core/commands/schedule.ts';
import type { SnapshotClass } from '../../../src/core/site/house-rules.ts';
import { eachInSlices } from '../../../src/core/waiting/slices.ts';
import { answerOf, attempt } from '../../cluster/reading/attempt.ts';
import {
  planSnapshotUpkeep,
  SNAPSHOT_CLASSES,
  scheduledClassOf,
  snapshotKeptUntil,
  snapshotRetentionOf,
} from './retention.ts';

/**
 * If somebody changes `monthly: 2mo` to `2min`, the next round would delete every old snapshot. So the schedule remembers
 * the retention so far, and asks before a shorter one deletes anything.
 */

/** This stores how many seconds each class of a guest was kept so far. A key reads `103/monthly`. */
export const previousRetentionSchema = z.record(z.string(), z.number());
export type PreviousRetention = z.infer<typeof previousRetentionSchema>;

export interface ShortenedRetention {
  readonly guest: Guest;
  readonly kind: SnapshotClass;
  /** These would be deleted at once, oldest first. It is undefined where the snapshots could not be read. */
  readonly lost: readonly Snapshot[] | undefined;
}

const keyOf = ({ vmid }: Guest, kind: SnapshotClass): string => `${vmid}/${kind}`;

type Context = Pick<ScheduleContext, 'reader' | 'defaults' | 'clock' | 'zone'>;

/** Finds the classes of guests that would lose snapshots only because the config keeps them for less time than before. */
export async function findShortenedRetention(
  guests: readonly Guest[],
  promised: PreviousRetention,
  { reader, defaults, clock, zone }: Context,
): Promise<readonly ShortenedRetention[]> {
  const now = Math.floor(toSeconds(clock.now()));
  const found: ShortenedRetention[] = [];
  for await (const guest of eachInSlices(guests)) {
    const keep = snapshotRetentionOf(guest, defaults.snapshots) ?? {};
    const kinds = SNAPSHOT_CLASSES.filter((kind) => (promised[keyOf(guest, kind)] ?? 0) > (keep[kind] ?? Infinity));
    if (kinds.length === 0) continue;
    const list = answerOf(await attempt(() => reader.snapshots(guest)));
    const expired = list && planSnapshotUpkeep(list.all, keep, now, zone).remove;
    for (const kind of kinds) {
      const before = { [kind]: promised[keyOf(guest, kind)] };
      const lost = expired?.filter(
        (snapshot) => scheduledClassOf(snapshot) === kind && (snapshotKeptUntil(snapshot, before) ?? 0) > now,
      );
      if (lost === undefined || lost.length > 0) found.push({ guest, kind, lost });
    }
  }
  return found;
}

/** Returns the retention to remember: the new times, but the old ones where somebody has still to decide. */
export function retentionToRemember(
  guests: readonly Guest[],
  promised: PreviousRetention,
  shortened: readonly ShortenedRetention[],
  { defaults }: Pick<Context, 'defaults'>,
): PreviousRetention {
  const undecided = new Set(shortened.map(({ guest, kind }) => keyOf(guest, kind)));
  const times = guests.flatMap((guest) =>
    Object.entries(snapshotRetentionOf(guest, defaults.snapshots) ?? {}).map(
      ([kind, seconds]) => [keyOf(guest, kind as SnapshotClass), seconds] as const,
    ),
  );
  return { ...promised, ...Object.fromEntries(times.filter(([key]) => !undecided.has(key))) };
}
