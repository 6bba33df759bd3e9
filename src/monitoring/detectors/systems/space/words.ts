import type { Curve, Curves } from '../../../../core/picture.ts';
import { count, size, span } from '../../../../core/text/format.ts';
import { DAY, HOUR } from '../../../../core/time-units.ts';
import { type Alarm, type Gauge, isFull } from './gauge.ts';
import { type Forecast, fillOf, freeOf, type Level, samplesOf } from './history.ts';

/** What every card about space says in the same way. */

/** It is rounded down, so that 100 % means full. */
export const percentOf = (level: Level): string => `${Math.floor(100 * fillOf(level) + 1e-9)} %`;

export const amountOf = ({ used, total }: Level): string => `${size(used)} of ${size(total)}`;

/** `in about 9 hours`. */
export function whenFull({ left }: Forecast): string {
  if (left < HOUR) return 'within an hour';
  return left < 2 * DAY
    ? `in about ${count(Math.round(left / HOUR), 'hour')}`
    : `in about ${Math.round(left / DAY)} days`;
}

/** `FULL`, `full in about 9 hours` or `93 % full`. */
export function stateOf({ said, forecast, severity }: Alarm): string {
  if (isFull(said)) return 'FULL';
  return forecast && severity !== 'critical' ? `full ${whenFull(forecast)}` : `${percentOf(said)} full`;
}

export function paceLines({ forecast, said }: Alarm): string[] {
  if (!forecast) return [];
  const growth =
    forecast.trend === 'days' ? `${size(forecast.rate * DAY)} a day` : `${size(forecast.rate * HOUR)} an hour`;
  return [`It is ${percentOf(said)} full and grows by ${growth}; ${size(freeOf(said))} is free.`];
}

/**
 * An alert notifies again when one of these is new, as it does when its severity rises. A graver alarm has the parts of
 * the milder ones, so that neither a step on its way up nor its way back is news.
 */
export function partsOf({ step, forecast, severity, said }: Alarm): string[] {
  const isCritical = severity === 'critical';
  return [
    ...(step > 0 || severity !== 'warning' ? ['step 1'] : []),
    ...(forecast || isCritical ? ['pace'] : []),
    ...(isCritical && isFull(said) ? ['full'] : []),
  ];
}

/** What follows the subject when its alarm is over. */
export function wellAgain(gauge: Gauge): string {
  const hasSlowed = !gauge.alarm && gauge.earlier?.hasSlowed;
  return `${hasSlowed ? 'no longer grows fast' : 'has space again'}: ${percentOf(gauge)} full, ${amountOf(gauge)}`;
}

/** There is none while only one moment is known. */
export function curveOf(gauge: Gauge, subject: string): Curves | undefined {
  const { at, used, total, alarm } = gauge;
  const forecast = alarm?.forecast;
  const shown = forecast && forecast.trend !== 'days' ? DAY : 7 * DAY;
  const all = samplesOf(gauge);
  const from = Math.max(all[0]![0], at - shown);
  const points = all.filter((_, n) => (all[n + 1]?.[0] ?? at) >= from);
  if (from >= at) return undefined;
  const fullAt = at + Math.round(forecast?.left ?? 0);
  const expected: Curve = {
    name: 'expected',
    isForecast: true,
    points: [
      [at, used],
      [fullAt, total],
    ],
  };
  const values = points.map(([, value]) => value);
  const range = `In the last ${span(at - from)} it was between ${size(Math.min(...values))} and ${size(Math.max(...values))}.`;
  const outlook = forecast ? ` At this pace it is full ${whenFull(forecast)}.` : '';
  return {
    kind: 'curves',
    alt: `${subject}: ${amountOf(gauge)} used. ${range}${outlook}`,
    from,
    to: fullAt,
    charts: [
      {
        title: 'Used space',
        unit: 'bytes',
        limit: total,
        curves: [{ name: 'used', points }, ...(forecast ? [expected] : [])],
      },
    ],
  };
}

/** What follows "No longer seen:". The id is `backups`, `ovh1/local` or `pbs:vault/main`. */
export function storageGone(id: string): string {
  const [first = '', second] = id.replace(/^pbs:/, '').split('/');
  return `storage ${second ? `${second} on ${first}` : first}, which was disabled, removed or hidden from the bot`;
}
