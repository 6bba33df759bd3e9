import { isOwnBackup } from '../../../src/core/backups/backup-owner.ts';
import { mayBeIntactBackup } from '../../../src/core/backups/usable-backups.ts';
import type { Guest } from '../../../src/core/cluster/cluster.ts';
import { backupJobIncludes } from '../../../src/core/pve/backup-jobs.ts';
import type { BackupInventory } from '../../backup/inventory/all-backups.ts';
import { backupsByGuest } from '../../backup/inventory/backup-state.ts';
import { nameStorages } from '../../backup/inventory/silent-storages.ts';
import { backupJobStorage } from '../../backup/inventory/storages.ts';

/** Decides whether a guest has a backup that can be tested now. */

/**
 * Says why the guest's regular backups cannot be read now. A copy that somebody once made on another storage is no
 * stand-in for them.
 */
export function whyStorageIsAway(guest: Guest, { jobs = [], places }: BackupInventory): string | undefined {
  const written = jobs.filter((job) => job.enabled && backupJobIncludes(job, guest)).map(backupJobStorage);
  const storages = [...places.values()]
    .filter(({ node, storage }) => written.includes(storage.id) && (storage.shared || node === guest.node))
    .map(({ storage }) => storage);
  const [first] = storages;
  if (!first || storages.some(({ active }) => active)) return undefined;
  return `Storage ${first.id} ${first.disabled ? 'is disabled' : 'does not answer'} at the time of the tests`;
}

export function whyNoBackupToTest({ vmid }: Guest, inventory: BackupInventory): string | undefined {
  const own = (backupsByGuest(inventory.backups).get(vmid) ?? []).filter(isOwnBackup);
  if (own.length === 0) return describeNoBackup(inventory);
  const listed = own.filter(({ storage }) => inventory.isListed(storage, vmid) !== false);
  if (listed.length === 0) return 'The bot may not read its backups';
  return listed.some(mayBeIntactBackup) ? undefined : 'All its backups are damaged';
}

function describeNoBackup({ silent, unread }: BackupInventory): string {
  const [firstUnread] = unread;
  if (firstUnread) return `No backup was found, but not all storages could be read (${firstUnread})`;
  return silent.length > 0 ? `No backup was found, but ${nameStorages(silent)} is unreachable` : 'No backup was found';
}
