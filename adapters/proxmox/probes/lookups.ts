import type { ProbeAnswer, Trace } from '../../../src/core/cluster.ts';
import { Failed } from '../../../src/core/failure.ts';
import type { GuestType } from '../../../src/core/plan.ts';
import type { Config } from '../../../src/core/pve/guest-config.ts';
import { readUpid } from '../../../src/core/pve/upid.ts';
import { MINUTE, toMs } from '../../../src/core/time-units.ts';
import type { Asker } from '../client.ts';
import { reads } from '../endpoints.ts';
import { fetchAnswer } from '../fetch-answer.ts';
import { isGuestResource } from '../guests.ts';
import { GuestConfigAnswer, GuestStatus, NextVmid, NodeTime, Pending, Resources } from '../schema.ts';
import { settingsFrom } from '../settings.ts';
import { ourTasks, taskState } from '../tasks.ts';

/** These lookups serve all probes. */

/** A task may seem this much older than its step: by rounding to seconds, or because the node's clock is unknown. */
const KNOWN_CLOCK_SLACK_MS = 5_000;
const UNKNOWN_CLOCK_SLACK_MS = toMs(2 * MINUTE);

/** `now` is our time when the probe began. */
export interface Timed extends Trace {
  readonly now: number;
}

export type Since = Pick<Timed, 'intentAt' | 'now'>;

/** A probe asks about the guest at this place. */
export interface Spot {
  readonly node: string;
  readonly type: GuestType;
  readonly vmid: number;
}

/** The task of a step is the one that Proxmox named, else the newest with our token since the step began. */
export interface OurTask {
  readonly upid: string;
  readonly running: boolean;
  readonly exit: string;
}

export const answer = (state: ProbeAnswer['state'], evidence: string, upid?: string): ProbeAnswer =>
  upid === undefined ? { state, evidence } : { state, evidence, upid };

/** The result is undefined when Proxmox says that there is no such thing. Other failures are thrown on. */
export async function unlessMissing<T>(question: Promise<T>): Promise<T | undefined> {
  try {
    return await question;
  } catch (error) {
    if (error instanceof Failed && error.failure.kind === 'not-found') return undefined;
    throw error;
  }
}

/** Proxmox names most tasks by the type of their guest: `vzrestore` for a container, and `qmrestore` for a VM. */
export function guestTaskType(type: GuestType, action: string): string {
  if (type === 'lxc') return `vz${action}`;
  if (action === 'migrate') return 'qmigrate';
  return `qm${action}`;
}

/** The storage of `local-zfs:vm-200-disk-0` is `local-zfs`. */
export const storageOfVolume = (volid: string): string => volid.replace(/:.*/s, '');

export const configOf = (client: Asker, { node, type, vmid }: Spot): Promise<Config | undefined> =>
  unlessMissing(fetchAnswer(client, reads.guestConfig(node, type, vmid), GuestConfigAnswer));

export const statusAt = (client: Asker, { node, type, vmid }: Spot) =>
  unlessMissing(fetchAnswer(client, reads.guestStatus(node, type, vmid), GuestStatus));

export async function settingsAt(client: Asker, { node, type, vmid }: Spot) {
  const rows = await unlessMissing(fetchAnswer(client, reads.guestSettings(node, type, vmid), Pending));
  return rows && settingsFrom(rows);
}

/** This finds where a guest is now, as far as our token may see. */
export async function whereIs(client: Asker, vmid: number): Promise<Spot | undefined> {
  const rows = await fetchAnswer(client, reads.resources(), Resources);
  const row = rows.filter(isGuestResource).find((guest) => guest.vmid === vmid);
  return row && { node: row.node, type: row.type, vmid };
}

/** A vmid is taken when any guest has it, also one that our token may not see. */
export async function vmidTaken(client: Asker, vmid: number): Promise<boolean> {
  try {
    await fetchAnswer(client, reads.vmidFree(vmid), NextVmid);
    return false;
  } catch (error) {
    if (error instanceof Failed && error.failure.kind === 'conflict') return true;
    throw error;
  }
}

/**
 * This converts the start of the step to the node's clock, by which its tasks are stamped. The result is in
 * milliseconds.
 */
export async function sinceOn(client: Asker, node: string, trace: Since): Promise<number> {
  try {
    const { time } = await fetchAnswer(client, reads.nodeTime(node), NodeTime);
    return trace.intentAt + (toMs(time) - trace.now) - KNOWN_CLOCK_SLACK_MS;
  } catch (error) {
    if (!(error instanceof Failed) || error.failure.kind === 'unavailable') throw error;
    // Reading the clock needs Sys.Audit on the node.
    return trace.intentAt - UNKNOWN_CLOCK_SLACK_MS;
  }
}

/** Every run's tasks carry our token; the marker alone tells two bots with one token apart. */
export async function ourTask(
  client: Asker,
  spot: Spot,
  types: readonly string[],
  trace: Timed,
): Promise<OurTask | undefined> {
  let { upid } = trace;
  if (upid === undefined) {
    const sinceMs = await sinceOn(client, spot.node, trace);
    [upid] = await ourTasks(client, spot.node, spot.vmid, types, sinceMs);
  }
  if (upid === undefined) return undefined;
  const state = await unlessMissing(taskState(client, upid, readUpid(upid)?.node ?? spot.node));
  return state && { upid, ...state };
}

const isUnreachable = (error: unknown) => error instanceof Failed && error.failure.kind === 'unavailable';

/** The result is undefined when nobody can be asked now. */
export async function unlessSilent<T>(question: Promise<T>): Promise<T | undefined> {
  try {
    return await question;
  } catch (error) {
    if (isUnreachable(error)) return undefined;
    throw error;
  }
}

/**
 * This reads at the guest's node. When the guest is not there or the node is unreachable, it reads where HA has moved
 * it.
 */
export async function wherever<T>(
  client: Asker,
  spot: Spot,
  readAt: (client: Asker, spot: Spot) => Promise<T | undefined>,
): Promise<{ readonly spot: Spot; readonly seen: T } | undefined> {
  let unreachableError: unknown;
  try {
    const here = await readAt(client, spot);
    if (here !== undefined) return { spot, seen: here };
  } catch (error) {
    if (!isUnreachable(error)) throw error;
    unreachableError = error;
  }
  const moved = await whereIs(client, spot.vmid);
  if (moved && (moved.node !== spot.node || moved.type !== spot.type)) {
    const there = await readAt(client, moved);
    if (there === undefined) return undefined;
    return { spot: moved, seen: there };
  }
  if (unreachableError !== undefined) throw unreachableError;
  return undefined;
}
