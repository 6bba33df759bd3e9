import type { ProbeAnswer } from '../../../src/core/cluster.ts';
import { asMigrationResult } from '../../../src/core/pve/migration-result.ts';
import { readUpid, taskBeganBefore, taskSucceeded, taskWasKilled } from '../../../src/core/pve/upid.ts';
import { toMs } from '../../../src/core/time-units.ts';
import type { ReadOnlyClient } from '../client.ts';
import { guestTypeAndVmid } from '../endpoints.ts';
import { guestStatusFrom } from '../guests.ts';
import { fetchTaskState, listGuestTasks, readTaskEnd } from '../tasks.ts';
import { type ProbeOfKind, stillRunning, withTaskEnd } from './evidence.ts';
import {
  fetchGuestStatus,
  findOurTask,
  guestTaskType,
  type OurTask,
  type ProbedGuest,
  probeAnswer,
  readWhereGuestIs,
  type TimedTrace,
  unlessUnreachable,
} from './lookups.ts';

type MoveProbe = ProbeOfKind<'guest-moved'>;
interface FoundGuest {
  readonly spot: ProbedGuest;
  readonly seen: NonNullable<Awaited<ReturnType<typeof fetchGuestStatus>>>;
}

/**
 * A guest is where its configuration is, and never in two places. With HA the task only files the request: what counts
 * is the guest itself, which HA starts on the target after it has moved (PVE 9.2).
 */
export async function probeGuestMoved(
  client: ReadOnlyClient,
  wanted: MoveProbe,
  trace: TimedTrace,
): Promise<ProbeAnswer> {
  const taskType = guestTaskType(wanted.type, 'migrate');
  const task = await unlessUnreachable(findOurTask(client, wanted, [taskType, 'hamigrate'], trace));
  if (task?.running) return stillRunning(task);
  const found = await readWhereGuestIs(client, wanted, fetchGuestStatus);
  if (found?.spot.type !== wanted.type)
    return probeAnswer(
      'unknown',
      `${guestTypeAndVmid(wanted.type, wanted.vmid)} is not to be found on any node`,
      task?.upid,
    );
  const judged = judgeMove(wanted, found, task);
  if (task && taskSucceeded(task.exit) && hasArrivedStopped(wanted, found))
    return explainStoppedArrival(client, judged, found, task);
  if (judged.state !== 'absent' || judged.underWay || !found.seen.ha?.managed) return judged;
  const gaveUp = await unlessUnreachable(whyHaGaveUp(client, wanted, taskType, trace));
  if (gaveUp === undefined) return judged;
  return { ...judged, gaveUp };
}

/** Neither Proxmox nor HA is going to start it, so there is nothing to wait for. */
function hasArrivedStopped({ running, target }: MoveProbe, { seen, spot }: FoundGuest): boolean {
  const staysOff = !seen.ha?.managed || seen.ha.state === 'stopped' || seen.ha.state === 'disabled';
  return running && spot.node === target && seen.status === 'stopped' && seen.lock !== 'migrate' && staysOff;
}

/** Proxmox moves a guest as it finds it. Only the log tells whether it still ran then. */
async function explainStoppedArrival(
  client: ReadOnlyClient,
  judged: ProbeAnswer,
  { spot }: FoundGuest,
  task: OurTask,
): Promise<ProbeAnswer> {
  const guest = guestTypeAndVmid(spot.type, spot.vmid);
  const { away } = asMigrationResult((await readTaskEnd(client, task.upid, task.exit)).result);
  if (away !== undefined) return { ...judged, gaveUp: `${guest} has moved to ${spot.node}, and stopped there` };
  return {
    ...probeAnswer('done', judged.evidence, task.upid),
    result: { stopped: true },
    warning: `${guest} was stopped meanwhile. It has moved to ${spot.node}, and stays off.`,
  };
}

/**
 * HA moves a guest with a task of its own, after ours that filed the request. When that fails it leaves the guest where
 * it is, and does not try again (PVE 9.2, source).
 */
async function whyHaGaveUp(
  client: ReadOnlyClient,
  { node, vmid }: MoveProbe,
  type: string,
  trace: TimedTrace,
): Promise<string | undefined> {
  const request = readUpid(trace.upid);
  if (request?.type !== 'hamigrate') return undefined;
  return whyLastMoveFailed(client, { node, vmid }, type, toMs(request.start), { after: trace.upid });
}

/**
 * This says why the last move of a guest failed, whoever began it. The result is undefined when the move worked, goes
 * on, or there was none. With `orBefore`, the move before counts while HA tries again. Moves that began before the
 * task `after` do not count.
 */
export async function whyLastMoveFailed(
  client: ReadOnlyClient,
  { node, vmid }: Pick<ProbedGuest, 'node' | 'vmid'>,
  type: string,
  sinceMs: number,
  { orBefore = false, after }: { readonly orBefore?: boolean; readonly after?: string | undefined } = {},
): Promise<string | undefined> {
  const listed = await listGuestTasks(client, node, vmid, [type], sinceMs);
  const upids = listed.filter((upid) => after === undefined || !taskBeganBefore(upid, after));
  for (const upid of upids.slice(0, orBefore ? 2 : 1)) {
    const { exit, running } = await fetchTaskState(client, upid, node);
    if (running) continue;
    if (taskSucceeded(exit)) return undefined;
    const { cause = [] } = await readTaskEnd(client, upid, exit);
    return [exit, ...cause].join('\n');
  }
  return undefined;
}

function judgeMove({ target, running }: MoveProbe, { spot, seen }: FoundGuest, task: OurTask | undefined): ProbeAnswer {
  const state = guestStatusFrom(seen.status, seen.qmpstatus);
  const ha = seen.ha?.managed ? (seen.ha.state ?? 'unknown') : undefined;
  const isLocked = seen.lock === 'migrate';
  const hasFailed = task !== undefined && !taskSucceeded(task.exit);
  let evidence = `${guestTypeAndVmid(spot.type, spot.vmid)} is ${state} on ${spot.node}`;
  if (isLocked) evidence += ', locked (migrate)';
  if (ha) evidence += `, HA state ${ha}`;
  if (state === 'unknown') return probeAnswer('unknown', evidence, task?.upid);
  const isDown = running && state === 'stopped';
  const isOnTarget = spot.node === target;
  if (isOnTarget && !isDown && !isLocked)
    return probeAnswer(task && !hasFailed ? 'done' : 'already', evidence, task?.upid);
  // HA is at it until it says otherwise, and starts what it has moved.
  if (ha !== undefined && ha !== 'error' && (isOnTarget || isDown || /^(migrate|relocate)$/.test(ha)))
    return { ...probeAnswer('absent', evidence, task?.upid), underWay: true };
  // Proxmox kills a task that takes more than 5 s to stop, and then nobody removes what it has copied (PVE 9.2).
  if (task && taskWasKilled(task.exit) && !isOnTarget)
    return {
      ...probeAnswer('partial', `${evidence}. Half a copy of its disks may be left on ${target}`, task.upid),
      next: `before it moves again, look for that copy: {root}storage space node:${target}`,
    };
  // A restart has failed on either side, or a node went down with its work half done.
  if (isOnTarget || isDown || isLocked) return probeAnswer('partial', evidence, task?.upid);
  if (hasFailed) return probeAnswer('absent', withTaskEnd(evidence, task), task.upid);
  return probeAnswer('absent', evidence, task?.upid);
}
