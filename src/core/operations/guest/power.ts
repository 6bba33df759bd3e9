import { INTERRUPTED } from '../../backups/unpack-failures.ts';
import { MINUTE } from '../../basics/time-units.ts';
import { startChange, stopChange } from '../../changes/common-changes.ts';
import type { CurrentGuest, GuestLocation } from '../../cluster/guest-lookup.ts';
import type { ByHand, ByHandFacts } from '../../commands/by-hand.ts';
import type { ApiCall, GuestType, PlannedStep, Probe, UndoCall } from '../../plans/plan.ts';
import type { PowerResult } from '../../plans/power-results.ts';
import type { ProbeAnswer, TimedTrace } from '../../plans/probe.ts';
import { apiPath } from '../../pve/api-path.ts';
import { type GuestRef, guestLabel } from '../../pve/guest-label.ts';
import { guestStatusFrom } from '../../pve/guest-status.ts';
import { GUEST_TOOL } from '../../pve/type-words.ts';
import { readUpid, taskSucceeded, taskWasKilled } from '../../pve/upid.ts';
import type { LostCluster } from '../../recovery/lost-cluster.ts';
import { onItsNode, vmidWord } from '../by-hand.ts';
import { answerWithoutGuest, describeSpot, describeTaskEnd, stillRunning, withTaskEnd } from '../evidence.ts';
import { findFailedTasks } from '../failed-tasks.ts';
import { fetchGuestStatus, findOurTask, probeAnswer, readWhereGuestIs, unlessUnreachable } from '../lookups.ts';
import { failAsUnlisted, type Operation, type ProbedCluster } from '../operation.ts';
import { guestPrivileges } from '../privileges.ts';

/** Which repeats are safe was measured on PVE 8.4: see “When an answer is lost” in docs/internals/proxmox-behaviour.md. */

declare module '../../plans/probe.ts' {
  interface Probes {
    /**
     * With `isOffline`, a VM counts as started only if its task has ended well. With `lostIn` it is the standby of a guest
     * in that cluster, and is started only while that stays silent.
     */
    'guest-running': GuestLocation & {
      readonly want: boolean;
      readonly isOffline?: true;
      readonly lostIn?: LostCluster;
    };
    /** A reboot leaves no state to check. The only proof is a task of the bot's token that started after the step did. */
    'guest-task': GuestLocation & { readonly task: string };
  }
}

/** Starts a guest and waits until it runs. With HA the call only files a request, so the wait is what counts. */
export function startStep(
  guest: GuestRef,
  options: { readonly undo?: boolean; readonly seconds?: number } = {},
): PlannedStep<ApiCall> {
  const step: PlannedStep<ApiCall> = {
    name: 'start',
    says: `Starting ${guestLabel(guest)}`,
    call: powerCall(guest, 'start'),
    probe: runningProbe(guest),
    repeat: 'refused',
    settle: { probe: runningProbe(guest), seconds: options.seconds ?? 90 },
  };
  return options.undo ? { ...step, undo: [stopAgain(guest, true)] } : step;
}

/**
 * Makes the start of a VM without network fail with its task. Proxmox takes the links down late in that task, so a VM that
 * runs all the same may be connected (recorded on Proxmox VE 9.2). The undo stops it.
 */
export function keptOffline(guest: GuestRef, start: PlannedStep): PlannedStep {
  const { node, type, vmid } = guest;
  // A container's link is never put on its bridge.
  if (type === 'lxc') return start;
  return {
    ...start,
    probe: { kind: 'guest-running', node, type, vmid, want: true, isOffline: true },
    undo: start.undo ?? [stopAgain(guest, false)],
  };
}

function stopAgain(guest: GuestRef, needsMarker: boolean): UndoCall {
  const says = `Stopping ${guestLabel(guest)}`;
  return { says, call: powerCall(guest, 'stop'), probe: stoppedProbe(guest), needsMarker };
}

function powerCall({ node, type, vmid }: GuestRef, verb: string, params: ApiCall['params'] = {}): ApiCall {
  return { method: 'POST', path: apiPath('nodes', node, type, vmid, 'status', verb), params };
}

function runningProbe({ node, type, vmid }: GuestRef): Probe {
  return { kind: 'guest-running', node, type, vmid, want: true };
}

function stoppedProbe({ node, type, vmid }: GuestRef): Probe {
  return { kind: 'guest-running', node, type, vmid, want: false };
}

/** Forces a guest off. Repeating is not safe: somebody may have started it again in between. */
export function stopStep(guest: GuestRef): PlannedStep<ApiCall> {
  return {
    name: 'stop',
    says: `Forcing ${guestLabel(guest)} off`,
    call: powerCall(guest, 'stop'),
    probe: stoppedProbe(guest),
    repeat: 'never',
    settle: { probe: stoppedProbe(guest), seconds: MINUTE },
  };
}

/** Asks the guest to shut down, and waits. If it takes longer than `seconds`, it is not forced off. */
export function shutdownStep(guest: GuestRef, seconds: number): PlannedStep<ApiCall> {
  return {
    name: 'shutdown',
    says: `Shutting ${guestLabel(guest)} down`,
    call: powerCall(guest, 'shutdown', { timeout: seconds, forceStop: 0 }),
    probe: stoppedProbe(guest),
    repeat: 'never',
    // With HA both of its managers take up to 10 s to hear of it, and forcing a VM off takes 10 s more (PVE 9, source).
    settle: { probe: stoppedProbe(guest), seconds: seconds + MINUTE },
  };
}

const POWER_ORDERS = { start: 'start', shutdown: 'shut down', reboot: 'reboot', stop: 'force stop' } as const;

const powerByHand =
  (type: GuestType, verb: keyof typeof POWER_ORDERS) =>
  (options: object, facts: ByHandFacts): ByHand => {
    const vmid = vmidWord(facts);
    if ('force' in options && options.force) {
      const caution = `Unsaved data is lost. When ${vmid} is off, start it again.`;
      return onItsNode(`${POWER_ORDERS.stop} ${vmid}`, facts, `${GUEST_TOOL[type]} stop ${vmid}`, caution);
    }
    const caution = verb === 'stop' ? 'Unsaved data is lost.' : undefined;
    return onItsNode(`${POWER_ORDERS[verb]} ${vmid}`, facts, `${GUEST_TOOL[type]} ${verb} ${vmid}`, caution);
  };

// biome-ignore format: this is a table
const POWER_TASKS = {
  lxc:  { on: ['vzstart', 'vzreboot', 'hastart'], off: ['vzstop', 'vzshutdown', 'hastop'] },
  qemu: { on: ['qmstart', 'qmreboot', 'qmreset', 'hastart'], off: ['qmstop', 'qmshutdown', 'hastop'] },
} as const;

const MAY_BE_CONNECTED =
  'The VM ran all the same, perhaps on the network: Proxmox disconnects it only late in that task.';

export const POWER_GUEST = {
  steps: { startStep, stopStep, shutdownStep },
  undo: ['guest-running'],
  privileges: [guestPrivileges('VM.PowerMgmt')],
  byHand: powerByHand,
  changes({ want, vmid, node }, { call }) {
    if (want) return [startChange({ vmid, node })];
    if (call?.path.endsWith('/shutdown')) return [stopChange({ vmid, how: 'shutdown' })];
    return [stopChange({ vmid, how: 'force' })];
  },
  guard: null,
  proof: 'state',
  probesFailedTask: true,
  /**
   * With HA the call only files the request and its task is OK at once; what counts is the guest itself, which may come
   * up on another node.
   */
  async probe(cluster, wanted, trace) {
    const types = POWER_TASKS[wanted.type][wanted.want ? 'on' : 'off'];
    // Its node may be dead and the guest, thanks to HA, elsewhere: then the guest alone tells.
    const task = await unlessUnreachable(findOurTask(cluster, wanted, types, trace));
    if (task?.running) return stillRunning(task);
    const found = await readWhereGuestIs(cluster, wanted, fetchGuestStatus);
    if (found?.spot.type !== wanted.type)
      return answerWithoutGuest(cluster, wanted, wanted.want ? 'absent' : 'already');
    const { spot, seen: status } = found;
    const state = guestStatusFrom(status.status, status.qmpstatus);
    const hasSucceeded = task !== undefined && taskSucceeded(task.exit);
    let evidence = `${describeSpot(spot)} is ${state}`;
    if (status.ha?.managed) evidence += `, HA state ${status.ha.state ?? 'unknown'}`;
    if (!hasSucceeded) evidence = withTaskEnd(evidence, task);
    if (state === 'unknown') return probeAnswer('unknown', evidence, task?.upid);
    const isOn = state !== 'stopped';
    if (isOn !== wanted.want) {
      const absent = probeAnswer('absent', evidence, task?.upid);
      if (task && !hasSucceeded) return isOn ? withTimeoutExplained(absent, task.exit, status.ha?.managed) : absent;
      const haState = status.ha?.managed ? (status.ha.state ?? 'unknown') : undefined;
      return followOrder(cluster, { ...spot, want: wanted.want, haState }, absent, trace);
    }
    if (wanted.isOffline && !hasSucceeded)
      return { ...probeAnswer('partial', evidence, task?.upid), aftermath: MAY_BE_CONNECTED, result: INTERRUPTED };
    return probeAnswer(hasSucceeded ? 'done' : 'already', evidence, task?.upid);
  },
} satisfies Operation<'guest-running'>;

/** Such a task holds its guest until that is off or the time is up. */
export const isShutdownTask = (type = ''): boolean => /^(qm|vz)(shutdown|reboot)$/.test(type);

/** The first is a VM's (recorded on PVE 9.2), and the second a container's (pve-container, source). */
const SHUTDOWN_TIMED_OUT = /VM quit\/powerdown failed|container did not stop/;

/** Proxmox only stops waiting. The guest still has the order, and the start of a reboot is forgotten. */
function withTimeoutExplained(answer: ProbeAnswer, exit: string, isManaged: unknown): ProbeAnswer {
  if (!SHUTDOWN_TIMED_OUT.test(exit)) return answer;
  const then = isManaged ? 'HA may then start it again' : 'will then stay off';
  const aftermath = `The guest did not shut down in time, and still runs. It may yet switch off, and ${then}.`;
  return { ...answer, aftermath, result: { runsOn: true } satisfies PowerResult };
}

/** HA carries out an order in a later task, and so does Proxmox with the start of a VM that reboots (PVE 9.2, source). */
async function followOrder(
  cluster: ProbedCluster,
  { want, haState, ...spot }: GuestLocation & { readonly want: boolean; readonly haState: string | undefined },
  absent: ProbeAnswer,
  trace: TimedTrace,
): Promise<ProbeAnswer> {
  const isReboot = readUpid(trace.upid)?.type.endsWith('reboot') === true;
  if (haState === undefined && !isReboot) return absent;
  const failed = await findFailedTasks(cluster, spot, want ? ['start'] : ['shutdown', 'stop'], trace);
  const evidence = failed ? `${absent.evidence}\n${failed.why}` : absent.evidence;
  // HA keeps the order and goes on trying until it gives up on the guest (pve-ha-manager 5.2, source).
  if (haState !== undefined && haState !== 'error') return { ...absent, evidence, underWay: true };
  if (isReboot) return failed ? { ...absent, gaveUp: evidence } : absent;
  return { ...absent, gaveUp: `${evidence}\n${afterHaGaveUp(spot)}` };
}

/** HA leaves `error` only when the guest was disabled once. */
export const afterHaGaveUp = ({ vmid }: Pick<GuestLocation, 'vmid'>): string =>
  `Next: fix the cause. HA takes no orders for ${vmid} until it was disabled once, which stops it: {root}ha set vmid:${vmid} state:disabled`;

export function rebootStep(guest: GuestRef, seconds: number): PlannedStep<ApiCall> {
  const { node, type, vmid } = guest;
  const task = type === 'lxc' ? 'vzreboot' : 'qmreboot';
  return {
    name: 'reboot',
    says: `Rebooting ${guestLabel(guest)}`,
    call: powerCall(guest, 'reboot', { timeout: seconds }),
    probe: { kind: 'guest-task', node, type, vmid, task },
    repeat: 'never',
    settle: { probe: runningProbe(guest), seconds: seconds + MINUTE },
  };
}

export const REBOOT_GUEST = {
  steps: { rebootStep },
  undo: { none: 'it leaves the guest as it was' },
  privileges: POWER_GUEST.privileges,
  byHand: powerByHand,
  changes({ task, vmid }) {
    if (!task.endsWith('reboot')) return failAsUnlisted(`a task ${task}`);
    return [stopChange({ vmid, how: 'reboot' })];
  },
  guard: null,
  proof: 'trace',
  probesFailedTask: true,
  /** A reboot leaves no state behind: only the task tells. */
  async probe(cluster, wanted, trace) {
    const task = await findOurTask(cluster, wanted, [wanted.task], trace);
    if (!task) return probeAnswer('absent', `no ${wanted.task} task of ours for ${describeSpot(wanted)}`);
    if (task.running) return stillRunning(task);
    if (taskSucceeded(task.exit)) return probeAnswer('done', describeTaskEnd(task), task.upid);
    // Proxmox stops it first: where it then does not start, it is down (PVE 9.2, source).
    const found = await unlessUnreachable(readWhereGuestIs(cluster, wanted, fetchGuestStatus));
    if (found && guestStatusFrom(found.seen.status, found.seen.qmpstatus) === 'stopped')
      return probeAnswer(
        'partial',
        `${describeSpot(found.spot)} is stopped and was not started again; ${describeTaskEnd(task)}`,
        task.upid,
      );
    const answer = probeAnswer(taskWasKilled(task.exit) ? 'unknown' : 'absent', describeTaskEnd(task), task.upid);
    return found ? withTimeoutExplained(answer, task.exit, found.seen.ha?.managed) : answer;
  },
} satisfies Operation<'guest-task'>;

/** This guards a call that would interrupt a guest which was approved as stopped. */
export const whyNotOff = ({ status }: CurrentGuest): string | undefined =>
  status === 'stopped' ? undefined : 'was started meanwhile, and nobody approved interrupting it';
