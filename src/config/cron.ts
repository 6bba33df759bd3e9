import { Cron } from 'croner';

/**
 * Returns when a cron pattern of five fields is due next in a zone, in epoch milliseconds. Croner only calculates here:
 * its timers are never started, since deadlines are rows in the store.
 *
 * A time of day that the clocks skip in spring is due right after the gap, and one that comes twice in autumn is due
 * once. An hourly pattern is due in both of those hours.
 */
export function nextCronTime(pattern: string, zone: string, now: number): number {
  // A named zone loads megabytes of Intl's data, which UTC does not need.
  const zoneOption = zone === 'UTC' ? { utcOffset: 0 } : { timezone: zone };
  const next = new Cron(pattern, { mode: '5-part', ...zoneOption }).nextRun(new Date(now));
  if (!next) throw new Error('it is never due');
  return next.getTime();
}

/** Returns when a pattern was last due, which may be `now`. */
export function lastCronTime(pattern: string, zone: string, now: number): number {
  let lookBack = 60_000;
  while (nextCronTime(pattern, zone, now - lookBack) > now) lookBack *= 2;
  let last = nextCronTime(pattern, zone, now - lookBack);
  for (let next = last; next <= now; next = nextCronTime(pattern, zone, last)) last = next;
  return last;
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
