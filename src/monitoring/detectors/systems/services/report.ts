import { MOST_CONTAINERS, MOST_UNITS } from '../../../../core/services.ts';
import { count } from '../../../../core/text/format.ts';
import { guestName, someOf } from '../../guest-names.ts';
import { type Marked, ofGuest } from '../of-guest.ts';
import { unread } from '../readings.ts';
import type { Judged, Scene } from '../system.ts';
import type { KillsMemory } from './kills.ts';
import { containerOf, namedContainers, unmatchedNames } from './named.ts';
import { isFault, type UnitState } from './unit-state.ts';
import { FAULTS } from './unit-troubles.ts';
import { isAskable, type UnitsMemory } from './units.ts';

/** Words what `system show services` says. */

type Memory = UnitsMemory & KillsMemory;

interface Row {
  readonly vmid: number;
  readonly unit: string;
  /** `off` means that its container is stopped or moves. */
  readonly state: UnitState | 'unknown' | 'off';
}

export function reportOf(memory: Memory, context: Scene): Omit<Judged, 'troubles' | 'isHealthy'> | undefined {
  const { world } = context;
  const rows = rowsOf(memory, context);
  const unknown = unknownLines(memory, context);
  const counted = Object.values(memory.counted).flatMap(({ good }) => good?.at ?? []);
  if (rows.length + unknown.length + counted.length === 0) return undefined;
  const running = rows.filter(({ state }) => state !== 'off' && state !== 'unknown');
  const times = running.flatMap(({ vmid, unit }) => memory.containers[vmid]?.units[unit]?.at ?? []);
  const cells = rows
    .toSorted((a, b) => rank(a) - rank(b))
    .map(({ vmid, unit, state }) => ofGuest(vmid, [guestName(containerOf(vmid, world)), unit, describeState(state)]));
  const lines: string[] = [];
  if (counted.length > 0) lines.push(`Kills for lack of memory are counted on ${count(counted.length, 'node')}.`);
  if (rows.length === 0) lines.push('No service is monitored. Name them in systems.services of the config.');
  return {
    state: summarizeState(memory, rows, unknown.length > 0),
    seenAt: [...times, ...counted].reduce((oldest, at) => Math.min(oldest, at), context.at),
    unknown,
    lines,
    table: rows.length > 0 ? { columns: ['Container', 'Service', 'State'], rows: cells } : undefined,
  };
}

function rowsOf({ asked, containers }: Memory, { world }: Scene): Row[] {
  const recorded = Object.entries(containers).map(([vmid, { units }]) => [Number(vmid), Object.keys(units)] as const);
  const named = namedContainers(world).map(({ guest, units }) => [guest.vmid, units] as const);
  const stateOf = (vmid: number, unit: string): Row['state'] => {
    const guest = world.guests[vmid];
    const container = containers[vmid];
    if (guest && !isAskable(guest)) return guest.status === 'unknown' ? 'unknown' : 'off';
    if (!container || container.why || asked[container.node]?.failed) return 'unknown';
    return container.units[unit]?.state ?? 'unknown';
  };
  return [...new Map([...recorded, ...named])].flatMap(([vmid, units]) =>
    units.map((unit) => ({ vmid, unit, state: stateOf(vmid, unit) })),
  );
}

const isFaulty = ({ state }: Row): boolean => state !== 'unknown' && state !== 'off' && isFault(state);

function rank(row: Row): number {
  if (isFaulty(row)) return 0;
  return row.state === 'unknown' ? 1 : 2;
}

function describeState(state: Row['state']): string {
  if (state === 'off') return 'container stopped or moving';
  if (state !== 'unknown' && isFault(state)) return FAULTS[state].is;
  return state;
}

function summarizeState({ shortages }: Memory, rows: readonly Row[], isPartlyUnknown: boolean): string {
  const faulty = rows.filter(isFaulty).length;
  if (faulty > 0) return `${faulty} of ${rows.length} NOT OK`;
  if (Object.keys(shortages).length > 0) return 'OUT OF MEMORY';
  const unknown = rows.filter(({ state }) => state === 'unknown').length;
  if (unknown > 0) return `${unknown} of ${rows.length} UNKNOWN`;
  const healthy = rows.filter(({ state }) => state !== 'off').length;
  if (healthy > 0) return isPartlyUnknown ? `${healthy} OK, others unknown` : `${count(healthy, 'service')} OK`;
  return isPartlyUnknown ? 'UNKNOWN' : 'no process killed';
}

function unknownLines({ asked, containers, counted }: Memory, context: Scene): Marked<string>[] {
  const { world } = context;
  const named = namedContainers(world);
  const byNode = Map.groupBy(named, ({ guest }) => guest.node);
  const withoutSsh = [...byNode.keys()].filter((node) => !world.limits.withAgent.includes(node) && !asked[node]);
  const crowded = [...byNode].filter(([, all]) => all.length > MOST_CONTAINERS).map(([node]) => node);
  const uncounted = Object.entries(counted)
    .filter(([, { good, failed }]) => !good && !failed)
    .map(([node]) => node);
  const lineAboutNodes = (nodes: readonly string[], says: (names: string) => string) =>
    nodes.length > 0 ? [says(someOf(nodes, 3))] : [];
  const lineAboutContainer = (vmid: number, why: string) =>
    ofGuest(vmid, `Services of ${guestName(containerOf(vmid, world))}: ${why}`);
  return [
    ...unmatchedNames(world),
    ...lineAboutNodes(withoutSsh, (names) => `Services in containers of ${names}: no SSH access`),
    ...lineAboutNodes(
      crowded,
      (names) => `Services on ${names}: only ${MOST_CONTAINERS} containers of a node are read`,
    ),
    ...unread('Services in containers', asked, context),
    ...Object.entries(containers).flatMap(([vmid, { why }]) => (why ? [lineAboutContainer(Number(vmid), why)] : [])),
    ...named
      .filter(({ units }) => units.length > MOST_UNITS)
      .map(({ guest }) => lineAboutContainer(guest.vmid, `only the first ${MOST_UNITS} are read`)),
    ...unread('Killed processes', counted, context),
    ...lineAboutNodes(uncounted, (names) => `Killed processes of ${names}: they are counted only with cgroup v2`),
  ];
}
