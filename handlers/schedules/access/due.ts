import { DAY, HOUR, MINUTE, toMs } from '../../../src/core/basics/time-units.ts';
import type { Guest } from '../../../src/core/cluster/cluster.ts';
import { ACCESS_SCHEDULES } from '../../../src/core/people/access-schedules.ts';
import type { Closer, GuestAccessCheck } from '../../ssh/grants/memories.ts';
import { isPauseOver } from './closing.ts';

/** Decides when a running guest is read. Times are epoch milliseconds. */

/** The list's uptime lags, so starts that are closer than this look like one. A start is checked after twice that time. */
export const SAME_START_MS = toMs(MINUTE / 2);

export const bootTimeOf = ({ uptime = 0 }: Pick<Guest, 'uptime'>, now: number): number => now - toMs(uptime);

/** A guest that has run since before its first grant has no old keys of the bot. One that had none may be a copy. */
export function hasStartedAnew(
  guest: Pick<Guest, 'node' | 'uptime'>,
  { start }: GuestAccessCheck,
  firstGrant: { readonly here?: number | undefined; readonly anywhere?: number | undefined },
  now: number,
): boolean {
  if (start) return guest.node !== start.node || Math.abs(bootTimeOf(guest, now) - start.at) > SAME_START_MS;
  // A copy that has run for a day was seen by the nightly check.
  const since = firstGrant.here ?? Math.max(firstGrant.anywhere ?? Number.POSITIVE_INFINITY, now - toMs(DAY));
  return bootTimeOf(guest, now) > since - SAME_START_MS;
}

export interface Signs {
  readonly schedule: Closer;
  readonly now: number;
  readonly uptime: number;
  readonly hasStarted: boolean;
  /** The last end of a grant that it has not been read after. */
  readonly unseenEnd?: number | undefined;
  /** When somebody else's run has last changed its access. */
  readonly changedAt?: number | undefined;
  /** When anybody last read it, and what stands for the verdict on that. */
  readonly sighting?: { readonly at: number; readonly verdict: string | undefined } | undefined;
  /** What may let a closing work that has not: read-only mode, and the node's program. */
  readonly under?: string | undefined;
}

/** `news` begins the pauses anew, `retry` follows a pause, and a mere `look` gives no schedule another turn. */
export function whyDue(check: GuestAccessCheck, signs: Signs): 'news' | 'retry' | 'look' | undefined {
  const { schedule, now, uptime, hasStarted, unseenEnd, changedAt = 0, sighting, under } = signs;
  const { triedAt = 0, closers = [], hadTurn = [], pause } = check;
  const hasOtherSighting =
    sighting && (sighting.verdict !== check.verdict || (check.isUnread && sighting.at > triedAt));
  const hasOtherConditions = under !== undefined && check.under !== undefined && under !== check.under;
  if (hasStarted || Math.max(unseenEnd ?? 0, changedAt) > triedAt || hasOtherSighting || hasOtherConditions)
    return 'news';

  const isStartOpen = check.start?.isChecked === false;
  const isUnseen = unseenEnd !== undefined || (check.owners && !check.triedAt);
  const isUnsettled = closers.length > 0 || check.problem || check.isUnread || isStartOpen || isUnseen;
  if (isUnsettled && (!pause || isPauseOver(pause, now))) return 'retry';
  const hasTurn = closers.includes(schedule) && (schedule === ACCESS_SCHEDULES.nightly || !hadTurn.includes(schedule));
  // The agent of a VM may answer at any moment of its boot.
  return hasTurn || check.asked || (isStartOpen && uptime < HOUR) ? 'look' : undefined;
}
