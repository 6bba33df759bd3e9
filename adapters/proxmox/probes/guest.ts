import type { ProbeAnswer } from '../../../src/core/cluster.ts';
import { firstMacOf, type GuestConfig, parseTags } from '../../../src/core/pve/guest-config.ts';
import {
  CREATING_TASK_TYPES,
  readUpid,
  taskBeganBefore,
  taskSucceeded,
  taskWasKilled,
} from '../../../src/core/pve/upid.ts';
import { toMs } from '../../../src/core/time-units.ts';
import type { ReadOnlyClient } from '../client.ts';
import { guestTypeAndVmid } from '../endpoints.ts';
import { guestStatusFrom } from '../guests.ts';
import { listGuestTasks } from '../tasks.ts';
import { describeTaskEnd, hasMarkOfRun, matchesMark, type ProbeOfKind, stillRunning, withTaskEnd } from './evidence.ts';
import {
  fetchGuestConfig,
  fetchGuestStatus,
  findOurTask,
  guestTaskType,
  isVmidTaken,
  locateGuest,
  type OurTask,
  type ProbedGuest,
  probeAnswer,
  readWhereGuestIs,
  type TimedTrace,
  unlessUnreachable,
} from './lookups.ts';

const describeSpot = (spot: ProbedGuest) => `${guestTypeAndVmid(spot.type, spot.vmid)} on ${spot.node}`;

/**
 * A create is done only with the marker and a task that ended OK: a create killed late looks finished (PVE 8.4). The
 * marker is not there before the volume is, and without the lock the task may still run.
 */
export const probeCtCreated = (
  client: ReadOnlyClient,
  { node, vmid }: ProbeOfKind<'ct-created'>,
  trace: TimedTrace,
): Promise<ProbeAnswer> => probeCreation(client, { node, vmid, type: 'lxc' }, 'vzcreate', trace);

/** The mark is there only once all data is (PVE 9.2, source). */
export const probeGuestRestored = (
  client: ReadOnlyClient,
  wanted: ProbeOfKind<'guest-restored'>,
  trace: TimedTrace,
): Promise<ProbeAnswer> => probeCreation(client, wanted, guestTaskType(wanted.type, 'restore'), trace);

export async function probeCreation(
  client: ReadOnlyClient,
  spot: ProbedGuest,
  taskType: string,
  trace: TimedTrace,
): Promise<ProbeAnswer> {
  // The task is read first: a config read before it could be the one of a moment earlier.
  const task = await findOurTask(client, spot, [taskType], trace);
  if (task?.running) return stillRunning(task);
  const config = await fetchGuestConfig(client, spot);
  if (!config) return judgeMissingCreation(client, spot, task, trace);
  const isUnmarkedLock = config['lock'] === 'create' && !hasMarkOfRun(config['description'], trace);
  if (task && isUnmarkedLock && (await isLockOfAnother(client, spot, config, task)))
    return probeAnswer('already', `${describeSpot(spot)} is locked by a later create, not by ours`, task.upid);
  return judgeExistingCreation(spot, config, task, trace);
}

/** A create that fails frees its number, and somebody else may have taken it while the bot was down. */
async function isLockOfAnother(
  client: ReadOnlyClient,
  { node, vmid }: ProbedGuest,
  config: GuestConfig,
  { upid }: OurTask,
): Promise<boolean> {
  const ours = readUpid(upid);
  if (!ours) return false;
  // A create writes its mark with the other settings. Settings without it are those of a clone (PVE 9.2, source).
  if (ours.type === 'vzcreate' && config['hostname'] !== undefined) return true;
  const upids = await listGuestTasks(client, node, vmid, CREATING_TASK_TYPES, toMs(ours.start));
  return upids.some((other) => taskBeganBefore(upid, other));
}

export function judgeExistingCreation(
  spot: ProbedGuest,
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

export async function judgeMissingCreation(
  client: ReadOnlyClient,
  spot: ProbedGuest,
  task: OurTask | undefined,
  trace: TimedTrace,
): Promise<ProbeAnswer> {
  const noSuchGuest = `there is no ${describeSpot(spot)}`;
  const elsewhere = await locateGuest(client, spot.vmid);
  if (elsewhere && (elsewhere.node !== spot.node || elsewhere.type !== spot.type)) {
    const config = await fetchGuestConfig(client, elsewhere);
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

// biome-ignore format: this is a table
const POWER_TASKS = {
  lxc:  { on: ['vzstart', 'vzreboot', 'hastart'], off: ['vzstop', 'vzshutdown', 'hastop'] },
  qemu: { on: ['qmstart', 'qmreboot', 'qmreset', 'hastart'], off: ['qmstop', 'qmshutdown', 'hastop'] },
} as const;

/**
 * With HA the call only files the request and its task is OK at once; what counts is the guest itself, which may come
 * up on another node.
 */
export async function probeGuestRunning(
  client: ReadOnlyClient,
  wanted: ProbeOfKind<'guest-running'>,
  trace: TimedTrace,
): Promise<ProbeAnswer> {
  const types = POWER_TASKS[wanted.type][wanted.want ? 'on' : 'off'];
  // Its node may be dead and the guest, thanks to HA, elsewhere: then the guest alone tells.
  const task = await unlessUnreachable(findOurTask(client, wanted, types, trace));
  if (task?.running) return stillRunning(task);
  const found = await readWhereGuestIs(client, wanted, fetchGuestStatus);
  if (found?.spot.type !== wanted.type) return answerWithoutGuest(client, wanted, wanted.want ? 'absent' : 'already');
  const { spot, seen: status } = found;
  const state = guestStatusFrom(status.status, status.qmpstatus);
  const hasSucceeded = task !== undefined && taskSucceeded(task.exit);
  let evidence = `${describeSpot(spot)} is ${state}`;
  if (status.ha?.managed) evidence += `, HA state ${status.ha.state ?? 'unknown'}`;
  if (!hasSucceeded) evidence = withTaskEnd(evidence, task);
  if (state === 'unknown') return probeAnswer('unknown', evidence, task?.upid);
  const isOn = state !== 'stopped';
  if (isOn !== wanted.want) {
    // HA keeps the order and goes on trying until it gives up on the guest (pve-ha-manager 5.2, source).
    const isHaTrying = status.ha?.managed && status.ha.state !== 'error' && (!task || hasSucceeded);
    const absent = probeAnswer('absent', evidence, task?.upid);
    return isHaTrying ? { ...absent, underWay: true } : absent;
  }
  return probeAnswer(hasSucceeded ? 'done' : 'already', evidence, task?.upid);
}

/** Absence is only said of a vmid that nobody has: a guest may be hidden from our token. */
async function answerWithoutGuest(
  client: ReadOnlyClient,
  spot: ProbedGuest,
  state: ProbeAnswer['state'],
): Promise<ProbeAnswer> {
  if (await isVmidTaken(client, spot.vmid))
    return probeAnswer('unknown', `${describeSpot(spot)} is not there, but some guest has vmid ${spot.vmid}`);
  return probeAnswer(state, `there is no guest ${spot.vmid}`);
}

/** A reboot leaves no state behind: only the task tells. */
export async function probeGuestTask(
  client: ReadOnlyClient,
  wanted: ProbeOfKind<'guest-task'>,
  trace: TimedTrace,
): Promise<ProbeAnswer> {
  const task = await findOurTask(client, wanted, [wanted.task], trace);
  if (!task) return probeAnswer('absent', `no ${wanted.task} task of ours for ${describeSpot(wanted)}`);
  if (task.running) return stillRunning(task);
  if (taskSucceeded(task.exit)) return probeAnswer('done', describeTaskEnd(task), task.upid);
  // Proxmox stops it first: where it then does not start, it is down (PVE 9.2, source).
  const found = await unlessUnreachable(readWhereGuestIs(client, wanted, fetchGuestStatus));
  if (found && guestStatusFrom(found.seen.status, found.seen.qmpstatus) === 'stopped')
    return probeAnswer(
      'partial',
      `${describeSpot(found.spot)} is stopped and was not started again; ${describeTaskEnd(task)}`,
      task.upid,
    );
  return probeAnswer(taskWasKilled(task.exit) ? 'unknown' : 'absent', describeTaskEnd(task), task.upid);
}

/**
 * Proxmox gives these errors before it deletes the first disk. It deletes disks one by one and the configuration last:
 * after any other error the guest is there and may lack disks (PVE 9.2, source).
 */
const REFUSED_BEFORE_DELETING = /protection mode enabled|is locked|is running|^can't lock file/;

/**
 * `identity` is the MAC of net0, or the marker for an undo. It does not matter who destroyed the guest. The answer is
 * `already` only when another guest has the same vmid by now.
 */
export async function probeGuestGone(
  client: ReadOnlyClient,
  wanted: ProbeOfKind<'guest-gone'>,
  trace: TimedTrace,
): Promise<ProbeAnswer> {
  const taskType = guestTaskType(wanted.type, 'destroy');
  const task = await findOurTask(client, wanted, [taskType], trace);
  if (task?.running) return stillRunning(task);
  const found = await readWhereGuestIs(client, wanted, fetchGuestConfig);
  if (!found) {
    const gone = await answerWithoutGuest(client, wanted, 'done');
    return probeAnswer(gone.state, withTaskEnd(gone.evidence, task), task?.upid);
  }
  const { spot, seen: config } = found;
  if (isSameGuest(config, wanted.identity, trace)) {
    const stillThere = `${describeSpot(spot)} is still there`;
    const hasBegunDeleting =
      task !== undefined && !taskSucceeded(task.exit) && !REFUSED_BEFORE_DELETING.test(task.exit);
    if (hasBegunDeleting)
      return probeAnswer(
        'partial',
        withTaskEnd(`${stillThere}, but some of its disks may be deleted`, task),
        task.upid,
      );
    return probeAnswer('absent', withTaskEnd(stillThere, task), task?.upid);
  }
  const lock = config['lock'];
  // A guest that is half made or half destroyed may have neither a mark nor a network card to know it by.
  if (lock === 'create' || lock === 'destroyed')
    return probeAnswer(
      task ? 'partial' : 'unknown',
      `${describeSpot(spot)} is locked (${lock}) and cannot be told apart`,
      task?.upid,
    );
  return probeAnswer(
    'already',
    `another guest now has this number: ${describeSpot(spot)} ${config['hostname'] ?? config['name'] ?? ''}`.trim(),
    task?.upid,
  );
}

function isSameGuest(config: GuestConfig, identity: string, trace: TimedTrace): boolean {
  const hasMark = matchesMark(config['description'], identity, trace);
  if (hasMark !== undefined) return hasMark;
  return (firstMacOf(config) ?? '').toUpperCase() === identity.toUpperCase();
}

/** The value itself is the only trace of a change: who made it is not recorded. */
export async function probeGuestConfig(
  client: ReadOnlyClient,
  wanted: ProbeOfKind<'guest-config'>,
): Promise<ProbeAnswer> {
  const found = await readWhereGuestIs(client, wanted, fetchGuestConfig);
  if (!found) return answerWithoutGuest(client, wanted, 'absent');
  // Proxmox leaves out keys that are not set; every one we switch is off by default.
  const value = found.seen[wanted.key] ?? (wanted.value === '0' ? '0' : '');
  const isSet = asProxmoxStores(wanted.key, value) === asProxmoxStores(wanted.key, wanted.value);
  let shown = value || '(not set)';
  // Notes are long, and not for a log.
  if (wanted.key === 'description') shown = isSet ? 'the notes as wanted' : 'the notes of before';
  return probeAnswer(isSet ? 'already' : 'absent', `${describeSpot(found.spot)} has ${wanted.key}: ${shown}`);
}

/** Proxmox sorts tags and ends notes with a line feed (VE 9.2, source). */
function asProxmoxStores(key: string, value: string): string {
  if (key === 'tags') return parseTags(value).join(';');
  if (key === 'description') return value.trimEnd();
  return value;
}
