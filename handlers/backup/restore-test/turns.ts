import type { TestRecord } from '../../../src/core/backups/restore-tests/records.ts';
import { DAY, MINUTE, toMs } from '../../../src/core/basics/time-units.ts';

/** Decides whose backup is tested in a night, so that each guest has its turn within 31 days. Times are epoch milliseconds. */

/** A guest rests for so many days after a test, also after one that could not check the boot. */
const REST_DAYS = 21;
/** A round is planned for so many nights, which leaves three to spare. */
const ROUND_DAYS = 28;

interface Scene {
  readonly now: number;
  readonly nightBeganAt: number;
  /** When the schedule first ran. */
  readonly since: number;
}

export interface Turn<G> {
  readonly guest: G;
  /** Otherwise the night has had its share, and this guest can wait. */
  readonly isForTonight: boolean;
}

/** Lists the guests that are due: those that another test has left too little time, then second tries, and then the longest untested. */
export function guestsToTest<G extends { readonly vmid: number }>(
  guests: readonly G[],
  records: ReadonlyMap<number, TestRecord>,
  { now, nightBeganAt, since }: Scene,
): Turn<G>[] {
  // A guest that a whole night was too short for has had its turn.
  const testedAt = ({ vmid }: G) => {
    const { testedAt: at, unfinished } = records.get(vmid) ?? {};
    return unfinished?.cutOff === 'first' ? unfinished.at : at;
  };
  const goesFirst = ({ vmid }: G) => records.get(vmid)?.unfinished?.cutOff === 'later';
  const daysSince = (at: number) => (now - at) / toMs(DAY);
  const hasRunTonight = (guest: G) =>
    Math.max(testedAt(guest) ?? 0, records.get(guest.vmid)?.unfinished?.at ?? 0) >= nightBeganAt;
  const getsSecondTry = ({ vmid }: G) => {
    const { failure, testedAt: at, unfinished } = records.get(vmid) ?? {};
    return failure?.count === 1 && failure.at === at && !unfinished?.cutOff;
  };
  // A second failure is not part of the round, or one broken guest would put all others off.
  const doneTonight = guests.filter((guest) => hasRunTonight(guest) && records.get(guest.vmid)?.failure?.count !== 2);
  const hasShareLeft = doneTonight.length < Math.ceil(guests.length / ROUND_DAYS);

  const waiting = guests.filter((guest) => !hasRunTonight(guest));
  const urgent = [...waiting.filter(goesFirst), ...waiting.filter(getsSecondTry)];
  const rested = waiting.filter((guest) => !urgent.includes(guest) && daysSince(testedAt(guest) ?? 0) >= REST_DAYS);
  // A test that keeps ending without a verdict must not take the first turn of every night.
  const triedAt = (guest: G) => records.get(guest.vmid)?.unfinished?.at ?? 0;
  const wasTriedLately = (guest: G) => Number(daysSince(triedAt(guest)) < 2);
  rested.sort(
    (a, b) => wasTriedLately(a) - wasTriedLately(b) || (testedAt(a) ?? 0) - (testedAt(b) ?? 0) || a.vmid - b.vmid,
  );
  const isLate = (guest: G) => daysSince(testedAt(guest) ?? since) >= ROUND_DAYS;
  return [
    ...urgent.map((guest) => ({ guest, isForTonight: true })),
    ...rested.map((guest) => ({ guest, isForTonight: hasShareLeft || isLate(guest) })),
  ];
}

/** A job begins five minutes after the test that it has cut off, and needs time to show as running. */
const AFTER_JOB_MS = toMs(10 * MINUTE);

/**
 * Says from when in this night a guest's test may begin. An hourly job leaves the night's first test only minutes, and one
 * that begins after it most of an hour. So a test that a job has cut off is not begun at the same time again.
 */
export function earliestBegin(record: TestRecord | undefined, night: { beganAt: number; endsAt: number }): number {
  const { at = 0, cutOff } = record?.unfinished ?? {};
  if (cutOff !== 'first' || at >= night.beganAt) return night.beganAt;
  const sameTimeTonight = at + Math.ceil((night.beganAt - at) / toMs(DAY)) * toMs(DAY);
  const afterJob = sameTimeTonight + AFTER_JOB_MS;
  const isWorthWaiting = night.endsAt - afterJob > sameTimeTonight - night.beganAt;
  return isWorthWaiting ? afterJob : night.beganAt;
}
