import type { GuestDetail } from '../../../src/core/cluster.ts';
import type { PlanContext } from '../../../src/core/command.ts';
import type { Beside, Plan } from '../../../src/core/plan.ts';
import { migrationResult } from '../../../src/core/pve/migration.ts';
import { duration, size } from '../../../src/core/text/format.ts';
import type { Place } from './parts.ts';

/** How long a guest is away while it moves, and why. */

const MIB = 1024 ** 2;
/** What a link of 1 Gbit/s carries. */
const GIGABIT = 112 * MIB;
/** A copy that was over at once says nothing about the speed. */
const TELLING = 256 * MIB;
/** Shutting down, starting, and what Proxmox needs between: 8 to 10 s for a small idle container (VE 9.2). */
const RESTART = 15;
const DAY = 86_400;

/** Bytes a second between two nodes, as our last migration between them copied them. */
export async function speedBetween(
  one: string,
  other: string,
  { reader, records }: Pick<PlanContext, 'reader' | 'records'>,
): Promise<number | undefined> {
  const done = await records.requests({ states: ['done'], limit: 200 });
  const moves = done.flatMap(({ id, cluster, plan }) =>
    plan.steps.flatMap(({ probe }, at) =>
      cluster === reader.name && probe.kind === 'guest-moved' && isPair([probe.node, probe.target], one, other)
        ? [{ id, at }]
        : [],
    ),
  );
  for (const { id, at } of moves.slice(0, 5)) {
    const { copied } = migrationResult((await records.run(id)).steps[at]?.result);
    if (copied && copied.bytes >= TELLING) return copied.bytes / copied.seconds;
  }
  return undefined;
}

const isPair = (nodes: readonly string[], one: string, other: string): boolean =>
  nodes.includes(one) && nodes.includes(other);

/** What really has to travel: of a container with one disk Proxmox knows how full it is. */
export function toCopy({ type, volumes, disk = 0 }: GuestDetail, { copies }: Place): number {
  const disks = volumes.filter(({ storage }) => storage !== undefined);
  return type === 'lxc' && disks.length === 1 && disk > 0 ? Math.min(disk, copies) : copies;
}

/** Seconds that copying takes, at the speed that is known, or at a careful guess. */
export const copySeconds = (bytes: number, speed = GIGABIT): number => bytes / speed;

/**
 * How long to wait for a guest to arrive. HA begins within 10 s and gives a container time to shut down; a copy may be far
 * slower than we think. Approved with the plan, so it must not change with how full a disk is.
 */
export function secondsToMove(
  { copies, isOpenEnded }: Pick<Place, 'copies' | 'isOpenEnded'>,
  managed: boolean,
): number {
  if (!managed) return 60;
  return isOpenEnded ? DAY : 300 + Math.ceil(5 * copySeconds(copies));
}

/** Longer copies share the network, and each guest would be down for as long as all of them take. */
const SHORT = 10;

/** A VM that runs takes its memory along. */
export function besideOthers(guest: GuestDetail, place: Place, most: number): Beside {
  const memory = guest.type === 'qemu' && guest.status !== 'stopped' ? (guest.memoryTotal ?? 0) : 0;
  return { most, heavy: place.untold.length > 0 || copySeconds(toCopy(guest, place) + memory) > SHORT };
}

/** How many of these guests move at once, and why no more. */
export function paceOf({ steps }: Plan, guests: string): readonly string[] {
  const together = steps.flatMap(({ beside }) => beside ?? []);
  const most = together[0]?.most ?? 1;
  const long = together.filter(({ heavy }) => heavy).length;
  const possible = together.length - Math.max(0, long - 1);
  if (together.length < 2) return [`${guests}.`];
  if (Math.min(most, possible) === 1) return [`${guests}, one after the other.`];
  const atOnce = possible > most ? `up to ${most} at once (max_workers in Proxmox)` : `up to ${possible} at once`;
  return [
    `${guests}, ${possible === together.length && possible <= most ? 'all at once' : atOnce}.`,
    ...(long > 1 ? ['Those with much to copy go one after the other, since they share the network.'] : []),
  ];
}

/** In a few words, for lists. */
export function meanwhile(guest: GuestDetail, place: Place): string {
  if (guest.status === 'stopped') return 'stays off';
  if (guest.type === 'qemu') return 'goes on running';
  if (place.untold.length > 0) return 'down for an UNKNOWN time';
  return `down for about ${duration(roughly(copySeconds(toCopy(guest, place)) + RESTART))}`;
}

export function awayText(guest: GuestDetail, place: Place, speed: number | undefined): string {
  if (place.untold.length > 0) return awayForUnknownTime(guest);
  const bytes = toCopy(guest, place);
  const takes = (more = 0) => `about ${duration(roughly(copySeconds(bytes, speed) + more))}`;
  const amount = `${bytes < place.copies || place.isOpenEnded ? '' : 'up to '}${size(bytes)}`;
  const guess = speed === undefined ? 'if the nodes are linked with 1 Gbit/s' : 'as fast as last time';
  if (guest.status === 'stopped') {
    return `It is off, and stays off.${bytes > 0 ? ` Copying its disks (${amount}) takes ${takes()}, ${guess}.` : ''}`;
  }
  if (guest.type === 'qemu') {
    const disks = bytes > 0 ? ` First its disks are copied (${amount}): ${takes()}, ${guess}.` : '';
    return `It goes on running.${disks} At the end it pauses for a moment.`;
  }
  if (bytes > 0) return `It is DOWN for ${takes(RESTART)} while its disks are copied (${amount}), ${guess}.`;
  return `It is down for ${takes(RESTART)}${place.replica ? ': only its last changes are copied' : ''}.`;
}

function awayForUnknownTime({ status, type }: GuestDetail): string {
  const how = 'How long that takes cannot be told.';
  if (status === 'stopped') return `It is off, and stays off. Its disks are copied. ${how}`;
  if (type === 'qemu') return `It goes on running. First its disks are copied. ${how}`;
  return `It is DOWN while its disks are copied. ${how}`;
}

/** No finer than a guess can be. */
const roughly = (seconds: number): number =>
  seconds < 60 ? Math.max(10, Math.ceil(seconds / 10) * 10) : Math.ceil(seconds / 60) * 60;
