import type { ProbeAnswer } from '../../../src/core/cluster.ts';
import { Failed } from '../../../src/core/failure.ts';
import { parseGuestSetup } from '../../../src/core/pve/guest-config.ts';
import { whyImageIsTooLarge } from '../../../src/core/pve/image-size.ts';
import { readUpid, taskSucceeded, taskWasKilled } from '../../../src/core/pve/upid.ts';
import type { ReadOnlyClient } from '../client.ts';
import { apiReads } from '../endpoints.ts';
import { fetchAnswer } from '../fetch-answer.ts';
import { VolumeAnswer } from '../schema.ts';
import { fetchTaskState } from '../tasks.ts';
import { describeTaskEnd, type ProbeOfKind, stillRunning, withTaskEnd } from './evidence.ts';
import { judgeExistingCreation, judgeMissingCreation, probeCreation } from './guest.ts';
import { fetchGuestConfig, findOurTask, probeAnswer, type TimedTrace, unlessNotFound } from './lookups.ts';

/** These are the probes of the steps that make a VM (qemu-server 8.4 and 9.2, pve-storage 8.3 and 9.1, source). */

/** Proxmox ends with this where a file of that name was there before, and leaves the file alone. */
const OTHER_FILE_WAS_THERE = /^checksum mismatch.*aborting/;

/**
 * A file of that name proves nothing: only this step's task has compared its checksum. Where the task is not known, the
 * call is sent again, which downloads nothing if the right file is there.
 */
export async function probeImageVerified(
  client: ReadOnlyClient,
  { node, volid }: ProbeOfKind<'image-verified'>,
  { upid }: TimedTrace,
): Promise<ProbeAnswer> {
  const state = upid && (await unlessNotFound(fetchTaskState(client, upid, readUpid(upid)?.node ?? node)));
  if (!upid || !state) return probeAnswer('absent', `no task of ours is known to have checked ${volid}`);
  const task = { upid, ...state };
  if (task.running) return stillRunning(task);
  if (taskSucceeded(task.exit)) return probeAnswer('done', `${volid} on ${node} has the right checksum`, upid);
  if (OTHER_FILE_WAS_THERE.test(task.exit)) {
    const evidence = `${volid} was on ${node} already, with ANOTHER checksum, and was not used`;
    const next = `find out who changed it, then on ${node}: pvesm free ${volid}`;
    return { ...probeAnswer('partial', evidence, upid), next };
  }
  if (!taskWasKilled(task.exit)) return probeAnswer('absent', describeTaskEnd(task), upid);
  const next = `on ${node}, delete a file that is left: ls -l "$(pvesm path ${volid})".tmp_dwnl.*`;
  return { ...probeAnswer('partial', 'the download was killed, and a part of the file may be left', upid), next };
}

/** An unknown size need not stop the run: Proxmox then refuses to shrink the disk, and the VM is removed again. */
export async function probeImageFits(
  client: ReadOnlyClient,
  { node, storage, volid, gib }: ProbeOfKind<'image-fits'>,
): Promise<ProbeAnswer> {
  try {
    const { size } = await fetchAnswer(client, apiReads.volume(node, storage, volid), VolumeAnswer);
    const misfit = whyImageIsTooLarge(size, gib);
    if (misfit) return probeAnswer('absent', `${misfit.why}\nNext: ask again, and ${misfit.next}`);
    return probeAnswer('done', `the disk in ${volid} fits into ${gib} GiB`);
  } catch (error) {
    if (!(error instanceof Failed)) throw error;
    return probeAnswer('done', `the size of the disk in ${volid} is unknown: ${error.failure.why}`);
  }
}

/** The task of a clone runs on the node of its template and has that number. The new VM is there until it is whole. */
export async function probeVmCreated(
  client: ReadOnlyClient,
  { node, vmid, template }: ProbeOfKind<'vm-created'>,
  trace: TimedTrace,
): Promise<ProbeAnswer> {
  const spot = { node, type: 'qemu', vmid } as const;
  if (!template) return probeCreation(client, spot, 'qmcreate', trace);
  const task = await findOurTask(client, { ...template, type: 'qemu' }, ['qmclone'], trace);
  if (task?.running) return stillRunning(task);
  const besideTemplate = await fetchGuestConfig(client, { ...spot, node: template.node });
  if (besideTemplate?.['lock'] === 'clone') {
    const evidence = withTaskEnd(`VM ${vmid} on ${template.node} is half made and locked (clone)`, task);
    return { ...probeAnswer(task ? 'partial' : 'unknown', evidence, task?.upid), locked: true };
  }
  const config = node === template.node ? besideTemplate : await fetchGuestConfig(client, spot);
  if (config) return judgeExistingCreation(spot, config, task, trace);
  // A task that was only found by the template's number, and ended well, has made the VM of the run before.
  const isOfAnotherRun = trace.upid === undefined && task !== undefined && taskSucceeded(task.exit);
  return judgeMissingCreation(client, spot, isOfAnotherRun ? undefined : task, trace);
}

/** Proxmox names the disks of a new VM itself, so the disk is found by its key. */
export async function probeNewDiskSize(
  client: ReadOnlyClient,
  wanted: ProbeOfKind<'new-disk-size'>,
  trace: TimedTrace,
): Promise<ProbeAnswer> {
  const task = await findOurTask(client, wanted, ['resize'], trace);
  if (task?.running) return stillRunning(task);
  const config = await fetchGuestConfig(client, wanted);
  const disk = config && parseGuestSetup(config).volumes.find(({ key }) => key === wanted.disk);
  if (!disk) return probeAnswer('absent', `VM ${wanted.vmid} has no ${wanted.disk}`, task?.upid);
  const evidence = withTaskEnd(`${disk.volid} has ${disk.size ?? 'no known size'}`, task);
  return probeAnswer(disk.bytes === wanted.bytes ? 'done' : 'absent', evidence, task?.upid);
}
