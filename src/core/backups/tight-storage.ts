import type { Storage } from '../cluster/cluster.ts';

/** Proxmox prunes a guest only after its backup has succeeded (pve-manager 9.3, source), so no retention frees a full storage. */

export const TIGHT = 0.85;

export const fullness = ({ free, total }: Storage): number => (total && free !== undefined ? 1 - free / total : 0);

/** A large backup fails on a storage that is far from full. A Backup Server writes only what has changed. */
export const isTightForBackups = (storage: Storage, largestBackup: number): boolean =>
  fullness(storage) >= TIGHT || (storage.type !== 'pbs' && storage.free !== undefined && storage.free < largestBackup);

export const RETENTION_FREES_NO_ROOM =
  'A shorter retention frees no room now: Proxmox prunes a guest only after its backup has succeeded.';

export function howToFreeBackupStorage({ type }: Pick<Storage, 'type'>): string {
  const first = 'delete older backups first, but never a guest’s newest good one';
  if (type === 'pbs')
    return `${first}. On the Backup Server: the datastore → Content → Prune. The room returns only after a garbage collection, a day later.`;
  return `${first}. In Proxmox: the storage → Backups → Prune group.`;
}
