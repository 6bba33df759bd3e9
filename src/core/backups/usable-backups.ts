import { cachePerObject } from '../basics/cache-per-object.ts';
import type { BackupClaim } from '../chat/claims.ts';
import { cardText, commandText } from '../text/card-text.ts';
import { isOwnBackup } from './backup-owner.ts';
import type { Backup, LostChunks, ReadResult } from './backups.ts';
import { backupGroupOf, timeInVolid } from './read-results.ts';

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
  `The datastore of ${storage} has damaged or lost chunks. A backup that may need them counts only after it passes a new verification or test.`;

/** Once a failed backup is deleted, the next one builds on the one before it, and takes over its bad chunks. */
export const REPAIR_ORDER =
  'back up again, then verify all backups of the guest on the Backup Server, without skipping verified ones. Delete those that fail only afterwards, or new backups take over the damage.';

/** A site may have no verify job, so the doubt need not end by itself. */
export const howToProveBackups = (vmid: number) =>
  cardText`verify the backups on the Backup Server, without skipping verified ones, or test the newest: ${commandText('backup test', { vmid })}`;

export const isUsableBackup = (backup: Backup): boolean => isIntactBackup(backup) && isOwnBackup(backup);

/** One without the system disk is still good for the files on its other disks. */
export const canStartFrom = ({ missingDisk }: Backup): boolean => missingDisk === undefined;

export function newestUsableBackup(backups: readonly Backup[]): Backup | undefined {
  return backups.filter(isUsableBackup).toSorted((a, b) => b.at - a.at)[0];
}

/** When a backup last passed a verification, a test or a restore. It is 0 if that is not known. */
const lastPassedAt = ({ verified, verifiedAt = 0, readAt = 0 }: Partial<Backup>): number =>
  Math.max(verified === 'ok' ? verifiedAt : 0, readAt);

/**
 * Backups share chunks, and a new one takes over those of the one before without looking for them (PBS 4.1). So once
 * garbage collection reports missing chunks, only a new verification or test says that a backup is whole.
 */
export function withLostChunks(backup: Backup, lost: LostChunks | undefined): Backup {
  if (!lost || lastPassedAt(backup) > lost.foundAt) return backup;
  if (lost.volids.includes(backup.volid)) return { ...backup, lacksChunks: true };
  return backup.verified === 'failed' ? backup : { ...backup, isUnproven: true };
}

/** Where the server's verification and the bot's own result disagree, the later one decides. */
function withReadResult(backup: Backup, result: ReadResult | undefined): Backup {
  if (!result) return backup;
  if (!result.passed) return lastPassedAt(backup) > result.at ? backup : { ...backup, failedToUnpack: true };
  const isRepaired = backup.verified === 'failed' && result.at > (backup.verifiedAt ?? Infinity);
  return { ...backup, readAt: result.at, verified: isRepaired ? undefined : backup.verified };
}

const resultsByGroup = cachePerObject((results: readonly ReadResult[]) =>
  Map.groupBy(results, ({ volid }) => backupGroupOf(volid) ?? volid),
);

/**
 * A failed verification, test or restore does the same to the backups of one guest on one storage of a Backup Server.
 * `failedAt` is when the last failed verification began that monitoring remembers. A later backup builds on the one
 * before it, unless that has failed its verification, so it counts if that does.
 */
export function withSharedDamage(
  listed: readonly Backup[],
  lost: LostChunks | undefined,
  failedAt = -1,
  allResults: readonly ReadResult[] = [],
): Backup[] {
  const groups = new Set(listed.map(({ volid }) => backupGroupOf(volid) ?? volid));
  const results = [...groups].flatMap((group) => resultsByGroup(allResults).get(group) ?? []);
  const resultOf = new Map(results.map((result) => [result.volid, result]));
  const backups = listed.map((backup) => withReadResult(backup, resultOf.get(backup.volid)));
  // A backup that was pruned has handed its chunks on, good or bad.
  const pruned = results.filter(({ volid }) => !listed.some((backup) => backup.volid === volid));
  const chain: (Partial<Backup> & { at: number })[] = [
    ...backups,
    ...pruned.map(({ volid, passed, at }) => ({ at: timeInVolid(volid), readAt: passed ? at : 0 })),
  ];
  // A backup that passed in the very task that found the damage was read in full.
  const verifications = listed.filter(({ verified }) => verified === 'failed').map((one) => one.verifiedAt ?? one.at);
  const foundAt = Math.max(
    Math.max(failedAt, ...verifications) - 1,
    ...backups
      .filter((one) => one.failedToUnpack && backupGroupOf(one.volid))
      .map((one) => resultOf.get(one.volid)!.at),
    // An undated failure of a backup that is long gone must not discredit all that were verified before the upgrade.
    ...pruned.filter(({ passed }) => !passed).map(({ volid, at, isUndated }) => (isUndated ? timeInVolid(volid) : at)),
  );
  const isDamageKnown = failedAt >= 0 || foundAt >= 0;
  const unproven = new Set<Partial<Backup>>();
  let isSound = false;
  for (const backup of isDamageKnown ? chain.sort((a, b) => a.at - b.at) : []) {
    if (backup.verified === 'failed') continue;
    const hasPassed = (backup.verified === 'ok' || Boolean(backup.readAt)) && lastPassedAt(backup) > foundAt;
    isSound = hasPassed || (isSound && backup.at > foundAt + 1);
    if (!isSound) unproven.add(backup);
  }
  return backups.map((backup) => withLostChunks(unproven.has(backup) ? { ...backup, isUnproven: true } : backup, lost));
}

/** The verifications that end the doubt of a failed test. Unless they are kept, it returns when their backups are pruned. */
export function verificationsToKeep(backups: readonly Backup[], results: readonly ReadResult[]): ReadResult[] {
  return backups.flatMap(({ volid, verified, verifiedAt: at = 0 }) => {
    const known = resultsByGroup(results).get(backupGroupOf(volid) ?? volid) ?? [];
    if (verified !== 'ok' || known.some((one) => one.volid === volid && one.at >= at)) return [];
    const isAnswered = (failure: ReadResult) => known.some((one) => one.passed && timeInVolid(one.volid) > failure.at);
    const matters = known.some((one) => !one.passed && one.at < at && (one.volid === volid || !isAnswered(one)));
    return matters ? { volid, passed: true, at } : [];
  });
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
