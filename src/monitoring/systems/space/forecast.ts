import { DAY, HOUR, MINUTE, WEEK } from '../../../core/basics/time-units.ts';

/**
 * Keeps how much of a disk was used over the last days, and says when it is full if that goes on. Times are epoch
 * seconds.
 */

export type UsageSample = readonly [at: number, used: number];

export interface FillLevel {
  readonly at: number;
  /** This and `total` are bytes. */
  readonly used: number;
  readonly total: number;
}

export interface UsageHistory extends FillLevel {
  /** The oldest comes first. Between two of them, and up to the present, the use changed evenly or hardly at all. */
  readonly past: readonly UsageSample[];
}

export const fillFraction = ({ used, total }: FillLevel): number => used / total;
export const freeBytesOf = ({ used, total }: FillLevel): number => Math.max(0, total - used);

const SAMPLE_SPACING = 15 * MINUTE;
/** One day more than a week, so that what is cleaned up weekly has been seen before. */
const KEPT_FOR = 8 * DAY;
/** Of what is older, each half day keeps its highest and its lowest sample. */
const KEPT_WHOLE_FOR = 10 * HOUR;

/** Only a change that matters for the space that is left is a sample, so a calm disk costs one. */
export function addUsageSample(before: UsageHistory | undefined, now: FillLevel): readonly UsageSample[] {
  const [lastAt, lastUsed] = before?.past.at(-1) ?? [];
  if (!before || lastAt === undefined || lastUsed === undefined || now.at < before.at) return [[now.at, now.used]];
  const matters = Math.abs(now.used - lastUsed) >= Math.max(freeBytesOf(now) / 50, now.total / 1000);
  if (!matters || now.at - lastAt < SAMPLE_SPACING) return before.past;
  // Without the reading before it, a jump after a calm week would look like a week of growth.
  const samples = [...before.past];
  if (before.at - lastAt >= 2 * SAMPLE_SPACING) samples.push([before.at, before.used]);
  samples.push([now.at, now.used]);
  return thinOut(samples, now.at);
}

function thinOut(past: readonly UsageSample[], now: number): UsageSample[] {
  const firstKept = Math.max(0, past.findIndex(([at]) => now - at <= KEPT_FOR) - 1);
  const { old = [], recent = [] } = Object.groupBy(past.slice(firstKept), ([at]) =>
    now - at > KEPT_WHOLE_FOR ? 'old' : 'recent',
  );
  const halfDays = [...Map.groupBy(old, ([at]) => Math.floor(at / (DAY / 2))).values()];
  const extremes = halfDays.flatMap((samples) => {
    const sorted = samples.toSorted((a, b) => a[1] - b[1]);
    return samples.filter((sample) => sample === sorted[0] || sample === sorted.at(-1));
  });
  return [...extremes, ...recent];
}

export const samplesUpToNow = ({ past, at, used }: UsageHistory): readonly UsageSample[] =>
  past.at(-1)?.[0] === at ? past : [...past, [at, used]];

/** It is undefined before the first sample. */
function usedAt(samples: readonly UsageSample[], at: number): number | undefined {
  const next = samples.findIndex(([when]) => when >= at);
  const [from, to] = [samples[next - 1], samples[next]];
  if (to?.[0] === at) return to[1];
  if (!from || !to) return undefined;
  return from[1] + ((to[1] - from[1]) * (at - from[0])) / (to[0] - from[0]);
}

function peakOf(samples: readonly UsageSample[], from: number, to: number): number | undefined {
  const last = usedAt(samples, to);
  const within = samples.filter(([at]) => at > from && at < to).map(([, used]) => used);
  if (last === undefined) return undefined;
  return Math.max(last, ...within);
}

/** Steady growth goes on through three periods in a row, which one large copy does not. */
const PERIODS = 3;

interface Trend {
  readonly period: number;
  /** It is posted when the disk is full within this time. */
  readonly horizon: number;
  /** A disk that is less full than this gets no forecast on so little evidence. */
  readonly fromFill?: number;
}

const TRENDS = {
  fast: { period: HOUR / 2, horizon: 3 * HOUR, fromFill: 0.8 },
  hours: { period: HOUR, horizon: 12 * HOUR },
  /** Three of these periods are longer than the backups of a night, which are pruned afterwards. */
  night: { period: 3 * HOUR, horizon: DAY },
  days: { period: DAY, horizon: WEEK },
} as const satisfies Record<string, Trend>;

export type TrendName = keyof typeof TRENDS;

export interface FillForecast {
  readonly trend: TrendName;
  /** Bytes a second. */
  readonly rate: number;
  /** Seconds until it is full. */
  readonly left: number;
}

/**
 * The use at the end of each period, the oldest first. Days are compared by their peaks, so that nightly dumps cancel
 * out.
 */
function levelsOf(history: UsageHistory, { period }: Trend): number[] | undefined {
  const samples = samplesUpToNow(history);
  const ends = Array.from({ length: PERIODS + 1 }, (_, index) => history.at - (PERIODS - index) * period);
  const levels = ends.map((end) => (period === DAY ? peakOf(samples, end - DAY, end) : usedAt(samples, end)));
  if (!levels.every((level) => level !== undefined)) return undefined;
  return levels;
}

function forecastBy(trend: TrendName, levels: readonly number[], { total }: UsageHistory): FillForecast | undefined {
  const [first] = levels;
  const last = levels.at(-1);
  if (first === undefined || last === undefined) return undefined;
  const rate = (last - first) / (PERIODS * TRENDS[trend].period);
  if (rate > 0) return { trend, rate, left: Math.max(0, total - last) / rate };
  return undefined;
}

/** Each period must have at least this part of the average growth. */
const STEADY_SHARE = 0.55;

function newForecast(trend: TrendName, history: UsageHistory): FillForecast | undefined {
  const { period, horizon, fromFill = 0 }: Trend = TRENDS[trend];
  const start = history.at - PERIODS * period;
  const samples = samplesUpToNow(history);
  // What happened while nothing was measured may have been one copy.
  if (fillFraction(history) < fromFill || samples.filter(([at]) => at >= start).length < PERIODS) return undefined;
  const levels = levelsOf(history, TRENDS[trend]);
  const forecast = levels && forecastBy(trend, levels, history);
  if (!forecast || forecast.left > horizon) return undefined;
  const isSteady = levels
    .slice(1)
    .every((level, index) => level - levels[index]! >= STEADY_SHARE * forecast.rate * period);
  const lately = usedAt(samples, history.at - period / 4);
  const earlierPeak = peakOf(samples, history.at - KEPT_FOR, start);
  const now = levels.at(-1);
  if (lately === undefined || earlierPeak === undefined || now === undefined) return undefined;
  // A copy that ended a while ago still has its share in the last period.
  const goesOn = period === DAY || history.used - lately > (forecast.rate * period) / 8;
  // A disk that has been this full before, and was cleaned up, goes up and down by habit.
  const isNewHigh = now - earlierPeak > (history.total - now) / 5;
  if (isSteady && goesOn && isNewHigh) return forecast;
  return undefined;
}

/** A forecast that was posted holds until the disk is twice as far from being full, however unevenly it grows. */
export function forecastFill(
  history: UsageHistory,
  trends: readonly TrendName[],
  postedTrend?: TrendName,
): FillForecast | undefined {
  if (history.past.length < 2) return undefined;
  for (const trend of trends) {
    const forecast = newForecast(trend, history);
    if (forecast) return forecast;
  }
  const levels = postedTrend && levelsOf(history, TRENDS[postedTrend]);
  const held = levels && forecastBy(postedTrend, levels, history);
  if (held && held.left <= 2 * TRENDS[postedTrend].horizon) return held;
  return undefined;
}

/** Gives the seconds until it is full at the pace of the last three days, however far off that is. It opens no alert. */
export function timeLeftAtDailyPace(history: UsageHistory): number | 'never' | undefined {
  const levels = levelsOf(history, TRENDS.days);
  return levels && (forecastBy('days', levels, history)?.left ?? 'never');
}
