import { moveChange } from '../../changes/common-changes.ts';
import type { ProbeAnswer } from '../../cluster/cluster.ts';
import type { GuestLocation } from '../../cluster/guest-lookup.ts';
import type { ByHand, ByHandFacts } from '../../commands/by-hand.ts';
import type { ApiCall } from '../../plans/effects.ts';
import type { GuestType, PlannedStep } from '../../plans/plan.ts';
import type { Probe, ProbeOfKind, TimedTrace } from '../../plans/probe.ts';
import { apiPath } from '../../pve/api-path.ts';
import { guestTypeAndVmid } from '../../pve/api-reads.ts';
import { type GuestRef, guestLabel } from '../../pve/guest-label.ts';
import { guestStatusFrom } from '../../pve/guest-status.ts';
import { asMigrationResult } from '../../pve/migration-result.ts';
import { GUEST_TOOL } from '../../pve/type-words.ts';
import { readUpid, taskSucceeded, taskWasKilled } from '../../pve/upid.ts';
import { onItsNode, vmidWord, wordOr } from '../by-hand.ts';
import { stillRunning, withTaskEnd } from '../evidence.ts';
import { findFailedTasks } from '../failed-tasks.ts';
import {
  fetchGuestStatus,
  findOurTask,
  guestTaskType,
  type OurTask,
  probeAnswer,
  readWhereGuestIs,
  unlessUnreachable,
} from '../lookups.ts';
import type { Operation, ProbedCluster } from '../operation.ts';
import { guestPrivileges } from '../privileges.ts';
import { afterHaGaveUp, whyNotOff } from './power.ts';

declare module '../../plans/probe.ts' {
  interface Probes {
    /** The guest is on `target`, and runs there if it ran before. `node` is the source. */
    'guest-moved': GuestLocation & { readonly target: string; readonly running: boolean };
  }
}

export interface MigrateStepOptions {
  readonly target: string;
  /** The guest runs now and is to run on the target. A container is shut down on the way, and a VM keeps running. */
  readonly running: boolean;
  /** HA moves the guest: the call only files a request, and HA's manager begins within seconds. */
  readonly managed: boolean;
  /** A VM takes its open connections through the firewall along. Both nodes must be able to do that. */
  readonly connections: boolean;
  /** How long the whole migration may take. */
  readonly seconds: number;
}

/**
 * Moves a guest to another node. Its configuration exists on only one node, so a second call finds none on the source
 * and is refused (Proxmox VE 9.2). There is no undo: moving back would be a second interruption, which a person asks for.
 */
export function migrateStep(guest: GuestRef, migration: MigrateStepOptions): PlannedStep<ApiCall> {
  const { node, type, vmid } = guest;
  const { target, running, managed, seconds } = migration;
  const probe: Probe = { kind: 'guest-moved', node, type, vmid, target, running };
  const step: PlannedStep<ApiCall> = {
    name: 'migrate',
    says: `Moving ${guestLabel(guest)} to ${target}`,
    call: {
      method: 'POST',
      path: apiPath('nodes', node, type, vmid, 'migrate'),
      params: migrationParams(guest, migration),
    },
    probe,
    repeat: 'refused',
    settle: { probe, seconds },
  };
  if (!managed) return step;
  return { ...step, otherwise: 'see why in Proxmox: Datacenter → HA, and journalctl -u pve-ha-crm on its master' };
}

function migrationParams({ type }: GuestRef, { target, running, connections }: MigrateStepOptions): ApiCall['params'] {
  if (!running) return { target };
  if (type === 'lxc') return { target, restart: 1 };
  const live = { target, online: 1, 'with-local-disks': 1 };
  return connections ? { ...live, 'with-conntrack-state': 1 } : live;
}

const migrateByHand =
  (type: GuestType) =>
  ({ target }: { readonly target?: string }, facts: ByHandFacts): ByHand => {
    const vmid = vmidWord(facts);
    const flags = type === 'lxc' ? '--restart' : '--online --with-local-disks';
    const line = `${GUEST_TOOL[type]} migrate ${vmid} ${wordOr('NODE', target)} ${flags}`;
    return onItsNode(`move ${vmid}`, facts, line, 'After a failover, a move to the old node deletes the lost changes.');
  };

export const MIGRATE_GUEST = {
  steps: { migrateStep },
  undo: { none: 'moving back would be a second interruption' },
  privileges: [guestPrivileges('VM.Migrate')],
  byHand: migrateByHand,
  changes: ({ vmid, target, running }) => [moveChange({ vmid, target, running })],
  // A guest that was stopped meanwhile is no objection: it moves, and stays off.
  guard: ({ running }, guest) => (running ? undefined : whyNotOff(guest)),
  proof: 'state',
  probesFailedTask: true,
  probe: probeGuestMoved,
} satisfies Operation<'guest-moved'>;

type MoveProbe = ProbeOfKind<'guest-moved'>;

/**
 * A guest is where its configuration is, and never in two places. With HA the task only files the request: what counts
 * is the guest itself, which HA starts on the target after it has moved (PVE 9.2).
 */
async function probeGuestMoved(cluster: ProbedCluster, wanted: MoveProbe, trace: TimedTrace): Promise<ProbeAnswer> {
  const taskType = guestTaskType(wanted.type, 'migrate');
  const task = await unlessUnreachable(findOurTask(cluster, wanted, [taskType, 'hamigrate'], trace));
  if (task?.running) return stillRunning(task);
  const found = await readWhereGuestIs(cluster, wanted, fetchGuestStatus);
  if (found?.spot.type !== wanted.type)
    return probeAnswer(
      'unknown',
      `${guestTypeAndVmid(wanted.type, wanted.vmid)} was not found on any node`,
      task?.upid,
    );
  const judged = judgeMove(wanted, found, task);
  if (task && taskSucceeded(task.exit) && hasArrivedStopped(wanted, found))
    return explainStoppedArrival(cluster, judged, found, task);
  const hasFailed = task !== undefined && !taskSucceeded(task.exit) && judged.state !== 'already';
  const advice = hasFailed ? await adviseOnMissingScript(cluster, wanted, found, task) : undefined;
  if (advice) return { ...judged, aftermath: advice };
  const hasStalled = (judged.state === 'absent' || judged.state === 'partial') && !judged.underWay;
  if (!hasStalled || !found.seen.ha?.managed) return judged;
  return { ...judged, ...(await whyHaGaveUp(cluster, wanted, found, trace)) };
}

/** The token may not list snippets, so only the failed start on the target shows that one is missing there. */
async function adviseOnMissingScript(
  cluster: ProbedCluster,
  { node, target }: MoveProbe,
  { spot }: FoundGuest,
  task: OurTask,
) {
  const { cause = [], exit } = await cluster.taskEnd(task.upid, task.exit);
  const [, volid] = /script '([\w.-]+:snippets\/[\w.+-]+)' does not exist/.exec([exit, ...cause].join('\n')) ?? [];
  const then = spot.node === target ? 'start the guest' : 'ask again';
  return (
    volid &&
    `Next: copy that file from ${node} to the same folder on ${target}, then ${then}. Its path: pvesm path ${volid}`
  );
}

interface FoundGuest {
  readonly spot: GuestLocation;
  readonly seen: NonNullable<Awaited<ReturnType<typeof fetchGuestStatus>>>;
}

/** Neither Proxmox nor HA is going to start it, so there is nothing to wait for. */
function hasArrivedStopped({ running, target }: MoveProbe, { seen, spot }: FoundGuest): boolean {
  const staysOff = !seen.ha?.managed || seen.ha.state === 'stopped' || seen.ha.state === 'disabled';
  return running && spot.node === target && seen.status === 'stopped' && seen.lock !== 'migrate' && staysOff;
}

/** Proxmox moves a guest as it finds it. Only the log tells whether it still ran then. */
async function explainStoppedArrival(
  cluster: ProbedCluster,
  judged: ProbeAnswer,
  { spot }: FoundGuest,
  task: OurTask,
): Promise<ProbeAnswer> {
  const guest = guestTypeAndVmid(spot.type, spot.vmid);
  const { away } = asMigrationResult((await cluster.taskEnd(task.upid, task.exit)).result);
  if (away !== undefined) return { ...judged, gaveUp: `${guest} has moved to ${spot.node}, and stopped there` };
  return {
    ...probeAnswer('done', judged.evidence, task.upid),
    result: { stopped: true },
    warning: `${guest} was stopped meanwhile. It has moved to ${spot.node}, and stays off.`,
  };
}

/**
 * HA moves a guest with a task of its own, after ours that filed the request. When that fails it leaves the guest where
 * it is, and does not try again. When the start on the target fails, it tries other nodes (PVE 9.2, source).
 */
async function whyHaGaveUp(
  cluster: ProbedCluster,
  wanted: MoveProbe,
  { spot, seen }: FoundGuest,
  trace: TimedTrace,
): Promise<Pick<ProbeAnswer, 'gaveUp' | 'taskError'> | undefined> {
  if (readUpid(trace.upid)?.type !== 'hamigrate') return undefined;
  const move = await findFailedTasks(cluster, wanted, ['migrate'], trace);
  const start = move ? undefined : await findFailedTasks(cluster, { ...wanted, node: wanted.target }, ['start'], trace);
  const lines = move ? [move.why] : [];
  const guest = guestTypeAndVmid(spot.type, spot.vmid);
  if (start) lines.push(`${guest} did not start on ${wanted.target}, and is now on ${spot.node}`, start.why);
  if (seen.ha?.state === 'error') lines.push(`HA gave up on ${guest}.`, afterHaGaveUp(spot));
  return lines.length > 0 ? { gaveUp: lines.join('\n'), taskError: move?.why } : undefined;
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
