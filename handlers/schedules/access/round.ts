import { MINUTE, toMs } from '../../../src/core/basics/time-units.ts';
import { ACCESS_SCHEDULES } from '../../../src/core/people/access-schedules.ts';
import { endOfPeriod, type GrantPeriod, isRecorded } from '../../ssh/grants/history.ts';
import type { Closer, GuestAccessCheck } from '../../ssh/grants/memories.ts';

/** Decides what a round of the loop follows, whom it reads first, and when it alerts. Times are epoch milliseconds. */

const { nightly: NIGHTLY } = ACCESS_SCHEDULES;

/** Other schedules wait meanwhile, so the guests of a whole node take several rounds. The end of a grant never waits. */
const MAX_GUESTS = 20;
/** A closing, or the boot of a guest, may take this long before it is worth an alert. */
export const PATIENCE_MS = toMs(5 * MINUTE);

/** The grants that have ended since the guest was last read, or whose record is still to be removed. */
export function endsToFollow(
  periods: readonly GrantPeriod[],
  { now, seenUntil, isClockInDoubt }: { now: number; seenUntil: number; isClockInDoubt: boolean },
): readonly GrantPeriod[] {
  if (isClockInDoubt) return [];
  return periods.filter(
    (period) => endOfPeriod(period) <= now && (isRecorded(period) || endOfPeriod(period) > seenUntil),
  );
}

/** Picks, of the guests that are due, those that this round reads. Whoever has waited longest comes first. */
export function visitsInTurn<Visit extends { readonly check: GuestAccessCheck; readonly ends: readonly GrantPeriod[] }>(
  due: readonly Visit[],
  schedule: Closer,
): readonly Visit[] {
  const isUrgent = ({ ends }: Visit) => schedule === NIGHTLY || ends.some(isRecorded);
  const lastTry = ({ check }: Visit) => check.triedAt ?? 0;
  const inTurn = due.toSorted((a, b) => lastTry(a) - lastTry(b));
  return [...inTurn.filter(isUrgent), ...inTurn.filter((visit) => !isUrgent(visit)).slice(0, MAX_GUESTS)];
}

export interface UnreadGuest {
  readonly hadGrant: boolean;
  readonly hasProblem: boolean;
  readonly hasStarted: boolean;
  /** A grant has run out, and is still recorded. */
  readonly hasEnd: boolean;
  readonly uptime: number;
}

/** Says whether a guest that could not be read is tried again, and whether that is worth an alert. */
export function judgeUnread({ hadGrant, hasProblem, hasStarted, hasEnd, uptime }: UnreadGuest) {
  // The mere start of a guest that never had a grant is not the bot's concern, and its node may forbid reading it.
  const isOfConcern = hadGrant || hasProblem || !hasStarted;
  const isBooting = toMs(uptime) < PATIENCE_MS;
  return { triesAgain: isOfConcern || isBooting, alerts: isOfConcern && (hasStarted || hasEnd) };
}

/** Whether a closing is under way that has not failed before. `runs` says whether a schedule is switched on. */
export function isClosingUnderWay(
  { closers = [], hadTurn, pause, asked, whyNotClosed }: GuestAccessCheck,
  { schedule, now, runs }: { schedule: Closer; now: number; runs: (schedule: Closer) => boolean },
): boolean {
  // Another schedule comes within the minute, unless the site has given it other times.
  const isAwaited = closers.some((by) => by !== NIGHTLY && runs(by) && !hadTurn?.includes(by));
  const othersFollow = isAwaited && schedule !== NIGHTLY && now - (pause?.first ?? 0) < PATIENCE_MS;
  return (asked !== undefined || othersFollow) && whyNotClosed === undefined;
}

/** An alert waits for a closing that is under way, but is never put off beyond the `earlier` time for it. */
export const whenToAlert = (earlier: number | undefined, isUnderWay: boolean, now: number): number =>
  Math.min(earlier ?? Number.POSITIVE_INFINITY, isUnderWay ? now + PATIENCE_MS : now);
