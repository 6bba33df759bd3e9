import type { Upid } from './upid.ts';

/** A lock outlives a task that failed or was killed. Only a task that still runs will lift it. */

/** A hibernated VM keeps this lock, without any task, until it is started. */
export const HIBERNATED_LOCK = 'suspended';

/**
 * `unlock` lifts these locks. This is what the work behind each leaves when it is cut short (pve-container 6.1,
 * qemu-server 9.2, source).
 */
export const HALF_DONE: Readonly<Record<string, string>> = Object.assign(Object.create(null), {
  backup: 'That backup is incomplete. A snapshot named vzdump may be left, and the guest may still be frozen.',
  clone: 'The clone is incomplete: disks may be missing or half copied. Do not start it.',
  create: 'The creation or restore of the guest is incomplete: disks may be missing or half written. Do not start it.',
  destroyed: 'The guest was being destroyed: some of its disks may be gone.',
  disk: 'A disk was being moved or copied: half a copy may be left on the other storage.',
  fstrim: 'pct fstrim has no task, so it may still run. Its disks may still be mounted on the node.',
  migrate: 'Disks may be left on the other node or cluster of the migration. Check that it does not run there too.',
  rollback: 'Some disks may be rolled back and others not. Roll back again before you start it.',
  snapshot: 'The new snapshot may be on only some disks, and the guest may still be frozen. Do not roll back to it.',
  'snapshot-delete': 'The snapshot may be gone from some disks and still be listed. Do not roll back to it.',
  suspending: 'The memory was not saved completely. The VM may be paused, and a state file may be left.',
});

/** A migration to another cluster can keep its source, which stays stopped with the lock `migrate`. */
export const CHECK_MIGRATION =
  'read the log of its migration in Proxmox. If the guest has moved to another cluster, keep this copy off or remove it. Otherwise, unlock it.';

/** A console is a task of its guest too, and may stay open for days. */
export const CONSOLE_TASKS = ['vncproxy', 'spiceproxy', 'termproxy'];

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
