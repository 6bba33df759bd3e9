import { z } from 'zod';
import { DAY, HOUR, toMs } from '../../../src/core/basics/time-units.ts';
import type { Snapshot } from '../../../src/core/cluster/cluster.ts';
import { RUN_MARKER_PATTERN } from '../../../src/core/plans/placeholders.ts';
import { endOfSnapshot } from '../../../src/core/pve/snapshot-end.ts';

/** This file decides when a snapshot with an end is announced and deleted. Times are epoch milliseconds. */

/** A snapshot with an end, as it was last read. It only says when to look again: the description decides. */
export const endingSchema = z.object({
  vmid: z.number(),
  guest: z.string(),
  name: z.string(),
  takenAt: z.number(),
  end: z.number(),
  /** Those of one request and end share it, and with it their reminder and their deletion. */
  group: z.string(),
  /** The key of its reminder, and the time that this names. */
  reminder: z.object({ key: z.string(), names: z.number() }).optional(),
  /** When the reminder was first seen in a channel. */
  remindedAt: z.number().optional(),
  /** After a try, the next one is not before this time. */
  retryAt: z.number().optional(),
  /** Why it is still there, although it is due, and since when. */
  waitsFor: z.string().optional(),
  waitsSince: z.number().optional(),
  /** An open alert says so. The snapshot may then be the way back. */
  isGuestDown: z.boolean().optional(),
});
export type Ending = z.infer<typeof endingSchema>;

export const REMINDER_STANDS_MS = toMs(DAY);
/** The hour lets the reminder stand for a whole day by the end, although the schedule looks only now and then. */
const REMINDS_BEFORE_MS = REMINDER_STANDS_MS + toMs(HOUR);

/** A snapshot that was extended, or has taken another's name, starts afresh. */
export function endingsOfGuest(
  { vmid, name: guest }: { readonly vmid: number; readonly name: string },
  snapshots: readonly Snapshot[],
  known: readonly Ending[],
): Ending[] {
  return snapshots.flatMap((snapshot) => {
    const { name, description } = snapshot;
    const [end, takenAt] = [endOfSnapshot(snapshot), toMs(snapshot.at)];
    if (end === undefined) return [];
    const same = known.find((one) => one.name === name && one.takenAt === takenAt && one.end === end);
    const group = `${name}/${end}/${RUN_MARKER_PATTERN.exec(description)?.[0] ?? vmid}`;
    return { ...same, vmid, guest, name, takenAt, end, group };
  });
}

/** Whoever takes a snapshot for a day or less has just read its end on the result. */
export const needsReminder = ({ end, takenAt }: Pick<Ending, 'end' | 'takenAt'>): boolean =>
  end < takenAt || end - takenAt > toMs(DAY);

/** It is infinite while its reminder has reached nobody. */
function deletionTime(ending: Ending): number {
  if (!needsReminder(ending)) return ending.end;
  return Math.max(ending.end, (ending.remindedAt ?? Number.POSITIVE_INFINITY) + REMINDER_STANDS_MS);
}

export function dueStep(ending: Ending, now: number): 'remind' | 'delete' | undefined {
  if (needsReminder(ending) && !ending.reminder) return now >= ending.end - REMINDS_BEFORE_MS ? 'remind' : undefined;
  return now >= Math.max(deletionTime(ending), ending.retryAt ?? 0) ? 'delete' : undefined;
}

/** A backup or a lock passes by itself, so people hear only of a wait of over a day. */
export const isOverdue = ({ waitsSince }: Ending, now: number): boolean => now - (waitsSince ?? now) > toMs(DAY);

/** What was found when a deletion was due. */
export interface Surroundings {
  readonly isReadOnly: boolean;
  /** The id of an open request that needs the snapshot. */
  readonly neededBy: string | undefined;
  readonly isGuestDown?: boolean | undefined;
  readonly lock: string | undefined;
  /** Whether the guest was rolled back in the last day. It is undefined if that cannot be read. */
  readonly wasRolledBack: boolean | undefined;
  /** Whether a backup runs on the guest's node, which a deletion's lock could fail. Undefined is unknown. */
  readonly isBackupRunning: boolean | undefined;
}

export function whyDeletionWaits(found: Surroundings): string | undefined {
  if (found.isReadOnly) return 'Bascule is in read-only mode';
  if (found.neededBy) return `request ${found.neededBy} needs it`;
  if (found.isGuestDown) return 'an open alert says that the guest is down';
  if (found.lock) return `the guest is locked (${found.lock})`;
  if (found.wasRolledBack === undefined || found.isBackupRunning === undefined)
    return 'the tasks of its node cannot be read';
  if (found.wasRolledBack) return 'the guest was rolled back in the last 24 hours';
  return found.isBackupRunning ? 'a backup runs on its node' : undefined;
}
