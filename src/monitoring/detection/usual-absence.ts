import { DAY, HOUR } from '../../core/basics/time-units.ts';

/** Recognises a backup server or a NAS that runs for only some hours a night. Times are epoch seconds. */

export interface PastAbsence {
  readonly from: number;
  readonly to: number;
}

/** How much earlier or later than the day before it may go and come back. */
const TOLERANCE = HOUR;

/** If something that is away `since` then went at the same hour as last time, this returns by when it should be back. */
export function usualReturnOf(last: PastAbsence | undefined, since: number): number | undefined {
  if (!last) return undefined;
  const { from, to } = last;
  const shift = (((since - from) % DAY) + DAY) % DAY;
  const isSameHour = Math.min(shift, DAY - shift) <= TOLERANCE && since - from >= DAY / 2;
  const lastLength = to - from;
  return isSameHour && lastLength < DAY ? since + lastLength + TOLERANCE : undefined;
}

export const isUsualAbsence = (last: PastAbsence, since: number, at: number): boolean =>
  at <= (usualReturnOf(last, since) ?? 0);
