import type { ProbeAnswer } from '../../../src/core/cluster.ts';
import { migrationResult } from '../../../src/core/pve/migration.ts';
import { readUpid, succeeded, wasKilled } from '../../../src/core/pve/upid.ts';
import { toMs } from '../../../src/core/time-units.ts';
import type { Asker } from '../client.ts';
import { guestWord } from '../endpoints.ts';
import { statusOf } from '../guests.ts';
import { endOf, taskState, tasksOf } from '../tasks.ts';
import { type ProbeOfKind, stillRunning, withTaskEnd } from './evidence.ts';
import {
  answer,
  guestTaskType,
  type OurTask,
  ourTask,
  type Spot,
  statusAt,
  type Timed,
  unlessSilent,
  wherever,
} from './lookups.ts';

type MoveProbe = ProbeOfKind<'guest-moved'>;
interface FoundGuest {
  readonly spot: Spot;
  readonly seen: NonNullable<Awaited<ReturnType<typeof statusAt>>>;
}

/**
 * A guest is where its configuration is, and never in two places. With HA the task only files the request: what counts
 * is the guest itself, which HA starts on the target after it has moved (PVE 9.2).
 */
export async function guestMoved(client: Asker, wanted: MoveProbe, trace: Timed): Promise<ProbeAnswer> {
  const taskType = guestTaskType(wanted.type, 'migrate');
  const task = await unlessSilent(ourTask(client, wanted, [taskType, 'hamigrate'], trace));
  if (task?.running) return stillRunning(task);
  const found = await wherever(client, wanted, statusAt);
  if (found?.spot.type !== wanted.type)
    return answer('unknown', `${guestWord(wanted.type, wanted.vmid)} is not to be found on any node`, task?.upid);
  const judged = judgeMove(wanted, found, task);
  if (task && succeeded(task.exit) && hasArrivedStopped(wanted, found))
    return explainStoppedArrival(client, judged, found, task);
  if (judged.state !== 'absent' || judged.underWay || !found.seen.ha?.managed) return judged;
  const gaveUp = await unlessSilent(whyHaGaveUp(client, wanted, taskType, trace));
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
  client: Asker,
  judged: ProbeAnswer,
  { spot }: FoundGuest,
  task: OurTask,
): Promise<ProbeAnswer> {
  const guest = guestWord(spot.type, spot.vmid);
  const { away } = migrationResult((await endOf(client, task.upid, task.exit)).result);
  if (away !== undefined) return { ...judged, gaveUp: `${guest} has moved to ${spot.node}, and stopped there` };
  return {
    ...answer('done', judged.evidence, task.upid),
    result: { stopped: true },
    warning: `${guest} was stopped meanwhile. It has moved to ${spot.node}, and stays off.`,
  };
}

/**
 * HA moves a guest with a task of its own, after ours that filed the request. When that fails it leaves the guest where
 * it is, and does not try again (PVE 9.2, source).
 */
async function whyHaGaveUp(
  client: Asker,
  { node, vmid }: MoveProbe,
  type: string,
  trace: Timed,
): Promise<string | undefined> {
  const request = readUpid(trace.upid);
  if (request?.type !== 'hamigrate') return undefined;
  return failedMove(client, { node, vmid }, type, toMs(request.start));
}

/**
 * This says why the last move of a guest failed, whoever began it. The result is undefined when the move worked, goes
 * on, or there was none. With `orBefore`, the move before counts while HA tries again.
 */
export async function failedMove(
  client: Asker,
  { node, vmid }: Pick<Spot, 'node' | 'vmid'>,
  type: string,
  sinceMs: number,
  { orBefore = false }: { readonly orBefore?: boolean } = {},
): Promise<string | undefined> {
  const upids = await tasksOf(client, node, vmid, [type], sinceMs);
  for (const upid of upids.slice(0, orBefore ? 2 : 1)) {
    const { exit, running } = await taskState(client, upid, node);
    if (running) continue;
    if (succeeded(exit)) return undefined;
    const { cause = [] } = await endOf(client, upid, exit);
    return [exit, ...cause].join('\n');
  }
  return undefined;
}

function judgeMove({ target, running }: MoveProbe, { spot, seen }: FoundGuest, task: OurTask | undefined): ProbeAnswer {
  const state = statusOf(seen.status, seen.qmpstatus);
  const ha = seen.ha?.managed ? (seen.ha.state ?? 'unknown') : undefined;
  const isLocked = seen.lock === 'migrate';
  const hasFailed = task !== undefined && !succeeded(task.exit);
  let evidence = `${guestWord(spot.type, spot.vmid)} is ${state} on ${spot.node}`;
  if (isLocked) evidence += ', locked (migrate)';
  if (ha) evidence += `, HA state ${ha}`;
  if (state === 'unknown') return { ...answer('unknown', evidence, task?.upid), silent: true };
  const isDown = running && state === 'stopped';
  const isOnTarget = spot.node === target;
  if (isOnTarget && !isDown && !isLocked) return answer(task && !hasFailed ? 'done' : 'already', evidence, task?.upid);
  // HA is at it until it says otherwise, and starts what it has moved.
  if (ha !== undefined && ha !== 'error' && (isOnTarget || isDown || /^(migrate|relocate)$/.test(ha)))
    return { ...answer('absent', evidence, task?.upid), underWay: true };
  // Proxmox kills a task that takes more than 5 s to stop, and then nobody removes what it has copied (PVE 9.2).
  if (task && wasKilled(task.exit) && !isOnTarget)
    return {
      ...answer('partial', `${evidence}. Half a copy of its disks may be left on ${target}`, task.upid),
      next: `before it moves again, look for that copy: {root}storage space node:${target}`,
    };
  // A restart has failed on either side, or a node went down with its work half done.
  if (isOnTarget || isDown || isLocked) return answer('partial', evidence, task?.upid);
  if (hasFailed) return answer('absent', withTaskEnd(evidence, task), task.upid);
  return answer('absent', evidence, task?.upid);
}
