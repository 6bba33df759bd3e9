import type { DetectorWorld } from '../../core/alerts/news.ts';
import type { GuestBackup, VzdumpLog } from '../../core/pve/vzdump-log.ts';
import { copiesBetween } from './test-copies.ts';

/**
 * A backup job also meets what the bot itself is restoring. The copy of a test is no guest of the site. Of a guest that waits
 * for its restore people know, and the alert about the age of backups still follows it. A job that lists a guest
 * which was set aside for another cluster misses it on purpose.
 */

type RunLog = Pick<VzdumpLog, 'guests' | 'errors'>;
type Restores = Pick<DetectorWorld, 'away' | 'held' | 'testCopies'>;

interface EndedRun<L extends RunLog> {
  readonly log: L;
  readonly exit: string;
  /** Epoch seconds. */
  readonly start: number;
  readonly end: number;
  readonly isLogWhole: boolean;
}

const MISSED_WHILE_HELD = /unable to find VM|is locked \(create\)/;

function wasMissedWhileHeld({ vmid, result, error = '' }: GuestBackup, start: number, world: Restores): boolean {
  const hold = world.held?.[vmid];
  const wasHeld = hold !== undefined && (hold.releasedAt ?? start) >= start;
  if (!wasHeld && !world.away?.includes(vmid)) return false;
  return result === 'failed' && MISSED_WHILE_HELD.test(error);
}

/** Takes these out of a run, which has worked if only they failed. Returns undefined if nothing else is left of it. */
export function withoutExcusedBackups<L extends RunLog>(
  { log, exit, start, end, isLogWhole }: EndedRun<L>,
  world: Restores,
): Pick<EndedRun<L>, 'log' | 'exit'> | undefined {
  const copies = copiesBetween(world.testCopies, start, end);
  const excused = log.guests.filter(
    (guest) => copies.some(({ vmid }) => vmid === guest.vmid) || wasMissedWhileHeld(guest, start, world),
  );
  if (excused.length === 0) return { log, exit };

  const guests = log.guests.filter((guest) => !excused.includes(guest));
  const rest = { log: { ...log, guests }, exit };
  if (exit !== 'job errors' || !isLogWhole) return rest;
  if (!excused.some(({ result }) => result === 'failed')) return rest;
  if (log.errors.length > 0) return rest;
  if (guests.some(({ result, after }) => result !== 'ok' || after)) return rest;
  return guests.length === 0 ? undefined : { ...rest, exit: 'OK' };
}
