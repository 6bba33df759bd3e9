import { DAY, HOUR, toMs, toSeconds, WEEK } from '../../src/core/basics/time-units.ts';
import type { CommandOffer, Fact } from '../../src/core/chat/card.ts';
import type { Chart, Curve } from '../../src/core/chat/picture.ts';
import { HISTORY_PERIODS, type HistoryPeriod, type LoadSample } from '../../src/core/cluster/load-history.ts';
import type { CardWithOffers, ReadContext } from '../../src/core/commands/command.ts';
import { formatChartValue } from '../../src/core/text/chart-value.ts';
import { countOf, formatDayNear } from '../../src/core/text/format.ts';
import { choiceOption, optional } from '../options/define.ts';

/** A graph card shows the last hour, day, week or month of a guest or node as a picture, and says the same in words. */

export const graphOption = optional(
  choiceOption(HISTORY_PERIODS, { summary: 'A picture of processor, memory, disk and network', example: 'graph:day' }),
);

export type ShowCommand = Pick<CommandOffer, 'command' | 'options'>;

/** The card of the last day has the buttons for the other periods. */
export const graphsOffer = ({ command, options }: ShowCommand): CommandOffer => ({
  label: 'Graphs',
  command,
  options: { ...options, graph: 'day' },
});

function otherPeriodOffers({ command, options }: ShowCommand, except: HistoryPeriod): readonly CommandOffer[] {
  return HISTORY_PERIODS.filter((period) => period !== except).map((period) => ({
    label: `Graphs of the last ${period}`,
    command,
    options: { ...options, graph: period },
  }));
}

const PERIOD_SECONDS: Readonly<Record<HistoryPeriod, number>> = { hour: HOUR, day: DAY, week: WEEK, month: 30 * DAY };
/** A phone is not much wider than this many dots. */
const MAX_POINTS = 180;

type Measure = Exclude<keyof LoadSample, 'at'>;

export function graphCard(
  name: string,
  shown: ShowCommand,
  period: HistoryPeriod,
  history: readonly LoadSample[],
  { clock, zone }: Pick<ReadContext, 'clock' | 'zone'>,
): CardWithOffers {
  // The newest sample is by the clock of the node, which may be ahead of ours.
  const to = Math.max(Math.floor(toSeconds(clock.now())), history.at(-1)?.at ?? 0);
  const from = to - PERIOD_SECONDS[period];
  // Proxmox VE 8 answers with 35 hours for a day, and 35 days for a month.
  const samples = history.filter(({ at }) => at >= from);
  const offers = otherPeriodOffers(shown, period);
  if (samples.every(({ cpu, memoryUsed }) => cpu === undefined && memoryUsed === undefined))
    return { title: `${name}: Proxmox has recorded nothing in the last ${period}`, tone: 'plain', offers };
  const charts = chartsOf(samples);
  const formatTime = (at: number) => formatDayNear(toMs(at), clock.now(), zone);
  const facts = charts.map((chart): Fact => ({ label: chart.title, value: describeChart(chart, formatTime) }));
  const alt = `${name}, last ${period}. ${facts.map(({ label, value }) => `${label}: ${value}.`).join(' ')}`;
  const thinned = charts.map(({ summary: _, ...chart }) => ({ ...chart, curves: chart.curves.map(thinOut) }));
  const card: CardWithOffers = {
    title: `${name}: the last ${period}`,
    tone: 'plain',
    facts,
    picture: { kind: 'curves', alt, zone, from, to, charts: thinned },
    offers,
  };
  const hasGaps = samples.some(({ cpu }) => cpu === undefined);
  if (hasGaps) return { ...card, footer: 'In the gaps Proxmox has recorded nothing.' };
  return card;
}

/** Sums up the values of a curve, of which there is at least one. `figure` is the amount that the words end with. */
type Summary = (values: readonly number[], unit: Chart['unit']) => { readonly says: string; readonly figure: string };

const average: Summary = (values, unit) => {
  const figure = formatChartValue(values.reduce((sum, value) => sum + value, 0) / values.length, unit);
  return { says: `${figure} on average`, figure };
};

/** Of a disk people want to know where it is heading, and not what is usual. */
const trend: Summary = (values, unit) => {
  const [first, last] = [values[0], values.at(-1)];
  if (first === undefined || last === undefined) throw new Error('A curve without values has no trend');
  const start = formatChartValue(first, unit);
  const figure = formatChartValue(last, unit);
  if (start === figure) return { says: `${figure}, as at the start`, figure };
  return { says: `from ${start} to ${figure}`, figure };
};

interface ChartWithSummary extends Chart {
  /** The default is the average. */
  readonly summary?: Summary;
}

function chartsOf(samples: readonly LoadSample[]): readonly ChartWithSummary[] {
  const curve = (measure: Measure, name?: string): Curve => ({
    name,
    points: samples.map((sample) => [sample.at, sample[measure] ?? null]),
  });
  const isRecorded = (measure: Measure) => samples.some((sample) => sample[measure] !== undefined);
  const largest = (measure: Measure) => Math.max(0, ...samples.map((sample) => sample[measure] ?? 0));
  const cores = samples.findLast((sample) => sample.cores !== undefined)?.cores;
  const processor = cores ? `Processor, ${countOf(Math.round(cores), 'core')}` : 'Processor';
  const charts: ChartWithSummary[] = [
    { title: processor, unit: 'fraction', limit: 1, curves: [curve('cpu')] },
    { title: 'Memory', unit: 'bytes', limit: largest('memoryTotal'), curves: [curve('memoryUsed')] },
  ];
  if (isRecorded('ioDelay')) charts.push({ title: 'IO delay', unit: 'fraction', limit: 1, curves: [curve('ioDelay')] });
  if (isRecorded('diskUsed'))
    charts.push({
      title: 'Root disk',
      unit: 'bytes',
      limit: largest('diskTotal'),
      curves: [curve('diskUsed')],
      summary: trend,
    });
  if (isRecorded('diskRead'))
    charts.push({
      title: 'Disks',
      unit: 'bytes/s',
      curves: [curve('diskRead', 'read'), curve('diskWritten', 'written')],
    });
  charts.push({ title: 'Network', unit: 'bytes/s', curves: [curve('networkIn', 'in'), curve('networkOut', 'out')] });
  return charts;
}

function describeChart(
  { unit, curves, summary = average }: ChartWithSummary,
  formatTime: (at: number) => string,
): string {
  const sentences = curves.map(({ name, points }) => {
    const recorded = points.flatMap(([at, value]) => (value === null ? [] : [{ at, value }]));
    const prefix = name ? `${name} ` : '';
    if (recorded.length === 0) return `${prefix}not recorded`;
    const values = recorded.map(({ value }) => value);
    const { says, figure } = summary(values, unit);
    const peak = recorded.reduce((most, point) => (point.value > most.value ? point : most));
    const highest = formatChartValue(peak.value, unit);
    if (highest === figure) return `${prefix}${says}`;
    return `${prefix}${says}, at most ${highest} (${formatTime(peak.at)})`;
  });
  return sentences.join('; ');
}

/** Keeps the highest point of each stretch, since a peak is what people look for. */
function thinOut(curve: Curve): Curve {
  const stretch = Math.ceil(curve.points.length / MAX_POINTS);
  const stretches = Map.groupBy(curve.points, (_, index) => Math.floor(index / stretch));
  const highest = (points: Curve['points']) =>
    points.reduce((most, point) => ((point[1] ?? -1) > (most[1] ?? -1) ? point : most));
  return { ...curve, points: [...stretches.values()].map(highest) };
}
