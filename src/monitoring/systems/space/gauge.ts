import type { Severity } from '../../../core/alerts/news.ts';
import { DAY, HOUR, MINUTE } from '../../../core/basics/time-units.ts';
import {
  addUsageSample,
  type FillForecast,
  type FillLevel,
  fillFraction,
  forecastFill,
  type TrendName,
  type UsageHistory,
} from './forecast.ts';

/** A gauge measures one thing that can fill up: how full it is, and whether that is worth an alert. */

export interface SpaceGauge extends UsageHistory {
  readonly alarm?: SpaceAlarm;
  readonly earlier?: EarlierAlarm;
  /** When its size last fell, as that of a ZFS data set does when the pool runs out. */
  readonly shrankAt?: number;
}

export interface SpaceAlarm {
  readonly since: number;
  /** Which of the steps it has reached. It is {@link BELOW_LIMIT} where only its pace is wrong. */
  readonly step: number;
  /** When it was last that full. */
  readonly stepAt: number;
  readonly severity: Severity;
  /** The numbers of the card, which are renewed only when they have changed much. */
  readonly said: FillLevel;
  readonly forecast?: FillForecast;
}

interface EarlierAlarm {
  readonly from: number;
  readonly to: number;
  /** Its worst step. */
  readonly step: number;
  /** It ended because the growth did, and not because room was made. */
  readonly hasSlowed?: boolean;
}

export function requireAlarm({ alarm }: SpaceGauge): SpaceAlarm {
  if (!alarm) throw new Error('a gauge that counts as full has no alarm');
  return alarm;
}

export const BELOW_LIMIT = -1;

/** Each step says which part of the space above the limit is used: with a limit of 90 %, 0.5 is 95 %. */
type Steps = readonly (readonly [part: number, Severity])[];

export const STORAGE_FILL_STEPS: Steps = [
  [0, 'warning'],
  [0.5, 'error'],
  [0.9, 'critical'],
];

/** Many disks stand at 95 % for years, so that is still a warning. */
export const DISK_FILL_STEPS: Steps = [
  [0, 'warning'],
  [0.5, 'warning'],
  [0.8, 'error'],
  [0.95, 'critical'],
];

export interface FillRule {
  /** This and `hysteresis` are fractions, as in the limits of monitoring. */
  readonly limit: number;
  readonly hysteresis: number;
  readonly steps: Steps;
  readonly trends: readonly TrendName[];
}

/** From here on nothing more can be written. */
export const isCompletelyFull = (level: FillLevel): boolean => fillFraction(level) >= 0.9945;

export function updateGauge(before: SpaceGauge | undefined, now: FillLevel, rule: FillRule): SpaceGauge {
  const history = { at: now.at, used: now.used, total: now.total, past: addUsageSample(before, now) };
  const alarm = nextAlarm(history, before?.alarm, rule);
  const ended = before?.alarm && !alarm ? endAlarm(before.alarm, now) : undefined;
  const earlier = ended ?? before?.earlier;
  const shrankAt = before && now.total < 0.995 * before.total ? now.at : before?.shrankAt;
  const gauge: { -readonly [K in keyof SpaceGauge]: SpaceGauge[K] } = history;
  if (alarm) gauge.alarm = alarm;
  if (earlier && now.at - earlier.to < 4 * DAY) gauge.earlier = earlier;
  if (shrankAt && now.at - shrankAt < DAY) gauge.shrankAt = shrankAt;
  return gauge;
}

function endAlarm({ since, step, said: postedLevel }: SpaceAlarm, now: FillLevel): EarlierAlarm {
  const hasSlowed = step === BELOW_LIMIT && fillFraction(now) > fillFraction(postedLevel) - 0.01;
  return { from: since, to: now.at, step, hasSlowed };
}

/** Whether this disk was posted as just as full at this hour before, and was cleaned up afterwards. */
export function isDailyPeak({ alarm, earlier, at }: SpaceGauge): boolean {
  if (!alarm || !earlier || alarm.severity === 'critical' || alarm.forecast) return false;
  const { from, to, step } = earlier;
  const days = DAY * Math.round((alarm.since - from) / DAY);
  const isSameHours = days > 0 && to - from < DAY && alarm.since >= from + days - HOUR && at <= to + days + HOUR;
  return isSameHours && alarm.step <= step;
}

/** A forecast is an error when the disk is full within this time. */
const SOON = 2 * HOUR;

function nextAlarm(history: UsageHistory, before: SpaceAlarm | undefined, rule: FillRule): SpaceAlarm | undefined {
  const { at, used, total } = history;
  const forecast = isCompletelyFull(history) ? undefined : forecastFill(history, rule.trends, before?.forecast?.trend);
  const { step, stepAt } = nextStep(history, before, rule);
  if (step === BELOW_LIMIT && !forecast) return undefined;
  if (before?.step === step && isCardCurrent(before, history, forecast)) return { ...before, stepAt };
  const byFill = rule.steps[step]?.[1] ?? 'warning';
  const isSoon = forecast !== undefined && forecast.left <= SOON;
  const severity = isSoon && byFill === 'warning' ? 'error' : byFill;
  return { since: before?.since ?? at, step, stepAt, severity, said: { at, used, total }, forecast };
}

/** A step is left only after a day and a night below it, so that what goes up and down is posted once. */
function nextStep(now: FillLevel, before: SpaceAlarm | undefined, { limit, hysteresis, steps }: FillRule) {
  // The tiny addition rounds, since 0.9 + 0.05 is a little more than 0.95.
  const fill = fillFraction(now) + 1e-9;
  const step = steps.findLastIndex(([part]) => fill >= limit + part * (1 - limit));
  if (!before || step >= before.step || fill < limit - hysteresis) return { step, stepAt: now.at };
  const isCritical = before.severity === 'critical';
  const holdTime = isCritical ? 15 * MINUTE : 26 * HOUR;
  if (now.at - before.stepAt < holdTime) return before;
  return { step: isCritical ? before.step - 1 : Math.max(step, 0), stepAt: now.at };
}

/** Whether the numbers on the card are still close enough. */
function isCardCurrent(
  { said: postedLevel, forecast: postedForecast }: SpaceAlarm,
  now: FillLevel,
  forecast: FillForecast | undefined,
): boolean {
  if (isCompletelyFull(now) && !isCompletelyFull(postedLevel)) return false;
  if (postedForecast && forecast) {
    const isNowSoon = forecast.left <= SOON && postedForecast.left > SOON;
    return !isNowSoon && Math.abs(forecast.left - postedForecast.left) < Math.max(postedForecast.left / 3, HOUR);
  }
  if (postedForecast || forecast) return false;
  return now.at - postedLevel.at < HOUR || Math.abs(fillFraction(now) - fillFraction(postedLevel)) < 0.02;
}
