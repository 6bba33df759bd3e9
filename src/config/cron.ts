import { Cron } from 'croner';
import { DateTime } from 'luxon';

/** Matches a pattern that is due in every hour of every day. */
const HOURLY = /^\S+ \* \* \* \*$/;

/**
 * Returns when a cron pattern of five fields is due next in a zone, in epoch milliseconds. Croner only calculates here:
 * its timers are never started, since deadlines are rows in the store.
 *
 * A time of day that the clocks skip in spring is due right after the gap, and one that comes twice in autumn is due
 * once. An hourly pattern uses a fixed offset instead of the zone: croner would leave out the second 2:15 in autumn, and
 * with it an hour (measured with croner 10.0.1).
 */
export function nextCronTime(pattern: string, zone: string, now: number): number {
  const { offset } = DateTime.fromMillis(now, { zone });
  const usesFixedOffset = zone === 'UTC' || HOURLY.test(pattern.trim());
  const zoneOption = usesFixedOffset ? { utcOffset: offset } : { timezone: zone };
  const next = new Cron(pattern, { mode: '5-part', ...zoneOption }).nextRun(new Date(now));
  if (!next) throw new Error('it is never due');
  return next.getTime();
}

/** Says why a pattern cannot be used, or returns undefined if it can. */
export function cronPatternProblem(pattern: string, zone: string): string | undefined {
  try {
    nextCronTime(pattern, zone, Date.UTC(2026, 0, 1));
    return undefined;
  } catch (error) {
    return `${JSON.stringify(pattern)} is not a cron pattern of five fields (${(error as Error).message})`;
  }
}
