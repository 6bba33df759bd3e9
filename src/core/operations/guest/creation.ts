import { toMs } from '../../basics/time-units.ts';
import type { ProbeAnswer } from '../../cluster/cluster.ts';
import type { GuestLocation } from '../../cluster/guest-lookup.ts';
import { RUN_MARKER, type UndoCall } from '../../plans/plan.ts';
import type { TimedTrace } from '../../plans/probe.ts';
import { guestTypeAndVmid } from '../../pve/api-reads.ts';
import type { GuestConfig } from '../../pve/guest-config.ts';
import type { GuestRef } from '../../pve/guest-label.ts';
import { GUEST_TOOL } from '../../pve/type-words.ts';
import { CREATING_TASK_TYPES, readUpid, taskBeganBefore, taskSucceeded, taskWasKilled } from '../../pve/upid.ts';
import { describeSpot, describeTaskEnd, hasMarkOfRun, stillRunning, withTaskEnd } from '../evidence.ts';
import { fetchGuestConfig, findOurTask, guestTaskType, locateGuest, type OurTask, probeAnswer } from '../lookups.ts';
import type { ProbedCluster } from '../operation.ts';
import { setConfigKey } from './config.ts';
import { destroyStep } from './destroy.ts';

/** Creating, cloning and restoring a guest are probed and undone alike. */

/** These calls remove a guest that this run has made. A clone may be protected although its plan never said so. */
export function removeCreatedGuest(guest: GuestLocation): readonly UndoCall[] {
  const label = guestTypeAndVmid(guest.type, guest.vmid);
  const unprotect = { says: `Clearing the protection of ${label}`, ...setConfigKey(guest, 'protection', 0) };
  return [{ ...unprotect, needsMarker: true }, destroyCreatedGuest({ ...guest, name: '' })];
}

export function destroyCreatedGuest(guest: GuestRef): UndoCall {
  const { says, call, probe } = destroyStep(guest, RUN_MARKER);
  return { says, call, probe, needsMarker: true };
}

export async function probeCreation(
  cluster: ProbedCluster,
  spot: GuestLocation,
  taskType: string,
  trace: TimedTrace,
): Promise<ProbeAnswer> {
  // The task is read first: a config read before it could be the one of a moment earlier.
  const task = await findOurTask(cluster, spot, [taskType], trace);
  if (task?.running) return stillRunning(task);
  const config = await fetchGuestConfig(cluster, spot);
  if (!config) return judgeMissingCreation(cluster, spot, task, trace);
  const isUnmarkedLock = config['lock'] === 'create' && !hasMarkOfRun(config['description'], trace);
  if (task && isUnmarkedLock && (await isLockOfAnother(cluster, spot, config, task)))
    return probeAnswer('already', `${describeSpot(spot)} is locked by a later create, not by ours`, task.upid);
  return judgeExistingCreation(spot, config, task, trace);
}

/** A create that fails frees its number, and somebody else may have taken it while the bot was down. */
async function isLockOfAnother(
  cluster: ProbedCluster,
  { node, vmid }: GuestLocation,
  config: GuestConfig,
  { upid }: OurTask,
): Promise<boolean> {
  const ours = readUpid(upid);
  if (!ours) return false;
  // A create writes its mark with the other settings. Settings without it are those of a clone (PVE 9.2, source).
  if (ours.type === 'vzcreate' && config['hostname'] !== undefined) return true;
  const upids = await cluster.guestTasks(node, vmid, CREATING_TASK_TYPES, toMs(ours.start));
  return upids.some((other) => taskBeganBefore(upid, other));
}

function judgeExistingCreation(
  spot: GuestLocation,
  config: GuestConfig,
  task: OurTask | undefined,
  trace: TimedTrace,
): ProbeAnswer {
  const name = describeSpot(spot);
  const isOurs = hasMarkOfRun(config['description'], trace);
  if (config['lock'] === 'create') {
    if (task)
      return {
        ...probeAnswer('partial', `${name} is locked (create) and ${describeTaskEnd(task)}`, task.upid),
        locked: true,
      };
    return probeAnswer('unknown', `${name} is locked (create), and no task of ours is to be found`);
  }
  // A VM whose restore broke off has neither lock nor mark. No task of ours begins where a guest is already.
  if (!isOurs && task?.exit && !taskSucceeded(task.exit) && readUpid(task.upid)?.type === 'qmrestore')
    return probeAnswer('partial', `${name} is incomplete: ${describeTaskEnd(task)}`, task.upid);
  if (!isOurs) return probeAnswer('already', `${name} exists without our mark`, task?.upid);
  if (!task)
    return probeAnswer('unknown', `${name} carries our mark, but no task of ours tells whether it was finished`);
  if (taskSucceeded(task.exit))
    return probeAnswer('done', `${name} carries our mark and ${describeTaskEnd(task)}`, task.upid);
  return probeAnswer('partial', `${name} carries our mark, but ${describeTaskEnd(task)}`, task.upid);
}

async function judgeMissingCreation(
  cluster: ProbedCluster,
  spot: GuestLocation,
  task: OurTask | undefined,
  trace: TimedTrace,
): Promise<ProbeAnswer> {
  const noSuchGuest = `there is no ${describeSpot(spot)}`;
  const elsewhere = await locateGuest(cluster, spot.vmid);
  if (elsewhere && (elsewhere.node !== spot.node || elsewhere.type !== spot.type)) {
    const config = await fetchGuestConfig(cluster, elsewhere);
    const isOurs = hasMarkOfRun(config?.['description'], trace);
    if (isOurs && task && taskSucceeded(task.exit))
      return probeAnswer('done', `${describeSpot(elsewhere)} carries our mark; it was moved there`, task.upid);
    return probeAnswer(isOurs ? 'unknown' : 'already', `${describeSpot(elsewhere)} has this vmid`, task?.upid);
  }
  if (!task) return probeAnswer('absent', `${noSuchGuest} and no task of ours made one`);
  // An ordinary failure cleans up after itself; a killed one, or one that ended OK, does not just vanish.
  if (taskSucceeded(task.exit) || taskWasKilled(task.exit))
    return probeAnswer('unknown', `${noSuchGuest}, yet ${describeTaskEnd(task)}: somebody has removed it`, task.upid);
  return probeAnswer('absent', `${noSuchGuest} and ${describeTaskEnd(task)}`, task.upid);
}

/**
 * No token can clear a lock. A disk that was being written is in no configuration yet, so the last line lists it.
 * `qm rescan` would also enter the disks that an earlier guest with that number has left, and they would be destroyed.
 */
export function creationCleanupLines({ node, type, vmid }: GuestLocation, storages: readonly string[]): string[] {
  const steps = [`unlock ${vmid}`, `stop ${vmid}`, `set ${vmid} --protection 0`, `destroy ${vmid} --purge 1`];
  const lists = storages.map((storage) => `pvesm list ${storage} --vmid ${vmid}`);
  return [...steps.map((step) => `${GUEST_TOOL[type]} ${step}`), ...lists].map((line) => `ssh root@${node} ${line}`);
}

/** The task of a clone runs on the node of its original and has that number. The copy is there until it is whole. */
export async function probeClone(
  cluster: ProbedCluster,
  spot: GuestLocation,
  original: Omit<GuestLocation, 'type'>,
  trace: TimedTrace,
): Promise<ProbeAnswer> {
  const { node, type, vmid } = spot;
  const task = await findOurTask(cluster, { ...original, type }, [guestTaskType(type, 'clone')], trace);
  if (task?.running) return stillRunning(task);
  const besideOriginal = await fetchGuestConfig(cluster, { ...spot, node: original.node });
  if (besideOriginal?.['lock'] === 'clone') {
    const evidence = withTaskEnd(`VM ${vmid} on ${original.node} is half made and locked (clone)`, task);
    return { ...probeAnswer(task ? 'partial' : 'unknown', evidence, task?.upid), locked: true };
  }
  const config = node === original.node ? besideOriginal : await fetchGuestConfig(cluster, spot);
  if (config) return judgeExistingCreation(spot, config, task, trace);
  // A task that was only found by the original's number, and ended well, has made the guest of the run before.
  const isOfAnotherRun = trace.upid === undefined && task !== undefined && taskSucceeded(task.exit);
  return judgeMissingCreation(cluster, spot, isOfAnotherRun ? undefined : task, trace);
}
