import type { ProbeAnswer } from '../../../src/core/cluster.ts';
import { parseGuestSetup, volidOfLine } from '../../../src/core/pve/guest-config.ts';
import { taskSucceeded, taskWasKilled } from '../../../src/core/pve/upid.ts';
import type { ReadOnlyClient } from '../client.ts';
import { guestTypeAndVmid } from '../endpoints.ts';
import { type ProbeOfKind, stillRunning, withTaskEnd } from './evidence.ts';
import {
  fetchGuestConfig,
  fetchGuestSettings,
  findOurTask,
  type ProbedGuest,
  probeAnswer,
  readWhereGuestIs,
  storageOfVolume,
  type TimedTrace,
} from './lookups.ts';

/** The key was free, or the disk was there, just before the call. So the change in the configuration is the proof. */

const TOOL = { lxc: 'pct', qemu: 'qm' } as const;

/** The settings of a container change without a task. */
async function findConfigTask(client: ReadOnlyClient, spot: ProbedGuest, trace: TimedTrace) {
  return spot.type === 'qemu' ? findOurTask(client, spot, ['qmconfig'], trace) : undefined;
}

/** Gives the probe's `answer` instead while the task still runs, or where the guest is gone. */
async function readChangedSettings(client: ReadOnlyClient, spot: ProbedGuest, trace: TimedTrace) {
  const task = await findConfigTask(client, spot, trace);
  if (task?.running) return { answer: stillRunning(task) };
  const guest = guestTypeAndVmid(spot.type, spot.vmid);
  const found = await readWhereGuestIs(client, spot, fetchGuestSettings);
  if (!found) return { answer: probeAnswer('unknown', `${guest} is not there`) };
  return { found, guest, task };
}

/** Proxmox tries a pending change again at the next start. A container keeps none that was refused (9.2, tried). */
function leftPending({ node, type, vmid }: ProbedGuest, key: string): ProbeAnswer {
  return {
    ...probeAnswer('partial', `the change of ${key} is still pending, and is tried again at the next start`),
    next: `to drop it, on ${node}: ${TOOL[type]} set ${vmid} --revert ${key}`,
  };
}

/** `result` is `pending` where the disk exists, and a running VM gets it only at its next start. */
export async function probeDiskAdded(
  client: ReadOnlyClient,
  wanted: ProbeOfKind<'disk-added'>,
  trace: TimedTrace,
): Promise<ProbeAnswer> {
  const read = await readChangedSettings(client, wanted, trace);
  if (read.answer) return read.answer;
  const { found, guest, task } = read;
  const { key, storage } = wanted;
  const { now, next } = found.seen.get(key) ?? {};
  const line = now ?? next;
  if (!line) return probeAnswer('absent', withTaskEnd(`${guest} has no ${key}`, task), task?.upid);
  const volid = volidOfLine(line);
  if (storageOfVolume(volid) !== storage) return probeAnswer('already', `${guest} has another ${key}: ${volid}`);
  // Until the volume is made, the line has its size in place of a name.
  if (/:[\d.]+$/.test(volid)) return leftPending(found.spot, key);
  return describeArrival(wanted, volid, now !== undefined, task);
}

/** `result` is `pending` where a running VM gets the disk only at its next start. */
export async function probeDiskAttached(
  client: ReadOnlyClient,
  wanted: ProbeOfKind<'disk-attached'>,
  trace: TimedTrace,
): Promise<ProbeAnswer> {
  const read = await readChangedSettings(client, wanted, trace);
  if (read.answer) return read.answer;
  const { found, guest, task } = read;
  const { key, volid } = wanted;
  const { now, next } = found.seen.get(key) ?? {};
  if (now !== undefined && volidOfLine(now) === volid) return describeArrival(wanted, volid, true, task);
  if (!next || volidOfLine(next) !== volid)
    return probeAnswer('absent', withTaskEnd(`${guest} does not have ${volid} as ${key}`, task), task?.upid);
  return now === undefined ? describeArrival(wanted, volid, false, task) : leftPending(found.spot, key);
}

/** The setting is written first, and stays pending when the running VM then fails to take it (qemu-server 9.2, tried). */
function describeArrival(
  { key, type, vmid }: ProbeOfKind<'disk-added' | 'disk-attached'>,
  volid: string,
  isInUse: boolean,
  task: Awaited<ReturnType<typeof findConfigTask>>,
): ProbeAnswer {
  const arrived = probeAnswer('done', `${guestTypeAndVmid(type, vmid)} has ${key}: ${volid}`, task?.upid);
  if (isInUse) return arrived;
  if (!task || taskSucceeded(task.exit)) return { ...arrived, result: 'pending' };
  return {
    ...probeAnswer('partial', `${volid} exists, and the VM gets it at its next start. Do not add it again`, task.upid),
    next: `{root}vm reboot vmid:${vmid}`,
  };
}

export async function probeDiskMoved(
  client: ReadOnlyClient,
  wanted: ProbeOfKind<'disk-moved'>,
  trace: TimedTrace,
): Promise<ProbeAnswer> {
  const { key, node, storage, type, vmid } = wanted;
  const task = await findOurTask(client, wanted, [type === 'lxc' ? 'move_volume' : 'qmmove'], trace);
  if (task?.running) return stillRunning(task);
  const found = await readWhereGuestIs(client, wanted, fetchGuestConfig);
  const line = found?.seen[key];
  if (line === undefined) return probeAnswer('unknown', `${guestTypeAndVmid(type, vmid)} has no ${key}`, task?.upid);
  const volid = volidOfLine(line);
  const evidence = withTaskEnd(`${key} is ${volid}`, task);
  if (found?.seen['lock'] === 'disk')
    return {
      ...probeAnswer(task ? 'partial' : 'unknown', `${evidence}; the guest is still locked (disk)`, task?.upid),
      next: `on ${node}: ${TOOL[type]} unlock ${vmid}. A half copy may be left: pvesm list ${storage} --vmid ${vmid}`,
    };
  if (storageOfVolume(volid) === storage) return probeAnswer(task ? 'done' : 'already', evidence, task?.upid);
  if (!task || !taskWasKilled(task.exit)) return probeAnswer('absent', evidence, task?.upid);
  return {
    ...probeAnswer('partial', evidence, task.upid),
    next: `a half copy may be left. On ${node}: pvesm list ${storage} --vmid ${vmid}`,
  };
}

export async function probeDiskRemoved(
  client: ReadOnlyClient,
  wanted: ProbeOfKind<'disk-removed'>,
  trace: TimedTrace,
): Promise<ProbeAnswer> {
  const read = await readChangedSettings(client, wanted, trace);
  if (read.answer) return read.answer;
  const { found, guest, task } = read;
  const current = Object.fromEntries([...found.seen].flatMap(([key, { now }]) => (now ? [[key, now]] : [])));
  const disk = parseGuestSetup(current).volumes.find(({ volid }) => volid === wanted.volid);
  if (!disk) return probeAnswer('done', `${guest} no longer has ${wanted.volid}`, task?.upid);
  if (found.seen.get(disk.key)?.next === null) return leftPending(found.spot, disk.key);
  return probeAnswer('absent', withTaskEnd(`${guest} still has ${wanted.volid} as ${disk.key}`, task), task?.upid);
}
