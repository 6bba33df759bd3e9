import type { Chart, Curve, Curves } from '../../src/core/picture.ts';
import { amount } from '../../src/core/text/curves.ts';
import { date, dayAndTime, zoneName } from '../../src/core/text/format.ts';
import { type Drawing, INK, MARGIN, path, round, text, WIDTH } from './svg.ts';

/** Values over time: one chart below the other, above one axis of time. */

const HEAD = 24;
const PLOT = 62;
const CHART = HEAD + PLOT + 6;
const FOOT = 20;
/** The labels of the values stand left of the plot. */
const LEFT = MARGIN + 62;
const RIGHT = WIDTH - MARGIN - 4;
const SMALL = { size: 11.5, ink: INK.quiet } as const;
const THREE_DAYS = 3 * 86_400;

type Scale = (value: number) => number;

export function drawCurves(picture: Curves): Drawing {
  const { from, to, charts } = picture;
  const x: Scale = (at) => LEFT + ((Math.min(Math.max(at, from), to) - from) / Math.max(to - from, 1)) * (RIGHT - LEFT);
  const foot = charts.length * CHART;
  return {
    height: foot + FOOT,
    parts: [...charts.flatMap((chart, n) => drawChart(chart, n * CHART, x)), ...timeAxis(picture, foot + 10)],
  };
}

function drawChart(chart: Chart, top: number, x: Scale): string[] {
  const most = topValue(chart);
  const y: Scale = (value) => top + HEAD + PLOT * (1 - Math.min(Math.max(value / most, 0), 1));
  const grid = [0, most / 2, most].map((value) =>
    path(`M${LEFT} ${round(y(value))}H${RIGHT}`, `stroke="${INK.line}" stroke-width="1"`),
  );
  const isEmpty = chart.curves.every(({ points }) => points.every(([, value]) => value === null));
  const labels = isEmpty
    ? [text((LEFT + RIGHT) / 2, y(most / 2) - 5, 'no data', { ...SMALL, anchor: 'middle' })]
    : [
        text(LEFT - 5, y(most) + 8, amount(most, chart.unit), { ...SMALL, anchor: 'end' }),
        text(LEFT - 5, y(0), '0', { ...SMALL, anchor: 'end' }),
      ];
  return [
    text(MARGIN, top + 16, chart.title, { size: 13, most: chart.curves.length > 1 ? 30 : 56 }),
    ...legend(chart.curves, top + 16),
    ...grid,
    ...labels,
    ...chart.curves.map((curve, n) => path(lineThrough(curve, x, y), strokeOf(curve, n))),
  ];
}

/** Without a limit, the top is the next power of two above the values, which is a round size. */
function topValue({ limit, curves }: Chart): number {
  if (limit !== undefined && limit > 0) return limit;
  const most = Math.max(1024, ...curves.flatMap(({ points }) => points.map(([, value]) => value ?? 0)));
  return 2 ** Math.ceil(Math.log2(most));
}

/** The pen is lifted where a value is unknown. A point between two gaps stays visible as a dot. */
function lineThrough({ points }: Curve, x: Scale, y: Scale): string {
  return points
    .map(([at, value], n) => {
      if (value === null) return '';
      const point = `${round(x(at))} ${round(y(value))}`;
      const isAfterGap = (points[n - 1]?.[1] ?? null) === null;
      return isAfterGap ? `M${point}h0` : `L${point}`;
    })
    .join('');
}

/** Curves differ in their dashes as well, for those who cannot tell the colours apart. */
function strokeOf({ isForecast }: Curve, n: number): string {
  const pen = 'fill="none" stroke-width="1.8" stroke-linecap="round" stroke-linejoin="round"';
  if (isForecast) return `${pen} stroke="${INK.bad}" stroke-dasharray="5 4"`;
  return n === 0 ? `${pen} stroke="${INK.good}"` : `${pen} stroke="${INK.warning}" stroke-dasharray="1 3"`;
}

function legend(curves: readonly Curve[], y: number): string[] {
  if (curves.length < 2) return [];
  return curves.flatMap((curve, n) => {
    const left = RIGHT - (curves.length - n) * 78;
    return [
      path(`M${left} ${y - 4}h16`, strokeOf(curve, n)),
      text(left + 21, y, curve.name ?? '', { ...SMALL, most: 10 }),
    ];
  });
}

function timeAxis({ from, to, zone = 'UTC' }: Curves, y: number): string[] {
  const isOfHours = to - from <= THREE_DAYS;
  const label = (at: number) => (isOfHours ? dayAndTime(at * 1000, zone) : date(at * 1000, zone));
  return [
    text(LEFT, y, label(from), SMALL),
    text((LEFT + RIGHT) / 2, y, label((from + to) / 2), { ...SMALL, anchor: 'middle' }),
    text(RIGHT, y, label(to), { ...SMALL, anchor: 'end' }),
    ...(isOfHours ? [text(LEFT - 8, y, zoneName(to * 1000, zone), { ...SMALL, anchor: 'end', most: 9 })] : []),
  ];
}
