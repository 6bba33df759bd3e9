import { DAY } from '../basics/time-units.ts';
import { isSameNode } from '../systems/zfs-copies.ts';
import { type GuestHistory, type GuestRun, lastRestoreOf, restoreBefore } from './history.ts';

/**
 * Decides which of two twins has the older data. The order in which they start says nothing about that, since a standby
 * copy may boot a minute before production. Times are epoch seconds.
 */

export type StaleTwin = 'here' | 'there';
type Past = Readonly<Pick<GuestHistory, 'runs' | 'runsSince' | 'restoredAt' | 'absentUntil'>>;

/** Judges as of `at`. The result is undefined where both may have data that the other lacks. */
export function findStaleTwin(here: Past, there: Past, at: number): StaleTwin | undefined {
  if (isLeftBehind(here, there, at)) return 'here';
  if (isLeftBehind(there, here, at)) return 'there';
  const [lostHere, lostThere] = [replacedAt(here, there, at), replacedAt(there, here, at)];
  if (lostHere === lostThere) return undefined;
  const [stale, twin, other] =
    lostHere > lostThere ? (['here', here, there] as const) : (['there', there, here] as const);
  // People may have decided for the stale twin, and have gone on working with it.
  return (lastRanAloneAt(twin, other, at) ?? 0) > Math.max(lostHere, lostThere) ? undefined : stale;
}

type Present = Past & Readonly<Pick<GuestHistory, 'node' | 'standbys'>>;

/** The same for the guests themselves. A stopped standby gets the other's data, so it is not left behind. */
export function findStaleGuest(here: Present, there: Present, at: number): StaleTwin | undefined {
  const stale = findStaleTwin(here, there, at);
  const [twin, other] = stale === 'here' ? [here, there] : [there, here];
  const isStandby = other.standbys?.some((one) => one.isNewerThanBackups && isSameNode(one, twin));
  return isStandby && twin.runs.every(({ until }) => until !== undefined) ? undefined : stale;
}

const runsUpTo = ({ runs }: Past, at: number) => runs.filter(({ from }) => from <= at);

/** A guest that does not answer counts as down, until it turns out to have run all the time. */
const latestEnd = ({ until, endSeenAt }: GuestRun): number => endSeenAt ?? until ?? Infinity;

const mayHaveRunAt = (run: GuestRun, at: number): boolean =>
  run.from <= at && (at === run.until || at < latestEnd(run));

/** When `other` was last started from a restore, with `twin` down since before that restore. It is 0 for never. */
function replacedAt(twin: Past, other: Past, at: number): number {
  const knownSince = Math.max(twin.absentUntil, twin.runsSince ?? 0);
  const wasDown = (since: number, start: number) =>
    since >= knownSince &&
    twin.runs.every((run, index) => run.from > start || downSince(run, twin.runs[index + 1]) <= since);
  const takeover = runsUpTo(other, at).findLast((run) => {
    const restoredAt = restoreBefore(run, other);
    return restoredAt !== undefined && wasDown(restoredAt, run.from);
  });
  return takeover?.from ?? 0;
}

/** A guest that was never seen down between two runs, as while the bot was off, may have run until the second. */
function downSince(run: GuestRun, next: GuestRun | undefined): number {
  return next && next.seenAt <= latestEnd(run) ? next.from : (run.until ?? Infinity);
}

/** Whether `twin` is stopped, and `other` has run for a day since. A restore may have brought it all of that day. */
function isLeftBehind(twin: Past, other: Past, at: number): boolean {
  const stoppedAt = Math.max(0, ...runsUpTo(twin, at).map(latestEnd));
  const seen = runsUpTo(other, at).map(({ seenAt, until = at }) => ({ seenAt, until: Math.min(until, at) }));
  const seconds = seen.reduce((sum, { seenAt, until }) => sum + Math.max(0, until - Math.max(seenAt, stoppedAt)), 0);
  return seconds >= DAY && seen.some(({ until }) => until > (lastRestoreOf(twin, at) ?? 0));
}

/** The last time up to `at` at which `twin` was seen running, and `other` was not running. */
export function lastRanAloneAt(twin: Past, other: Past, at: number): number | undefined {
  for (const { seenAt, until = at } of twin.runs.toReversed()) {
    let time = Math.min(until, at);
    for (const run of other.runs.toReversed()) if (mayHaveRunAt(run, time)) time = run.from - 1;
    if (time >= seenAt) return time;
  }
  return undefined;
}
