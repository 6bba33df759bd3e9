import type { Curve, Curves } from '../../../../core/picture.ts';
import { count, size, span } from '../../../../core/text/format.ts';
import { type Alarm, type Gauge, isFull } from './gauge.ts';
import { DAY, type Forecast, fillOf, freeOf, HOUR, type Level, samplesOf } from './history.ts';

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
export function stateOf({ said, forecast }: Alarm): string {
  if (isFull(said)) return 'FULL';
  return forecast ? `full ${whenFull(forecast)}` : `${percentOf(said)} full`;
}

export function paceLines({ forecast, said }: Alarm): string[] {
  if (!forecast) return [];
  const growth =
    forecast.trend === 'days' ? `${size(forecast.rate * DAY)} a day` : `${size(forecast.rate * HOUR)} an hour`;
  return [`It is ${percentOf(said)} full and grows by ${growth}; ${size(freeOf(said))} is free.`];
}

/** An alert notifies again when one of these is new. */
export const partsOf = ({ step, forecast }: Alarm): string[] => [
  ...Array.from({ length: Math.max(step, 0) }, (_, n) => `step ${n + 1}`),
  ...(forecast ? ['pace'] : []),
];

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
