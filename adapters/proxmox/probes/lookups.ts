import type { ProbeAnswer, StepTrace } from '../../../src/core/cluster.ts';
import { Failed } from '../../../src/core/failure.ts';
import type { GuestType } from '../../../src/core/plan.ts';
import type { GuestConfig } from '../../../src/core/pve/guest-config.ts';
import { readUpid } from '../../../src/core/pve/upid.ts';
import { MINUTE, toMs } from '../../../src/core/time-units.ts';
import type { ReadOnlyClient } from '../client.ts';
import { apiReads } from '../endpoints.ts';
import { fetchAnswer } from '../fetch-answer.ts';
import { isGuestResource } from '../guests.ts';
import {
  GuestConfigAnswer,
  GuestStatusAnswer,
  NextVmidAnswer,
  NodeTimeAnswer,
  PendingSettingsAnswer,
  ResourcesAnswer,
} from '../schema.ts';
import { guestSettingsFrom } from '../settings.ts';
import { fetchTaskState, listOurTasks } from '../tasks.ts';

/** These lookups serve all probes. */

/** A task may seem this much older than its step: by rounding to seconds, or because the node's clock is unknown. */
const KNOWN_CLOCK_SLACK_MS = 5_000;
const UNKNOWN_CLOCK_SLACK_MS = toMs(2 * MINUTE);

/** `now` is our time when the probe began. */
export interface TimedTrace extends StepTrace {
  readonly now: number;
}

export type StepTimes = Pick<TimedTrace, 'intentAt' | 'now'>;

/** A probe asks about the guest at this place. */
export interface ProbedGuest {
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

export const probeAnswer = (state: ProbeAnswer['state'], evidence: string, upid?: string): ProbeAnswer =>
  upid === undefined ? { state, evidence } : { state, evidence, upid };

/** The result is undefined when Proxmox says that there is no such thing. Other failures are thrown on. */
export async function unlessNotFound<T>(question: Promise<T>): Promise<T | undefined> {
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

export const fetchGuestConfig = (
  client: ReadOnlyClient,
  { node, type, vmid }: ProbedGuest,
): Promise<GuestConfig | undefined> =>
  unlessNotFound(fetchAnswer(client, apiReads.guestConfig(node, type, vmid), GuestConfigAnswer));

export const fetchGuestStatus = (client: ReadOnlyClient, { node, type, vmid }: ProbedGuest) =>
  unlessNotFound(fetchAnswer(client, apiReads.guestStatus(node, type, vmid), GuestStatusAnswer));

export async function fetchGuestSettings(client: ReadOnlyClient, { node, type, vmid }: ProbedGuest) {
  const rows = await unlessNotFound(
    fetchAnswer(client, apiReads.guestSettings(node, type, vmid), PendingSettingsAnswer),
  );
  return rows && guestSettingsFrom(rows);
}

/** This finds where a guest is now, as far as our token may see. */
export async function locateGuest(client: ReadOnlyClient, vmid: number): Promise<ProbedGuest | undefined> {
  const rows = await fetchAnswer(client, apiReads.resources(), ResourcesAnswer);
  const row = rows.filter(isGuestResource).find((guest) => guest.vmid === vmid);
  return row && { node: row.node, type: row.type, vmid };
}

/** A vmid is taken when any guest has it, also one that our token may not see. */
export async function isVmidTaken(client: ReadOnlyClient, vmid: number): Promise<boolean> {
  try {
    await fetchAnswer(client, apiReads.vmidFree(vmid), NextVmidAnswer);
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
export async function stepStartOnNodeMs(client: ReadOnlyClient, node: string, trace: StepTimes): Promise<number> {
  try {
    const { time } = await fetchAnswer(client, apiReads.nodeTime(node), NodeTimeAnswer);
    return trace.intentAt + (toMs(time) - trace.now) - KNOWN_CLOCK_SLACK_MS;
  } catch (error) {
    if (!(error instanceof Failed) || error.failure.kind === 'unavailable') throw error;
    // Reading the clock needs Sys.Audit on the node.
    return trace.intentAt - UNKNOWN_CLOCK_SLACK_MS;
  }
}

/** Every run's tasks carry our token; the marker alone tells two bots with one token apart. */
export async function findOurTask(
  client: ReadOnlyClient,
  spot: ProbedGuest,
  types: readonly string[],
  trace: TimedTrace,
): Promise<OurTask | undefined> {
  let { upid } = trace;
  if (upid === undefined) {
    const sinceMs = await stepStartOnNodeMs(client, spot.node, trace);
    [upid] = await listOurTasks(client, spot.node, spot.vmid, types, sinceMs);
  }
  if (upid === undefined) return undefined;
  const state = await unlessNotFound(fetchTaskState(client, upid, readUpid(upid)?.node ?? spot.node));
  return state && { upid, ...state };
}

const isUnreachable = (error: unknown) => error instanceof Failed && error.failure.kind === 'unavailable';

/** The result is undefined when nobody can be asked now. */
export async function unlessUnreachable<T>(question: Promise<T>): Promise<T | undefined> {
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
export async function readWhereGuestIs<T>(
  client: ReadOnlyClient,
  spot: ProbedGuest,
  readAt: (client: ReadOnlyClient, spot: ProbedGuest) => Promise<T | undefined>,
): Promise<{ readonly spot: ProbedGuest; readonly seen: T } | undefined> {
  let unreachableError: unknown;
  try {
    const here = await readAt(client, spot);
    if (here !== undefined) return { spot, seen: here };
  } catch (error) {
    if (!isUnreachable(error)) throw error;
    unreachableError = error;
  }
  const moved = await locateGuest(client, spot.vmid);
  if (moved && (moved.node !== spot.node || moved.type !== spot.type)) {
    const there = await readAt(client, moved);
    if (there === undefined) return undefined;
    return { spot: moved, seen: there };
  }
  if (unreachableError !== undefined) throw unreachableError;
  return undefined;
}
