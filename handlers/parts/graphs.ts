import type { Fact, Offer } from '../../src/core/card.ts';
import type { Answered, ReadContext } from '../../src/core/command.ts';
import { PERIODS, type Period, type Sample } from '../../src/core/history.ts';
import type { Chart, Curve } from '../../src/core/picture.ts';
import { amount } from '../../src/core/text/curves.ts';
import { count, dayNear } from '../../src/core/text/format.ts';
import { DAY } from '../../src/core/time-units.ts';
import { oneOf, optional } from './options/define.ts';

/** The last day, week or month of a guest or node: a picture, and the same in words. */

export const graph = optional(
  oneOf(PERIODS, { summary: 'A picture of processor, memory, disk and network', example: 'graph:day' }),
);

/** The command that shows the guest or node, and the option that names it. */
export type Shown = Pick<Offer, 'command' | 'options'>;

export function graphOffers({ command, options }: Shown, but?: Period): readonly Offer[] {
  return PERIODS.filter((period) => period !== but).map((period) => ({
    label: `Graphs of the last ${period}`,
    command,
    options: { ...options, graph: period },
  }));
}

const SECONDS: Readonly<Record<Period, number>> = { day: DAY, week: 7 * DAY, month: 30 * DAY };
/** A phone is not much wider than this many dots. */
const MOST_POINTS = 180;

type Measure = Exclude<keyof Sample, 'at'>;

export function graphCard(
  name: string,
  shown: Shown,
  period: Period,
  history: readonly Sample[],
  { clock, zone }: Pick<ReadContext, 'clock' | 'zone'>,
): Answered {
  // The newest sample is by the clock of the node, which may be ahead of ours.
  const to = Math.max(Math.floor(clock.now() / 1000), history.at(-1)?.at ?? 0);
  const from = to - SECONDS[period];
  // Proxmox VE 8 answers with 35 hours for a day, and 35 days for a month.
  const samples = history.filter(({ at }) => at >= from);
  const offers = graphOffers(shown, period);
  if (samples.every(({ cpu, memoryUsed }) => cpu === undefined && memoryUsed === undefined))
    return { title: `${name}: Proxmox has recorded nothing in the last ${period}`, tone: 'plain', offers };
  const charts = chartsOf(samples);
  const when = (at: number) => dayNear(at * 1000, clock.now(), zone);
  const facts = charts.map((chart): Fact => ({ label: chart.title, value: inWords(chart, when) }));
  const alt = `${name}, last ${period}. ${facts.map(({ label, value }) => `${label}: ${value}.`).join(' ')}`;
  const thinned = charts.map(({ summary: _, ...chart }) => ({ ...chart, curves: chart.curves.map(thin) }));
  const hasGaps = samples.some(({ cpu }) => cpu === undefined);
  return {
    title: `${name}: the last ${period}`,
    tone: 'plain',
    facts,
    picture: { kind: 'curves', alt, zone, from, to, charts: thinned },
    ...(hasGaps ? { footer: 'In the gaps Proxmox has recorded nothing.' } : {}),
    offers,
  };
}

/** The values of a curve in a few words, and the figure that these end with. */
type Summary = (values: readonly number[], unit: Chart['unit']) => { readonly says: string; readonly figure: string };

const average: Summary = (values, unit) => {
  const figure = amount(values.reduce((sum, value) => sum + value, 0) / values.length, unit);
  return { says: `${figure} on average`, figure };
};

/** Of a disk people want to know where it is heading, and not what is usual. */
const course: Summary = (values, unit) => {
  const [first, figure] = [amount(values[0]!, unit), amount(values.at(-1)!, unit)];
  return { says: first === figure ? `${figure}, as at the start` : `from ${first} to ${figure}`, figure };
};

interface SummedChart extends Chart {
  /** Without one it is the average. */
  readonly summary?: Summary;
}

function chartsOf(samples: readonly Sample[]): readonly SummedChart[] {
  const curve = (measure: Measure, name?: string): Curve => ({
    ...(name ? { name } : {}),
    points: samples.map((sample) => [sample.at, sample[measure] ?? null]),
  });
  const isKnown = (measure: Measure) => samples.some((sample) => sample[measure] !== undefined);
  const largest = (measure: Measure) => Math.max(0, ...samples.map((sample) => sample[measure] ?? 0));
  const cores = samples.findLast((sample) => sample.cores !== undefined)?.cores;
  const processor = cores ? `Processor, ${count(Math.round(cores), 'core')}` : 'Processor';
  const charts: SummedChart[] = [
    { title: processor, unit: 'fraction', limit: 1, curves: [curve('cpu')] },
    { title: 'Memory', unit: 'bytes', limit: largest('memoryTotal'), curves: [curve('memoryUsed')] },
  ];
  if (isKnown('diskUsed'))
    charts.push({
      title: 'Root disk',
      unit: 'bytes',
      limit: largest('diskTotal'),
      curves: [curve('diskUsed')],
      summary: course,
    });
  if (isKnown('diskRead'))
    charts.push({
      title: 'Disks',
      unit: 'bytes/s',
      curves: [curve('diskRead', 'read'), curve('diskWritten', 'written')],
    });
  charts.push({ title: 'Network', unit: 'bytes/s', curves: [curve('networkIn', 'in'), curve('networkOut', 'out')] });
  return charts;
}

function inWords({ unit, curves, summary = average }: SummedChart, when: (at: number) => string): string {
  const said = curves.map(({ name, points }) => {
    const known = points.flatMap(([at, value]) => (value === null ? [] : [{ at, value }]));
    const before = name ? `${name} ` : '';
    if (known.length === 0) return `${before}not recorded`;
    const values = known.map(({ value }) => value);
    const { says, figure } = summary(values, unit);
    const peak = known.reduce((most, one) => (one.value > most.value ? one : most));
    const most = amount(peak.value, unit);
    return `${before}${says}${most === figure ? '' : `, at most ${most} (${when(peak.at)})`}`;
  });
  return said.join('; ');
}

/** Of each stretch the highest point is kept, since a peak is what people look for. */
function thin(curve: Curve): Curve {
  const stretch = Math.ceil(curve.points.length / MOST_POINTS);
  const stretches = Map.groupBy(curve.points, (_, n) => Math.floor(n / stretch));
  const highest = (points: Curve['points']) =>
    points.reduce((most, one) => ((one[1] ?? -1) > (most[1] ?? -1) ? one : most));
  return { ...curve, points: [...stretches.values()].map(highest) };
}
