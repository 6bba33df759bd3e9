import { isOwnBackup } from '../../../src/core/backups/backup-owner.ts';
import type { Backup, BackupJob, Storage } from '../../../src/core/cluster/cluster.ts';
import type { PlanContext } from '../../../src/core/commands/command.ts';

/**
 * A backup that the bot adds unasked is kept for long, so it must not show what the site has chosen to encrypt. Resolves
 * why the storage does not fit, or undefined. `backups` and `jobs` are those of the guest. Where one of its jobs writes
 * unencrypted backups anyway, one more shows nothing new.
 */
export async function whyNotEncrypted(
  { id }: Pick<Storage, 'id'>,
  { backups, jobs }: { readonly backups: readonly Backup[]; readonly jobs: readonly BackupJob[] },
  { everything }: Pick<PlanContext, 'everything'>,
): Promise<string | undefined> {
  const inUse = jobs.filter(({ enabled }) => enabled).map(({ storage }) => storage);
  if (inUse.includes(id)) return undefined;
  const encrypting = (await everything.backupStorages()).filter(({ encrypted }) => encrypted).map((one) => one.id);
  if (encrypting.includes(id)) return undefined;
  const own = backups.filter(isOwnBackup);
  // A storage that does not answer lists no backup, so its jobs count too.
  const isEncrypted =
    own.some((backup) => backup.isEncrypted) ||
    [...inUse, ...own.map(({ storage }) => storage)].some((storage) => encrypting.includes(storage ?? ''));
  return isEncrypted ? `The guest’s backups are encrypted, and one on ${id} would not be` : undefined;
}
