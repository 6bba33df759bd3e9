import { z } from 'zod';
import type { Guest, Snapshot } from '../../../src/core/cluster.ts';
import type { SnapshotClass } from '../../../src/core/defaults.ts';
import type { ScheduleContext } from '../../../src/core/schedule.ts';
import { eachInSlices } from '../../../src/core/slices.ts';
import { attempt } from '../../parts/guests.ts';
import { CLASSES, keepOf, keptUntil, scheduledAs, upkeepOf } from '../../parts/snapshot-retention.ts';

/**
 * Somebody changes `monthly: 2mo` to `2min`, and the next round would delete every old snapshot. So what was kept so far
 * is remembered, and what a shorter time would end is asked about first.
 */

/** For how long each class of a guest was kept so far, seconds. Key: `103/monthly`. */
export const promisedSchema = z.record(z.string(), z.number());
export type Promised = z.infer<typeof promisedSchema>;

export interface Shortened {
  readonly guest: Guest;
  readonly kind: SnapshotClass;
  /** What would go at once, oldest first; undefined: nobody could look. */
  readonly lost: readonly Snapshot[] | undefined;
}

const keyOf = ({ vmid }: Guest, kind: SnapshotClass): string => `${vmid}/${kind}`;

type Context = Pick<ScheduleContext, 'reader' | 'defaults' | 'clock' | 'zone'>;

/** The classes of guests that would lose snapshots only because the config keeps them for less time than before. */
export async function shortenedBy(
  guests: readonly Guest[],
  promised: Promised,
  { reader, defaults, clock, zone }: Context,
): Promise<readonly Shortened[]> {
  const now = Math.floor(clock.now() / 1000);
  const found: Shortened[] = [];
  for await (const guest of eachInSlices(guests)) {
    const keep = keepOf(guest, defaults.snapshots) ?? {};
    const kinds = CLASSES.filter((kind) => (promised[keyOf(guest, kind)] ?? 0) > (keep[kind] ?? Infinity));
    if (kinds.length === 0) continue;
    const list = await attempt(() => reader.snapshots(guest));
    const past = 'value' in list ? upkeepOf(list.value.all, keep, now, zone).remove : undefined;
    for (const kind of kinds) {
      const before = { [kind]: promised[keyOf(guest, kind)]! };
      const lost = past?.filter((one) => scheduledAs(one) === kind && (keptUntil(one, before) ?? 0) > now);
      if (lost === undefined || lost.length > 0) found.push({ guest, kind, lost });
    }
  }
  return found;
}

/** What to remember: the new times, but the old ones where somebody has still to decide. */
export function promisedNow(
  guests: readonly Guest[],
  promised: Promised,
  shortened: readonly Shortened[],
  { defaults }: Pick<Context, 'defaults'>,
): Promised {
  const open = new Set(shortened.map(({ guest, kind }) => keyOf(guest, kind)));
  const times = guests.flatMap((guest) =>
    Object.entries(keepOf(guest, defaults.snapshots) ?? {}).map(
      ([kind, seconds]) => [keyOf(guest, kind as SnapshotClass), seconds] as const,
    ),
  );
  return { ...promised, ...Object.fromEntries(times.filter(([key]) => !open.has(key))) };
}
