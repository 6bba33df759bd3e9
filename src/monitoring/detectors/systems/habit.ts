import { DAY } from '../../../core/time-units.ts';

/** A backup server or a NAS that runs for some hours a night. Times: epoch seconds. */

export interface Absence {
  readonly from: number;
  readonly to: number;
}

/** Seconds that it may be earlier or later than the day before. */
const HABIT = 3600;

/** Whether what is away `since` then went at the same hour as last time, and is not yet late. */
export function isHabit({ from, to }: Absence, since: number, at: number): boolean {
  const apart = (((since - from) % DAY) + DAY) % DAY;
  const isSameHour = Math.min(apart, DAY - apart) <= HABIT && since - from >= DAY / 2;
  return isSameHour && to - from < DAY && at - since <= to - from + HABIT;
}
