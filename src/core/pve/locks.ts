import type { Upid } from './upid.ts';

/** A lock outlives a task that failed or was killed. Only a task that still runs will lift it. */

/** A hibernated VM keeps this lock, without any task, until it is started. */
export const HIBERNATED_LOCK = 'suspended';

/** A console is a task of its guest too, and may stay open for days. */
const CONSOLE_TASKS = ['vncproxy', 'spiceproxy', 'termproxy'];

/** Whether this running task may hold the guest's lock (pve-container 6.1, qemu-server 9.2, source). */
export function taskExplainsLock(
  { type, id, node }: Pick<Upid, 'type' | 'id' | 'node'>,
  guest: { readonly vmid: number; readonly node: string; readonly lock?: string },
): boolean {
  // A backup of several guests names none.
  if (type === 'vzdump') return guest.lock === 'backup' && node === guest.node && ['', `${guest.vmid}`].includes(id);
  // The task of a clone has the number of its original, which may be on another node.
  if (type === 'qmclone' && guest.lock === 'clone') return true;
  if (type === 'vzclone' && guest.lock === 'create') return true;
  // A disk that goes to another guest names both: `101-mp0>102-mp1`.
  return !CONSOLE_TASKS.includes(type) && id.split('>').some((end) => end.split('-')[0] === `${guest.vmid}`);
}
