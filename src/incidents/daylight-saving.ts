import { DateTime } from 'luxon';
import { HOUR, toMs } from '../core/basics/time-units.ts';

/** Returns the first and the last moment at which clocks show that time on that day. */
export function occurrences(day: DateTime, time: string): { readonly first: number; readonly last: number } {
  const [hour = 0, minute = 0] = time.split(':').map(Number);
  const { year, month, day: date } = day;
  const at = DateTime.fromObject({ year, month, day: date, hour, minute }, { zone: day.zone });
  const isSkipped = at.hour !== hour || at.minute !== minute;
  if (isSkipped) {
    const jump = findClockJumpBefore(at);
    return { first: jump, last: jump };
  }
  const moments = at.getPossibleOffsets().map((moment) => moment.toMillis());
  return { first: Math.min(...moments), last: Math.max(...moments) };
}

/** Luxon moves a skipped time forward by the length of the jump, so this searches the three hours before it. */
function findClockJumpBefore(at: DateTime): number {
  let before = at.toMillis() - toMs(3 * HOUR);
  let after = at.toMillis();
  while (after - before > 1) {
    const middle = Math.floor((before + after) / 2);
    if (DateTime.fromMillis(middle, { zone: at.zone }).offset === at.offset) after = middle;
    else before = middle;
  }
  return after;
}

/** Returns the next moment at which clocks show that time, in epoch milliseconds. */
export function nextTimeOfDay(time: string, zone: string, now: number): number {
  const today = DateTime.fromMillis(now, { zone }).startOf('day');
  for (let day = today; ; day = day.plus({ days: 1 })) {
    const { first } = occurrences(day, time);
    if (first > now) return first;
  }
}
