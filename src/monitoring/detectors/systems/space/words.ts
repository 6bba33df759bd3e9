import type { Curve, Curves } from '../../../../core/picture.ts';
import { count, size, span } from '../../../../core/text/format.ts';
import { DAY, HOUR, WEEK } from '../../../../core/time-units.ts';
import { type Alarm, type Gauge, isFull } from './gauge.ts';
import { type Forecast, fillOf, freeOf, type Level, samplesOf } from './history.ts';

/** Holds what every card about space says in the same way. */

/** It is rounded down, so that 100 % means full. */
export const percentOf = (level: Level): string => `${Math.floor(100 * fillOf(level) + 1e-9)} %`;

export const amountOf = ({ used, total }: Level): string => `${size(used)} of ${size(total)}`;

/** What is full shows only its size. */
export const sizeInTitle = (level: Level): string => (isFull(level) ? size(level.total) : amountOf(level));

export function fillFacts(level: Level) {
  return { percent: Math.round(1000 * fillOf(level)) / 10, used: level.used, total: level.total };
}

/** Returns words such as `in about 9 hours`. */
export function whenFull({ left }: Forecast): string {
  if (left < HOUR) return 'within an hour';
  if (left < 2 * DAY) return `in about ${count(Math.round(left / HOUR), 'hour')}`;
  return `in about ${Math.round(left / DAY)} days`;
}

/** Returns `FULL`, `full in about 9 hours` or `93 % full`. */
export function stateOf({ said: level, forecast, severity }: Alarm): string {
  if (isFull(level)) return 'FULL';
  if (forecast && severity !== 'critical') return `full ${whenFull(forecast)}`;
  return `${percentOf(level)} full`;
}

export function paceLines({ forecast, said: level }: Alarm): string[] {
  if (!forecast) return [];
  let growth = `${size(forecast.rate * HOUR)} an hour`;
  if (forecast.trend === 'days') growth = `${size(forecast.rate * DAY)} a day`;
  return [`It is ${percentOf(level)} full and grows by ${growth}; ${size(freeOf(level))} is free.`];
}

/**
 * An alert notifies again when one of these is new, as it does when its severity rises. A graver alarm has the parts of
 * the milder ones, so that neither a step on its way up nor its way back is news.
 */
export function partsOf({ step, forecast, severity, said: level }: Alarm): string[] {
  const isCritical = severity === 'critical';
  const parts: string[] = [];
  if (step > 0 || severity !== 'warning') parts.push('step 1');
  if (forecast || isCritical) parts.push('pace');
  if (isCritical && isFull(level)) parts.push('full');
  return parts;
}

/** Returns what follows the subject when its alarm is resolved. */
export function wellAgain(gauge: Gauge): string {
  const hasSlowed = !gauge.alarm && gauge.earlier?.hasSlowed;
  const outcome = hasSlowed ? 'no longer grows fast' : 'has space again';
  return `${outcome}: ${percentOf(gauge)} full, ${amountOf(gauge)}`;
}

/** There is none while only one moment is known. */
export function curveOf(gauge: Gauge, subject: string): Curves | undefined {
  const { at, used, total, alarm } = gauge;
  const forecast = alarm?.forecast;
  const timeShown = forecast && forecast.trend !== 'days' ? DAY : WEEK;
  const samples = samplesOf(gauge);
  // The samples hold at least the present one.
  const from = Math.max(samples[0]![0], at - timeShown);
  const points = samples.filter((_, index) => (samples[index + 1]?.[0] ?? at) >= from);
  if (from >= at) return undefined;
  const fullAt = at + Math.round(forecast?.left ?? 0);
  const curves: Curve[] = [{ name: 'used', points }];
  if (forecast) {
    const line: Curve['points'] = [
      [at, used],
      [fullAt, total],
    ];
    curves.push({ name: 'expected', isForecast: true, points: line });
  }
  const values = points.map(([, value]) => value);
  const range = `In the last ${span(at - from)} it was between ${size(Math.min(...values))} and ${size(Math.max(...values))}.`;
  const outlook = forecast ? ` At this pace it is full ${whenFull(forecast)}.` : '';
  return {
    kind: 'curves',
    alt: `${subject}: ${amountOf(gauge)} used. ${range}${outlook}`,
    from,
    to: fullAt,
    charts: [{ title: 'Used space', unit: 'bytes', limit: total, curves }],
  };
}

/** Returns what follows "No longer seen:". The id is `backups`, `ovh1/local` or `pbs:vault/main`. */
export function storageGone(id: string): string {
  const [first = '', second] = id.replace(/^pbs:/, '').split('/');
  const name = second ? `${second} on ${first}` : first;
  return `storage ${name}, which was disabled, removed or hidden from the bot`;
}
