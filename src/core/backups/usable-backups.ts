import type { BackupClaim } from '../chat/claims.ts';
import { isOwnBackup } from './backup-owner.ts';
import type { Backup, LostChunks } from './backups.ts';

/**
 * Says which backups can be relied on, for commands and for monitoring alike. Damaged backups do not count, and
 * `backupsFrom` has already left out the unfinished ones.
 */

/** Says why a backup may not restore. The result is undefined if nothing speaks against it. */
export function describeBackupDamage({ verified, lacksChunks, failedToUnpack }: Backup): string | undefined {
  if (failedToUnpack) return 'a test or restore failed to unpack it';
  if (verified === 'failed') return 'its verification failed';
  if (verified === 'unknown') return 'its verification has a result that Bascule does not know';
  return lacksChunks ? 'the Backup Server has lost some of its data' : undefined;
}

/** An intact backup may still be another guest's. One without a time cannot be ranked among the others. */
export const isIntactBackup = (backup: Backup): boolean =>
  mayBeIntactBackup(backup) && !backup.isUnproven && !backup.failedToUnpack;

/** It is worth a try where a failure costs nothing, as for a copy. Unpacking may have failed on a node's bad memory. */
export const mayBeIntactBackup = (backup: Backup): boolean =>
  describeBackupDamage(backup.failedToUnpack ? { ...backup, failedToUnpack: undefined } : backup) === undefined &&
  backup.at > 0;

export const describeLostChunks = (storage: string): string =>
  `The datastore of ${storage} has damaged or lost chunks. A backup that may need them counts only after it passes a new verification.`;

/** Once a failed backup is deleted, the next one builds on the one before it, and takes over its bad chunks. */
export const REPAIR_ORDER =
  'back up again, then verify all backups of the guest on the Backup Server, without skipping verified ones. Delete those that fail only afterwards, or new backups take over the damage.';

export const isUsableBackup = (backup: Backup): boolean => isIntactBackup(backup) && isOwnBackup(backup);

/** One without the system disk is still good for the files on its other disks. */
export const canStartFrom = ({ missingDisk }: Backup): boolean => missingDisk === undefined;

export function newestUsableBackup(backups: readonly Backup[]): Backup | undefined {
  return backups.filter(isUsableBackup).toSorted((a, b) => b.at - a.at)[0];
}

/**
 * Backups share chunks, and a new one takes over those of the one before without looking for them (PBS 4.1). So once
 * garbage collection reports missing chunks, only a new verification says that a backup is whole.
 */
export function withLostChunks(backup: Backup, lost: LostChunks | undefined): Backup {
  if (!lost || (backup.verified === 'ok' && (backup.verifiedAt ?? 0) > lost.foundAt)) return backup;
  if (lost.volids.includes(backup.volid)) return { ...backup, lacksChunks: true };
  return backup.verified === 'failed' ? backup : { ...backup, isUnproven: true };
}

/**
 * A failed verification does the same to the backups of one guest on one storage. `failedAt` is when the last one began
 * that monitoring remembers. A later backup builds on the one before it, unless that has failed, so it counts if that does.
 */
export function withSharedDamage(backups: readonly Backup[], lost: LostChunks | undefined, failedAt = -1): Backup[] {
  const failed = backups.filter(({ verified }) => verified === 'failed');
  const began = Math.max(failedAt, ...failed.map(({ verifiedAt, at }) => verifiedAt ?? at));
  const judged = new Map<Backup, Backup>();
  let isBaseSound = false;
  for (const backup of began < 0 ? [] : backups.toSorted((a, b) => a.at - b.at)) {
    if (backup.verified === 'failed' || (isBaseSound && backup.at > began)) continue;
    // A backup that passed in that very task was read in full.
    const marked = withLostChunks(backup, { foundAt: began - 1, volids: [] });
    judged.set(backup, marked);
    isBaseSound = !marked.isUnproven;
  }
  return backups.map((backup) => withLostChunks(judged.get(backup) ?? backup, lost));
}

/** A card that presents a backup as usable carries this claim. */
export const backupClaim = ({ vmid, at, storage }: Backup): BackupClaim => ({
  kind: 'usable-backup',
  vmid,
  at,
  storage,
});

export const backupClaims = (backups: readonly (Backup | undefined)[]): readonly BackupClaim[] =>
  backups.flatMap((backup) => (backup && canStartFrom(backup) ? backupClaim(backup) : []));
