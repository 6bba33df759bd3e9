import { MIB } from '../../../src/core/basics/byte-units.ts';
import { DAY, MINUTE, roundUpToMinute } from '../../../src/core/basics/time-units.ts';
import type { GuestDetail } from '../../../src/core/cluster/cluster.ts';
import type { PlanContext } from '../../../src/core/commands/command.ts';
import type { ParallelLimit, Plan } from '../../../src/core/plans/plan.ts';
import { asMigrationResult } from '../../../src/core/pve/migration-result.ts';
import { formatBytes, formatDuration } from '../../../src/core/text/format.ts';
import { guestName } from '../name.ts';
import type { MigrationTarget } from './facts.ts';

/** This file estimates how long a guest is down while it moves, and says why. */

/** A link of 1 Gbit/s carries this many bytes a second. */
const GIGABIT_SPEED = 112 * MIB;
/** A copy that was over at once says nothing about the speed. */
const MIN_BYTES_FOR_SPEED = 256 * MIB;
/** A shutdown, a start and what Proxmox does between take 8 to 10 s for a small idle container (VE 9.2). */
const RESTART_SECONDS = 15;

/** Returns the bytes a second that our last migration between the two nodes reached. */
export async function lastMigrationSpeed(
  node: string,
  otherNode: string,
  { reader, records }: Pick<PlanContext, 'reader' | 'records'>,
): Promise<number | undefined> {
  const done = await records.requests({ states: ['done'], limit: 200 });
  const moves: { id: string; stepIndex: number }[] = [];
  for (const { id, cluster, plan } of done) {
    if (cluster !== reader.name) continue;
    for (const [stepIndex, { probe }] of plan.steps.entries()) {
      if (probe.kind === 'guest-moved' && isPair([probe.node, probe.target], node, otherNode))
        moves.push({ id, stepIndex });
    }
  }
  for (const { id, stepIndex } of moves.slice(0, 5)) {
    const { copied } = asMigrationResult((await records.run(id)).steps[stepIndex]?.result);
    if (copied && copied.bytes >= MIN_BYTES_FOR_SPEED) return copied.bytes / copied.seconds;
  }
  return undefined;
}

const isPair = (nodes: readonly string[], node: string, otherNode: string): boolean =>
  nodes.includes(node) && nodes.includes(otherNode);

/** Proxmox knows how full a container’s only disk is. It sends just that of a subvolume, but all of a raw one (source). */
export function estimateBytesToCopy({ type, volumes, disk = 0 }: GuestDetail, { copies }: MigrationTarget): number {
  const disks = volumes.filter(({ storage }) => storage !== undefined);
  const isOneSubvolume = type === 'lxc' && disks.length === 1 && /[:/]subvol-/.test(disks[0]!.volid);
  return isOneSubvolume && disk > 0 ? Math.min(disk, copies) : copies;
}

/** Seconds that copying takes, at the speed that is known, or at a careful guess. */
export const secondsToCopy = (bytes: number, speed = GIGABIT_SPEED): number => bytes / speed;

/** A guess on the slow side of all that a move does besides copying. */
const SECONDS_PER_MOVE = 30;

/** Guesses how long these moves take, one after the other. */
export function estimateMovingSeconds(
  moves: readonly { readonly guest: GuestDetail; readonly place: MigrationTarget }[],
): number {
  let seconds = 0;
  for (const { guest, place } of moves) {
    const memory = guest.type === 'qemu' ? (guest.memoryTotal ?? 0) : 0;
    seconds += SECONDS_PER_MOVE + secondsToCopy(estimateBytesToCopy(guest, place) + memory);
  }
  return seconds;
}

/**
 * How long to wait for a guest to arrive. HA begins within 10 s and gives a container time to shut down; a copy may be far
 * slower than we think. Approved with the plan, so it must not change with how full a disk is.
 */
export function migrationTimeout(
  { copies, isOpenEnded }: Pick<MigrationTarget, 'copies' | 'isOpenEnded'>,
  managed: boolean,
): number {
  if (!managed) return MINUTE;
  if (isOpenEnded) return DAY;
  return 5 * MINUTE + Math.ceil(5 * secondsToCopy(copies));
}

/** Longer copies share the network, and each guest would be down for as long as all of them take. */
const SHORT_COPY_SECONDS = 10;

/** A VM that runs takes its memory along. */
export function migrationConcurrency(guest: GuestDetail, target: MigrationTarget, most: number): ParallelLimit {
  const memory = guest.type === 'qemu' && guest.status !== 'stopped' ? (guest.memoryTotal ?? 0) : 0;
  return {
    most,
    heavy:
      target.unknownSizes.length > 0 || secondsToCopy(estimateBytesToCopy(guest, target) + memory) > SHORT_COPY_SECONDS,
  };
}

/** Says how many guests move at once, and why no more. `opening` begins the sentence: `Moves 3 guests`. */
export function describeConcurrency({ steps }: Plan, opening: string): readonly string[] {
  const concurrent = steps.flatMap(({ beside }) => beside ?? []);
  const most = concurrent[0]?.most ?? 1;
  const heavyCount = concurrent.filter(({ heavy }) => heavy).length;
  const possible = concurrent.length - Math.max(0, heavyCount - 1);
  if (concurrent.length < 2) return [`${opening}.`];
  if (Math.min(most, possible) === 1) return [`${opening}, one after the other.`];
  let pace = `up to ${possible} at once`;
  if (possible > most) pace = `up to ${most} at once (max_workers in Proxmox)`;
  else if (possible === concurrent.length) pace = 'all at once';
  const lines = [`${opening}, ${pace}.`];
  if (heavyCount > 1) lines.push('Guests with much to copy move one after the other, since they share the network.');
  return lines;
}

/** Lists have room for a few words only. */
export function summarizeDowntime(guest: GuestDetail, target: MigrationTarget): string {
  if (guest.status === 'stopped') return 'stays off';
  if (guest.type === 'qemu') return 'keeps running';
  return `down for ${describeLongestDowntime([{ guest, place: target }])}`;
}

/** The longest time for which one of these containers is down while it moves: `about 20 s`. */
export function describeLongestDowntime(
  moves: readonly { readonly guest: GuestDetail; readonly place: MigrationTarget }[],
): string {
  if (moves.some(({ place }) => place.unknownSizes.length > 0)) return 'an unknown time';
  const bytes = Math.max(0, ...moves.map(({ guest, place }) => estimateBytesToCopy(guest, place)));
  return `about ${formatDuration(roundUp(secondsToCopy(bytes) + RESTART_SECONDS))}`;
}

/** A VM migrates live. A container is down for seconds on shared storage or with a replica, else for the whole copy. */
export function describeDowntime(guest: GuestDetail, target: MigrationTarget, speed: number | undefined): string {
  if (target.unknownSizes.length > 0) return describeUnknownDowntime(guest);
  const bytes = estimateBytesToCopy(guest, target);
  const takes = (extraSeconds = 0) => `about ${formatDuration(roundUp(secondsToCopy(bytes, speed) + extraSeconds))}`;
  const name = guestName(guest);
  const isUpperLimit = bytes >= target.copies && !target.isOpenEnded;
  const amount = isUpperLimit ? `up to ${formatBytes(bytes)}` : formatBytes(bytes);
  const guess = speed === undefined ? 'if the nodes are linked with 1 Gbit/s' : 'as fast as last time';
  if (guest.status === 'stopped') {
    if (bytes > 0) return `${name} is off, and stays off. Copying its disks (${amount}) takes ${takes()}, ${guess}.`;
    return `${name} is off, and stays off.`;
  }
  if (guest.type === 'qemu') {
    const disks = bytes > 0 ? ` First its disks are copied (${amount}): ${takes()}, ${guess}.` : '';
    return `${name} keeps running.${disks} At the end it pauses for a moment.`;
  }
  if (bytes > 0)
    return `${name} will be offline for ${takes(RESTART_SECONDS)} while its disks are copied (${amount}), ${guess}.`;
  if (target.replica)
    return `${name} will be offline for ${takes(RESTART_SECONDS)}. Only its latest changes are copied.`;
  return `${name} will be offline for ${takes(RESTART_SECONDS)}.`;
}

function describeUnknownDowntime(guest: GuestDetail): string {
  const { status, type } = guest;
  const name = guestName(guest);
  const how = 'The time for that cannot be estimated.';
  if (status === 'stopped') return `${name} is off, and stays off. Its disks are copied. ${how}`;
  if (type === 'qemu') return `${name} keeps running. First its disks are copied. ${how}`;
  return `${name} will be offline while its disks are copied. ${how}`;
}

/** A guess is not shown finer than it can be. */
function roundUp(seconds: number): number {
  if (seconds < MINUTE) return Math.max(10, Math.ceil(seconds / 10) * 10);
  return roundUpToMinute(seconds);
}
