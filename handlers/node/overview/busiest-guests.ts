import { MINUTE, toSeconds } from '../../../src/core/basics/time-units.ts';
import type { Card } from '../../../src/core/chat/card.ts';
import type { Guest } from '../../../src/core/cluster/cluster.ts';
import type { GuestTraffic } from '../../../src/core/cluster/guest-traffic.ts';
import type { ReadContext } from '../../../src/core/commands/command.ts';
import { formatChartValue } from '../../../src/core/text/chart-value.ts';
import { countOf, formatBytes, formatCpuLoad, formatDuration } from '../../../src/core/text/format.ts';
import { vmidAndName } from '../../../src/core/text/parts.ts';

const MOST_GUESTS = 10;
/** Monitoring lists the guests at least every ten minutes. An older rate says nothing about now. */
const CURRENT_FOR = 11 * MINUTE;

/** What a guest used, now or at an earlier time. A value is missing where it is unknown. */
export interface GuestLoad
  extends Pick<Guest, 'cpu' | 'cores' | 'memoryUsed'>,
    Partial<Pick<GuestTraffic, 'disk' | 'network'>> {
  readonly guest: Guest;
}

type CurrentLoad = GuestLoad & Partial<Pick<GuestTraffic, 'seconds' | 'at'>>;

const hasRates = ({ disk, network }: GuestLoad): boolean => disk !== undefined || network !== undefined;

const formatRate = (rate: number | undefined) => (rate === undefined ? 'unknown' : formatChartValue(rate, 'bytes/s'));

interface Measure {
  readonly name: string;
  readonly of: (load: GuestLoad) => number | undefined;
  readonly format: (load: GuestLoad) => string;
  readonly isRate?: true;
}

const MEASURES: readonly Measure[] = [
  // Half of 32 cores weighs more on a node than all of one.
  { name: 'CPU', of: ({ cpu, cores = 1 }) => cpu && cpu * cores, format: formatCpuLoad },
  {
    name: 'Memory',
    of: ({ memoryUsed }) => memoryUsed,
    format: ({ memoryUsed }) => (memoryUsed === undefined ? 'unknown' : formatBytes(memoryUsed)),
  },
  { name: 'Disk', of: ({ disk }) => disk, format: ({ disk }) => formatRate(disk), isRate: true },
  { name: 'Network', of: ({ network }) => network, format: ({ network }) => formatRate(network), isRate: true },
];

export function describeBusiestGuests(
  guests: readonly Guest[],
  context: ReadContext,
): Required<Pick<Card, 'lines' | 'details'>> & Pick<Card, 'table'> {
  const now = toSeconds(context.clock.now());
  const current = (context.traffic?.() ?? []).filter(({ at }) => now - at <= CURRENT_FOR);
  const trafficOf = new Map(current.map((traffic) => [traffic.vmid, traffic]));
  const loads = guests
    .filter(({ status }) => status === 'running')
    .map((guest): CurrentLoad => {
      const { cpu, cores, memoryUsed } = guest;
      return { ...trafficOf.get(guest.vmid), guest, cpu, cores, memoryUsed };
    });
  const unseen = guests.filter(({ status }) => status === 'unknown').length;
  const gaps = unseen > 0 ? [`The load of ${countOf(unseen, 'guest')} is unknown.`] : [];
  if (loads.length === 0) return { lines: unseen > 0 ? gaps : ['No guest that you may see is running.'], details: [] };
  return { lines: [...gaps, describeRates(loads, now, context)], ...rankLoads(loads) };
}

/** The table has the leaders of each measure in turn, so that each cause of a slow node shows. Details has ten of each. */
export function rankLoads(loads: readonly GuestLoad[]): Required<Pick<Card, 'table' | 'details'>> {
  const rankings = MEASURES.map((measure) => {
    const amount = (load: GuestLoad) => measure.of(load) ?? 0;
    const active = loads.filter((load) => amount(load) > 0);
    return { measure, leaders: active.sort((a, b) => amount(b) - amount(a)).slice(0, MOST_GUESTS) };
  });
  const inTurn = Array.from({ length: MOST_GUESTS }, (_, place) =>
    rankings.flatMap(({ leaders }) => leaders[place] ?? []),
  );
  const busiest = [...new Set([...inTurn.flat(), ...loads])].slice(0, MOST_GUESTS);
  const details = rankings.flatMap(({ measure, leaders }) => {
    const entries = leaders.map((load) => `${vmidAndName(load.guest)} ${measure.format(load)}`);
    return entries.length > 0 ? [`Busiest by ${measure.name}: ${entries.join(', ')}`] : [];
  });
  // If no guest has rates, one line says so, and the rows do not repeat it.
  const showsRates = loads.some(hasRates);
  const rows = busiest.map((load) => [
    vmidAndName(load.guest),
    load.guest.node,
    ...MEASURES.map(({ format, isRate }) => (isRate && !showsRates ? '' : format(load))),
  ]);
  return { table: { columns: ['Busiest guests', 'Node', ...MEASURES.map(({ name }) => name)], rows }, details };
}

function describeRates(loads: readonly CurrentLoad[], now: number, { monitoring }: ReadContext): string {
  const measured = loads.filter(hasRates);
  if (measured.length === 0) {
    const why = monitoring ? 'monitoring has not yet listed the guests twice in a row' : 'monitoring is off';
    return `Disk and network are unknown: ${why}.`;
  }
  const span = measured.reduce((most, { seconds = 0, at = now }) => Math.max(most, now - at + seconds), 0);
  const others = loads.length - measured.length;
  const gap = others > 0 ? `, and unknown for ${countOf(others, 'guest')}` : '';
  return `Disk and network are averages from the last ${formatDuration(Math.ceil(span))}${gap}.`;
}
