import { DateTime } from 'luxon';
import type { Severity } from '../core/alerts/news.ts';
import { occurrences } from './daylight-saving.ts';

/** `from` and `to` are times such as `22:00` in the cluster's zone. If `to` is not later, the hours span midnight. */
export interface QuietHours {
  readonly from: string;
  readonly to: string;
  /** The quiet hours begin on these days, from 1 (Monday) to 7. Undefined means every day. */
  readonly days?: readonly number[] | undefined;
  /** Whether critical alerts are posted all the same. */
  readonly breakThrough: boolean;
}

/** Returns until when the route's quiet hours hold back that severity, or undefined if it may be posted now. */
export function routeQuietUntil({ quiet }: { quiet?: QuietHours }, severity: Severity, zone: string, now: number) {
  if (!quiet || (severity === 'critical' && quiet.breakThrough)) return undefined;
  return quietHoursEnd(quiet, zone, now);
}

/**
 * Returns when the current quiet hours end, in epoch milliseconds, or undefined if it is not quiet now. They hold through
 * both changes of the clocks. A time that is skipped in spring is the moment of the jump. With a time that comes twice in
 * autumn, they begin at the first and end at the second.
 */
export function quietHoursEnd({ from, to, days }: QuietHours, zone: string, now: number): number | undefined {
  const today = DateTime.fromMillis(now, { zone }).startOf('day');
  for (const daysAgo of [1, 0]) {
    const startDay = today.minus({ days: daysAgo });
    if (days && !days.includes(startDay.weekday)) continue;
    const endDay = to > from ? startDay : startDay.plus({ days: 1 });
    const start = occurrences(startDay, from).first;
    const end = occurrences(endDay, to).last;
    if (start <= now && now < end) return end;
  }
  return undefined;
}
