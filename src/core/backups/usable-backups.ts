import type { BackupClaim } from '../chat/claims.ts';
import { isOwnBackup } from './backup-owner.ts';
import type { Backup } from './backups.ts';

/**
 * Says which backups can be relied on, for commands and for monitoring alike. Every `Backup` is finished, since
 * `backupsFrom` lets no other in.
 */

/** Says why a backup may not restore. The result is undefined if nothing speaks against it. */
export function describeBackupDamage({ verified, lacksChunks }: Backup): string | undefined {
  if (verified === 'failed') return 'its verification failed';
  return lacksChunks ? 'the Backup Server has lost some of its data' : undefined;
}

/** An intact backup may still be another guest's. One without a time cannot be ranked among the others. */
export const isIntactBackup = (backup: Backup): boolean => describeBackupDamage(backup) === undefined && backup.at > 0;

export const isUsableBackup = (backup: Backup): boolean => isIntactBackup(backup) && isOwnBackup(backup);

export function newestUsableBackup(backups: readonly Backup[]): Backup | undefined {
  return backups.filter(isUsableBackup).toSorted((a, b) => b.at - a.at)[0];
}

export function withLostChunks(backups: readonly Backup[], volids: readonly string[] = []): readonly Backup[] {
  if (volids.length === 0) return backups;
  const damaged = new Set(volids);
  return backups.map((backup) => (damaged.has(backup.volid) ? { ...backup, lacksChunks: true } : backup));
}

/** A card that presents a backup as usable carries this claim. */
export const backupClaim = ({ vmid, at, storage }: Backup): BackupClaim => ({
  kind: 'usable-backup',
  vmid,
  at,
  storage,
});

export const backupClaims = (backups: readonly (Backup | undefined)[]): readonly BackupClaim[] =>
  backups.flatMap((backup) => (backup ? backupClaim(backup) : []));
