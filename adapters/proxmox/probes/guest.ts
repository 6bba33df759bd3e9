import type { ProbeAnswer } from '../../../src/core/cluster.ts';
import { type Config, macOf, tagsOf } from '../../../src/core/pve/guest-config.ts';
import { readUpid, succeeded, wasKilled } from '../../../src/core/pve/upid.ts';
import type { Asker } from '../client.ts';
import { guestWord } from '../endpoints.ts';
import { statusOf } from '../guests.ts';
import { describeTaskEnd, hasMarkOfRun, matchesMark, type ProbeOfKind, stillRunning, withTaskEnd } from './evidence.ts';
import {
  answer,
  configOf,
  guestTaskType,
  type OurTask,
  ourTask,
  type Spot,
  statusAt,
  type Timed,
  unlessSilent,
  vmidTaken,
  whereIs,
  wherever,
} from './lookups.ts';

const describeSpot = (spot: Spot) => `${guestWord(spot.type, spot.vmid)} on ${spot.node}`;

/**
 * A create is done only with the marker and a task that ended OK: a create killed late looks finished (PVE 8.4). The
 * marker is not there before the volume is, and without the lock the task may still run.
 */
export const ctCreated = (
  client: Asker,
  { node, vmid }: ProbeOfKind<'ct-created'>,
  trace: Timed,
): Promise<ProbeAnswer> => probeCreation(client, { node, vmid, type: 'lxc' }, 'vzcreate', trace);

/** The mark is there only once all data is (PVE 9.2, source). */
export const guestRestored = (
  client: Asker,
  wanted: ProbeOfKind<'guest-restored'>,
  trace: Timed,
): Promise<ProbeAnswer> => probeCreation(client, wanted, guestTaskType(wanted.type, 'restore'), trace);

async function probeCreation(client: Asker, spot: Spot, taskType: string, trace: Timed): Promise<ProbeAnswer> {
  // The task is read first: a config read before it could be the one of a moment earlier.
  const task = await ourTask(client, spot, [taskType], trace);
  if (task?.running) return stillRunning(task);
  const config = await configOf(client, spot);
  if (config) return judgeExisting(spot, config, task, trace);
  return judgeMissing(client, spot, task, trace);
}

function judgeExisting(spot: Spot, config: Config, task: OurTask | undefined, trace: Timed): ProbeAnswer {
  const name = describeSpot(spot);
  const isOurs = hasMarkOfRun(config['description'], trace);
  if (config['lock'] === 'create') {
    if (task) return answer('partial', `${name} is locked (create) and ${describeTaskEnd(task)}`, task.upid);
    return answer('unknown', `${name} is locked (create), and no task of ours is to be found`);
  }
  // A VM whose restore broke off has neither lock nor mark. No task of ours begins where a guest is already.
  if (!isOurs && task?.exit && !succeeded(task.exit) && readUpid(task.upid)?.type === 'qmrestore')
    return answer('partial', `${name} is incomplete: ${describeTaskEnd(task)}`, task.upid);
  if (!isOurs) return answer('already', `${name} exists without our mark`, task?.upid);
  if (!task) return answer('unknown', `${name} carries our mark, but no task of ours tells whether it was finished`);
  if (succeeded(task.exit)) return answer('done', `${name} carries our mark and ${describeTaskEnd(task)}`, task.upid);
  return answer('partial', `${name} carries our mark, but ${describeTaskEnd(task)}`, task.upid);
}

async function judgeMissing(client: Asker, spot: Spot, task: OurTask | undefined, trace: Timed): Promise<ProbeAnswer> {
  const noSuchGuest = `there is no ${describeSpot(spot)}`;
  const elsewhere = await whereIs(client, spot.vmid);
  if (elsewhere && (elsewhere.node !== spot.node || elsewhere.type !== spot.type)) {
    const config = await configOf(client, elsewhere);
    const isOurs = hasMarkOfRun(config?.['description'], trace);
    if (isOurs && task && succeeded(task.exit))
      return answer('done', `${describeSpot(elsewhere)} carries our mark; it was moved there`, task.upid);
    return answer(isOurs ? 'unknown' : 'already', `${describeSpot(elsewhere)} has this vmid`, task?.upid);
  }
  if (!task) return answer('absent', `${noSuchGuest} and no task of ours made one`);
  // An ordinary failure cleans up after itself; a killed one, or one that ended OK, does not just vanish.
  if (succeeded(task.exit) || wasKilled(task.exit))
    return answer('unknown', `${noSuchGuest}, yet ${describeTaskEnd(task)}: somebody has removed it`, task.upid);
  return answer('absent', `${noSuchGuest} and ${describeTaskEnd(task)}`, task.upid);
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
export async function guestRunning(
  client: Asker,
  wanted: ProbeOfKind<'guest-running'>,
  trace: Timed,
): Promise<ProbeAnswer> {
  const types = POWER_TASKS[wanted.type][wanted.want ? 'on' : 'off'];
  // Its node may be dead and the guest, thanks to HA, elsewhere: then the guest alone tells.
  const task = await unlessSilent(ourTask(client, wanted, types, trace));
  if (task?.running) return stillRunning(task);
  const found = await wherever(client, wanted, statusAt);
  if (found?.spot.type !== wanted.type) return answerWithoutGuest(client, wanted, wanted.want ? 'absent' : 'already');
  const { spot, seen: status } = found;
  const state = statusOf(status.status, status.qmpstatus);
  const hasSucceeded = task !== undefined && succeeded(task.exit);
  let evidence = `${describeSpot(spot)} is ${state}`;
  if (status.ha?.managed) evidence += `, HA state ${status.ha.state ?? 'unknown'}`;
  if (!hasSucceeded) evidence = withTaskEnd(evidence, task);
  if (state === 'unknown') return { ...answer('unknown', evidence, task?.upid), silent: true };
  const isOn = state !== 'stopped';
  if (isOn !== wanted.want) {
    // HA keeps the order and goes on trying until it gives up on the guest (pve-ha-manager 5.2, source).
    const isHaTrying = status.ha?.managed && status.ha.state !== 'error' && (!task || hasSucceeded);
    const absent = answer('absent', evidence, task?.upid);
    return isHaTrying ? { ...absent, underWay: true } : absent;
  }
  return answer(hasSucceeded ? 'done' : 'already', evidence, task?.upid);
}

/** Absence is only said of a vmid that nobody has: a guest may be hidden from our token. */
async function answerWithoutGuest(client: Asker, spot: Spot, state: ProbeAnswer['state']): Promise<ProbeAnswer> {
  if (await vmidTaken(client, spot.vmid))
    return answer('unknown', `${describeSpot(spot)} is not there, but some guest has vmid ${spot.vmid}`);
  return answer(state, `there is no guest ${spot.vmid}`);
}

/** A reboot leaves no state behind: only the task tells. */
export async function guestTask(client: Asker, wanted: ProbeOfKind<'guest-task'>, trace: Timed): Promise<ProbeAnswer> {
  const task = await ourTask(client, wanted, [wanted.task], trace);
  if (!task) return answer('absent', `no ${wanted.task} task of ours for ${describeSpot(wanted)}`);
  if (task.running) return stillRunning(task);
  if (succeeded(task.exit)) return answer('done', describeTaskEnd(task), task.upid);
  // Proxmox stops it first: where it then does not start, it is down (PVE 9.2, source).
  const found = await unlessSilent(wherever(client, wanted, statusAt));
  if (found && statusOf(found.seen.status, found.seen.qmpstatus) === 'stopped')
    return answer(
      'partial',
      `${describeSpot(found.spot)} is stopped and was not started again; ${describeTaskEnd(task)}`,
      task.upid,
    );
  return answer(wasKilled(task.exit) ? 'unknown' : 'absent', describeTaskEnd(task), task.upid);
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
export async function guestGone(client: Asker, wanted: ProbeOfKind<'guest-gone'>, trace: Timed): Promise<ProbeAnswer> {
  const taskType = guestTaskType(wanted.type, 'destroy');
  const task = await ourTask(client, wanted, [taskType], trace);
  if (task?.running) return stillRunning(task);
  const found = await wherever(client, wanted, configOf);
  if (!found) {
    const gone = await answerWithoutGuest(client, wanted, 'done');
    return answer(gone.state, withTaskEnd(gone.evidence, task), task?.upid);
  }
  const { spot, seen: config } = found;
  if (isSameGuest(config, wanted.identity, trace)) {
    const stillThere = `${describeSpot(spot)} is still there`;
    const hasBegunDeleting = task !== undefined && !succeeded(task.exit) && !REFUSED_BEFORE_DELETING.test(task.exit);
    if (hasBegunDeleting)
      return answer('partial', withTaskEnd(`${stillThere}, but some of its disks may be deleted`, task), task.upid);
    return answer('absent', withTaskEnd(stillThere, task), task?.upid);
  }
  const lock = config['lock'];
  // A guest that is half made or half destroyed may have neither a mark nor a network card to know it by.
  if (lock === 'create' || lock === 'destroyed')
    return answer(
      task ? 'partial' : 'unknown',
      `${describeSpot(spot)} is locked (${lock}) and cannot be told apart`,
      task?.upid,
    );
  return answer(
    'already',
    `another guest now has this number: ${describeSpot(spot)} ${config['hostname'] ?? config['name'] ?? ''}`.trim(),
    task?.upid,
  );
}

function isSameGuest(config: Config, identity: string, trace: Timed): boolean {
  const hasMark = matchesMark(config['description'], identity, trace);
  if (hasMark !== undefined) return hasMark;
  return (macOf(config) ?? '').toUpperCase() === identity.toUpperCase();
}

/** The value itself is the only trace of a change: who made it is not recorded. */
export async function guestConfig(client: Asker, wanted: ProbeOfKind<'guest-config'>): Promise<ProbeAnswer> {
  const found = await wherever(client, wanted, configOf);
  if (!found) return answerWithoutGuest(client, wanted, 'absent');
  // Proxmox leaves out keys that are not set; every one we switch is off by default.
  const value = found.seen[wanted.key] ?? (wanted.value === '0' ? '0' : '');
  const isSet = asProxmoxStores(wanted.key, value) === asProxmoxStores(wanted.key, wanted.value);
  let shown = value || '(not set)';
  // Notes are long, and not for a log.
  if (wanted.key === 'description') shown = isSet ? 'the notes as wanted' : 'the notes of before';
  return answer(isSet ? 'already' : 'absent', `${describeSpot(found.spot)} has ${wanted.key}: ${shown}`);
}

/** Proxmox sorts tags and ends notes with a line feed (VE 9.2, source). */
function asProxmoxStores(key: string, value: string): string {
  if (key === 'tags') return tagsOf(value).join(';');
  if (key === 'description') return value.trimEnd();
  return value;
}
