import type { ProbeAnswer } from '../../../src/core/cluster.ts';
import { parseGuestSetup } from '../../../src/core/pve/guest-config.ts';
import { readUpid, taskSucceeded, taskWasKilled } from '../../../src/core/pve/upid.ts';
import { toMs } from '../../../src/core/time-units.ts';
import type { ReadOnlyClient } from '../client.ts';
import { guestTypeAndVmid } from '../endpoints.ts';
import { listGuestTasks } from '../tasks.ts';
import { type ProbeOfKind, stillRunning } from './evidence.ts';
import {
  fetchGuestConfig,
  findOurTask,
  guestTaskType,
  probeAnswer,
  stepStartOnNodeMs,
  type TimedTrace,
} from './lookups.ts';

/**
 * Only its task says how a restore over a guest went. One that failed has left a container as it was or gone, and a VM
 * without disks (Proxmox VE 8.4 and 9.2); one that was killed has left what nobody can use.
 */
export async function probeGuestReplaced(
  client: ReadOnlyClient,
  wanted: ProbeOfKind<'guest-replaced'>,
  trace: TimedTrace,
): Promise<ProbeAnswer> {
  const task = await findOurTask(client, wanted, [guestTaskType(wanted.type, 'restore')], trace);
  if (task?.running) return stillRunning(task);
  const name = guestTypeAndVmid(wanted.type, wanted.vmid);
  if (!task) return probeAnswer('absent', `no task of ours has restored ${name}`);
  if (taskSucceeded(task.exit))
    return probeAnswer('done', `${name} was restored; its task ended: ${task.exit}`, task.upid);
  const config = await fetchGuestConfig(client, wanted);
  const killed = taskWasKilled(task.exit) || config?.['lock'] === 'create';
  if (killed) return probeAnswer('partial', `${name} is half restored: its task was killed`, task.upid);
  const deleted = 'Proxmox deleted its old disks, and then the restore failed';
  if (!config) return probeAnswer('absent', `${name} is GONE: ${deleted}`, task.upid);
  if (!parseGuestSetup(config).volumes.some(({ storage }) => storage !== undefined))
    return probeAnswer('absent', `${name} has NO disks now: ${deleted}`, task.upid);
  return probeAnswer(
    'absent',
    `${name} was NOT touched: the restore failed before Proxmox deleted anything`,
    task.upid,
  );
}

const TASKS_THAT_START = { lxc: ['vzstart', 'vzrollback'], qemu: ['qmstart', 'qmrollback'] } as const;

/** Every start leaves a task on its node, also that of HA or of somebody at a shell (Proxmox VE 9.2, source). */
export async function probeGuestUnused(
  client: ReadOnlyClient,
  wanted: ProbeOfKind<'guest-unused'>,
  trace: TimedTrace,
): Promise<ProbeAnswer> {
  const { node, type, vmid } = wanted;
  const backupStart = readUpid(trace.upid)?.start;
  const sinceMs = backupStart === undefined ? await stepStartOnNodeMs(client, node, trace) : toMs(backupStart);
  const [upid] = await listGuestTasks(client, node, vmid, TASKS_THAT_START[type], sinceMs);
  const name = guestTypeAndVmid(type, vmid);
  if (upid === undefined) return probeAnswer('done', `${name} was not started since`);
  return probeAnswer(
    'absent',
    `${name} was started after its backup was begun, and what it wrote then would be lost. If it is still to be replaced, ask again`,
    upid,
  );
}
