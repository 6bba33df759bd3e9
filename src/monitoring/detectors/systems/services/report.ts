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

/** What `system show services` says. */

type Memory = UnitsMemory & KillsMemory;

interface Row {
  readonly vmid: number;
  readonly unit: string;
  /** off: its container is stopped or moves. */
  readonly state: UnitState | 'unknown' | 'off';
}

export function reportOf(memory: Memory, scene: Scene): Omit<Judged, 'troubles' | 'isWell'> | undefined {
  const { world } = scene;
  const rows = rowsOf(memory, scene);
  const unknown = unknownOf(memory, scene);
  const counted = Object.values(memory.counted).flatMap(({ good }) => good?.at ?? []);
  if (rows.length + unknown.length + counted.length === 0) return undefined;
  const running = rows.filter(({ state }) => state !== 'off' && state !== 'unknown');
  const times = running.map(({ vmid, unit }) => memory.containers[vmid]!.units[unit]!.at);
  const cells = ({ vmid, unit, state }: Row) =>
    ofGuest(vmid, [guestName(containerOf(vmid, world)), unit, wordOf(state)]);
  return {
    state: stateOf(memory, rows, unknown.length > 0),
    seenAt: [...times, ...counted].reduce((oldest, at) => Math.min(oldest, at), scene.at),
    unknown,
    lines: [
      ...(counted.length > 0 ? [`Kills for lack of memory are counted on ${count(counted.length, 'node')}.`] : []),
      ...(rows.length === 0 ? ['No service is monitored. Name them in systems.services of the config.'] : []),
    ],
    table:
      rows.length === 0
        ? undefined
        : { columns: ['Container', 'Service', 'State'], rows: rows.toSorted((a, b) => rank(a) - rank(b)).map(cells) },
  };
}

function rowsOf({ asked, containers }: Memory, { world }: Scene): Row[] {
  const recorded = Object.entries(containers).map(([vmid, { units }]) => [Number(vmid), Object.keys(units)] as const);
  const named = namedContainers(world).map(({ guest, units }) => [guest.vmid, units] as const);
  const stateOf = (vmid: number, unit: string): Row['state'] => {
    const [guest, container] = [world.guests[vmid], containers[vmid]];
    if (guest && !isAskable(guest)) return guest.status === 'unknown' ? 'unknown' : 'off';
    if (!container || container.why || asked[container.node]?.failed) return 'unknown';
    return container.units[unit]?.state ?? 'unknown';
  };
  return [...new Map([...recorded, ...named])].flatMap(([vmid, units]) =>
    units.map((unit) => ({ vmid, unit, state: stateOf(vmid, unit) })),
  );
}

const isBad = ({ state }: Row): boolean => state !== 'unknown' && state !== 'off' && isFault(state);

function rank(row: Row): number {
  if (isBad(row)) return 0;
  return row.state === 'unknown' ? 1 : 2;
}

function wordOf(state: Row['state']): string {
  if (state === 'off') return 'container stopped or moving';
  return state !== 'unknown' && isFault(state) ? FAULTS[state].is : state;
}

function stateOf({ shortages }: Memory, rows: readonly Row[], isPartly: boolean): string {
  const bad = rows.filter(isBad).length;
  if (bad > 0) return `${bad} of ${rows.length} NOT OK`;
  if (Object.keys(shortages).length > 0) return 'OUT OF MEMORY';
  const unknown = rows.filter(({ state }) => state === 'unknown').length;
  if (unknown > 0) return `${unknown} of ${rows.length} UNKNOWN`;
  const well = rows.filter(({ state }) => state !== 'off').length;
  if (well > 0) return isPartly ? `${well} OK, others unknown` : `${count(well, 'service')} OK`;
  return isPartly ? 'UNKNOWN' : 'no process killed';
}

function unknownOf({ asked, containers, counted }: Memory, scene: Scene): Marked<string>[] {
  const { world } = scene;
  const named = namedContainers(world);
  const byNode = Map.groupBy(named, ({ guest }) => guest.node);
  const withoutSsh = [...byNode.keys()].filter((node) => !world.limits.withAgent.includes(node) && !asked[node]);
  const crowded = [...byNode].filter(([, all]) => all.length > MOST_CONTAINERS).map(([node]) => node);
  const uncounted = Object.keys(counted).filter((node) => !counted[node]!.good && !counted[node]!.failed);
  const ofNodes = (nodes: readonly string[], says: (names: string) => string) =>
    nodes.length > 0 ? [says(someOf(nodes, 3))] : [];
  const ofContainer = (vmid: number, why: string) =>
    ofGuest(vmid, `Services of ${guestName(containerOf(vmid, world))}: ${why}`);
  return [
    ...unmatchedNames(world),
    ...ofNodes(withoutSsh, (names) => `Services in containers of ${names}: no SSH access`),
    ...ofNodes(crowded, (names) => `Services on ${names}: only ${MOST_CONTAINERS} containers of a node are read`),
    ...unread('Services in containers', asked, scene),
    ...Object.entries(containers).flatMap(([vmid, { why }]) => (why ? [ofContainer(Number(vmid), why)] : [])),
    ...named
      .filter(({ units }) => units.length > MOST_UNITS)
      .map(({ guest }) => ofContainer(guest.vmid, `only the first ${MOST_UNITS} are read`)),
    ...unread('Killed processes', counted, scene),
    ...ofNodes(uncounted, (names) => `Killed processes of ${names}: they are counted only with cgroup v2`),
  ];
}
