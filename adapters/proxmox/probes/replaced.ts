import type { ProbeAnswer } from '../../../src/core/cluster.ts';
import { fromConfig } from '../../../src/core/pve/guest-config.ts';
import { readUpid, succeeded, wasKilled } from '../../../src/core/pve/upid.ts';
import { toMs } from '../../../src/core/time-units.ts';
import type { Asker } from '../client.ts';
import { guestWord } from '../endpoints.ts';
import { tasksOf } from '../tasks.ts';
import { type ProbeOfKind, stillRunning } from './evidence.ts';
import { answer, configOf, guestTaskType, ourTask, sinceOn, type Timed } from './lookups.ts';

/**
 * Only its task says how a restore over a guest went. One that failed has left a container as it was or gone, and a VM
 * without disks (Proxmox VE 8.4 and 9.2); one that was killed has left what nobody can use.
 */
export async function guestReplaced(
  client: Asker,
  wanted: ProbeOfKind<'guest-replaced'>,
  trace: Timed,
): Promise<ProbeAnswer> {
  const task = await ourTask(client, wanted, [guestTaskType(wanted.type, 'restore')], trace);
  if (task?.running) return stillRunning(task);
  const name = guestWord(wanted.type, wanted.vmid);
  if (!task) return answer('absent', `no task of ours has restored ${name}`);
  if (succeeded(task.exit)) return answer('done', `${name} was restored; its task ended: ${task.exit}`, task.upid);
  const config = await configOf(client, wanted);
  const killed = wasKilled(task.exit) || config?.['lock'] === 'create';
  if (killed) return answer('partial', `${name} is half restored: its task was killed`, task.upid);
  const deleted = 'Proxmox deleted its old disks, and then the restore failed';
  if (!config) return answer('absent', `${name} is GONE: ${deleted}`, task.upid);
  if (!fromConfig(config).volumes.some(({ storage }) => storage !== undefined))
    return answer('absent', `${name} has NO disks now: ${deleted}`, task.upid);
  return answer('absent', `${name} was NOT touched: the restore failed before Proxmox deleted anything`, task.upid);
}

const TASKS_THAT_START = { lxc: ['vzstart', 'vzrollback'], qemu: ['qmstart', 'qmrollback'] } as const;

/** Every start leaves a task on its node, also that of HA or of somebody at a shell (Proxmox VE 9.2, source). */
export async function guestUnused(
  client: Asker,
  wanted: ProbeOfKind<'guest-unused'>,
  trace: Timed,
): Promise<ProbeAnswer> {
  const { node, type, vmid } = wanted;
  const backupStart = readUpid(trace.upid)?.start;
  const sinceMs = backupStart === undefined ? await sinceOn(client, node, trace) : toMs(backupStart);
  const [upid] = await tasksOf(client, node, vmid, TASKS_THAT_START[type], sinceMs);
  const name = guestWord(type, vmid);
  if (upid === undefined) return answer('done', `${name} was not started since`);
  return answer(
    'absent',
    `${name} was started after its backup was begun, and what it wrote then would be lost. If it is still to be replaced, ask again`,
    upid,
  );
}
