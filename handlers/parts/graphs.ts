import type { Fact, Offer } from '../../src/core/card.ts';
import type { Answered, ReadContext } from '../../src/core/command.ts';
import { PERIODS, type Period, type Sample } from '../../src/core/history.ts';
import type { Chart, Curve } from '../../src/core/picture.ts';
import { amount } from '../../src/core/text/curves.ts';
import { count, dayNear } from '../../src/core/text/format.ts';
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

const DAY = 86_400;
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
  const thinned = charts.map((chart) => ({ ...chart, curves: chart.curves.map(thin) }));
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

function chartsOf(samples: readonly Sample[]): readonly Chart[] {
  const curve = (measure: Measure, name?: string): Curve => ({
    ...(name ? { name } : {}),
    points: samples.map((sample) => [sample.at, sample[measure] ?? null]),
  });
  const isKnown = (measure: Measure) => samples.some((sample) => sample[measure] !== undefined);
  const largest = (measure: Measure) => Math.max(0, ...samples.map((sample) => sample[measure] ?? 0));
  const cores = samples.findLast((sample) => sample.cores !== undefined)?.cores;
  const processor = cores ? `Processor, ${count(Math.round(cores), 'core')}` : 'Processor';
  const charts: Chart[] = [
    { title: processor, unit: 'fraction', limit: 1, curves: [curve('cpu')] },
    { title: 'Memory', unit: 'bytes', limit: largest('memoryTotal'), curves: [curve('memoryUsed')] },
  ];
  if (isKnown('diskUsed'))
    charts.push({ title: 'Root disk', unit: 'bytes', limit: largest('diskTotal'), curves: [curve('diskUsed')] });
  if (isKnown('diskRead'))
    charts.push({
      title: 'Disks',
      unit: 'bytes/s',
      curves: [curve('diskRead', 'read'), curve('diskWritten', 'written')],
    });
  charts.push({ title: 'Network', unit: 'bytes/s', curves: [curve('networkIn', 'in'), curve('networkOut', 'out')] });
  return charts;
}

function inWords({ title, unit, curves }: Chart, when: (at: number) => string): string {
  const said = curves.map(({ name, points }) => {
    const known = points.flatMap(([at, value]) => (value === null ? [] : [{ at, value }]));
    const [first, last] = [known[0], known.at(-1)];
    const before = name ? `${name} ` : '';
    if (!first || !last) return `${before}not recorded`;
    const peak = known.reduce((most, one) => (one.value > most.value ? one : most));
    const mean = known.reduce((sum, { value }) => sum + value, 0) / known.length;
    // Of a disk people want to know where it is heading, and of the others what is usual.
    const usual =
      title === 'Root disk'
        ? `from ${amount(first.value, unit)} to ${amount(last.value, unit)}`
        : `${amount(mean, unit)} on average`;
    const isFlat = amount(peak.value, unit) === amount(title === 'Root disk' ? last.value : mean, unit);
    return `${before}${usual}${isFlat ? '' : `, at most ${amount(peak.value, unit)} (${when(peak.at)})`}`;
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
