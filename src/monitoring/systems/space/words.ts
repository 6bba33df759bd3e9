import { DAY, HOUR, WEEK } from '../../../core/basics/time-units.ts';
import type { Curve, CurvesPicture } from '../../../core/chat/picture.ts';
import { countOf, formatAge, formatBytes } from '../../../core/text/format.ts';
import { type FillForecast, type FillLevel, fillFraction, freeBytesOf, samplesUpToNow } from './forecast.ts';
import { isCompletelyFull, type SpaceAlarm, type SpaceGauge } from './gauge.ts';

/** It is rounded down, so that 100 % means full. */
export const fillPercentText = (level: FillLevel): string => `${Math.floor(100 * fillFraction(level) + 1e-9)} %`;

export const usedOfTotalText = ({ used, total }: FillLevel): string => `${formatBytes(used)} of ${formatBytes(total)}`;

/** What is full shows only its size. */
export const sizeInTitle = (level: FillLevel): string =>
  isCompletelyFull(level) ? formatBytes(level.total) : usedOfTotalText(level);

export function fillFacts(level: FillLevel) {
  return { percent: Math.round(1000 * fillFraction(level)) / 10, used: level.used, total: level.total };
}

/** Returns words such as `in about 9 hours`. */
export function describeWhenFull({ left }: FillForecast): string {
  if (left < HOUR) return 'within an hour';
  if (left < 2 * DAY) return `in about ${countOf(Math.round(left / HOUR), 'hour')}`;
  return `in about ${Math.round(left / DAY)} days`;
}

/** Returns `FULL`, `full in about 9 hours` or `93 % full`. */
export function describeFillState({ said: level, forecast, severity }: SpaceAlarm): string {
  if (isCompletelyFull(level)) return 'FULL';
  if (forecast && severity !== 'critical') return `full ${describeWhenFull(forecast)}`;
  return `${fillPercentText(level)} full`;
}

export function growthLines({ forecast, said: level }: SpaceAlarm): string[] {
  if (!forecast) return [];
  let growth = `${formatBytes(forecast.rate * HOUR)} an hour`;
  if (forecast.trend === 'days') growth = `${formatBytes(forecast.rate * DAY)} a day`;
  return [`Usage is at ${fillPercentText(level)} and grows by ${growth}; ${formatBytes(freeBytesOf(level))} is free.`];
}

/**
 * An alert notifies again when one of these is new, as it does when its severity rises. A graver alarm has the parts of
 * the milder ones, so that neither a step on its way up nor its way back is news.
 */
export function spaceAlarmParts({ step, forecast, severity, said: level }: SpaceAlarm): string[] {
  const isCritical = severity === 'critical';
  const parts: string[] = [];
  if (step > 0 || severity !== 'warning') parts.push('step 1');
  if (forecast || isCritical) parts.push('pace');
  if (isCritical && isCompletelyFull(level)) parts.push('full');
  return parts;
}

/** Returns what follows the subject when its alarm is resolved. */
export function describeRoomAgain(gauge: SpaceGauge): string {
  const hasSlowed = !gauge.alarm && gauge.earlier?.hasSlowed;
  const outcome = hasSlowed ? 'no longer grows fast' : 'has space again';
  return `${outcome}: ${fillPercentText(gauge)} full, ${usedOfTotalText(gauge)}`;
}

/** There is none while only one moment is known. */
export function usageCurves(gauge: SpaceGauge, subject: string): CurvesPicture | undefined {
  const { at, used, total, alarm } = gauge;
  const forecast = alarm?.forecast;
  const timeShown = forecast && forecast.trend !== 'days' ? DAY : WEEK;
  const samples = samplesUpToNow(gauge);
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
  const range = `In the last ${formatAge(at - from)} it was between ${formatBytes(Math.min(...values))} and ${formatBytes(Math.max(...values))}.`;
  const outlook = forecast ? ` At this pace it is full ${describeWhenFull(forecast)}.` : '';
  return {
    kind: 'curves',
    alt: `${subject}: ${usedOfTotalText(gauge)} used. ${range}${outlook}`,
    from,
    to: fullAt,
    charts: [{ title: 'Used space', unit: 'bytes', limit: total, curves }],
  };
}

/** Returns what follows "No longer seen:". The id is `backups`, `ovh1/local` or `pbs:vault/main`. */
export function describeGoneStorage(id: string): string {
  const [first = '', second] = id.replace(/^pbs:/, '').split('/');
  const name = second ? `${second} on ${first}` : first;
  return `storage ${name}, which was disabled, removed or hidden from the bot`;
}
