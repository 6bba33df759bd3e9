import type { Volume } from '../cluster/guests.ts';
import type { PlanDanger } from '../plans/plan.ts';
import { describeSkippedFiles } from '../pve/skipped-files.ts';
import { isCdOrCloudInit } from '../pve/volumes.ts';
import type { ArchivedGuest, Backup } from './backups.ts';
import { describeLostChunks, isIntactBackup } from './usable-backups.ts';

/** A reason why a backup would not bring a guest back as it is now. `lacks` names the files or disks. */
export type Shortfall = Pick<PlanDanger, 'code' | 'says'> & { readonly lacks?: readonly string[] };

/**
 * Judges whether a backup is the guest's own, undamaged and complete, and holds each of `disks`. If the archive was
 * not opened, the disks' current settings stand in for it.
 */
export function backupShortfalls(backup: Backup, disks: readonly Volume[] = [], archived?: ArchivedGuest): Shortfall[] {
  const found: Shortfall[] = [...otherOwnerDangers(backup), ...damagedBackupDangers(backup)];
  const { skipped } = backup;
  if (skipped) found.push({ code: 'damaged-backup', says: describeSkippedFiles(skipped), lacks: skipped });
  const lacks = disksNotInBackup(disks, archived);
  if (lacks.length > 0)
    found.push({ code: 'not-in-backup', says: `The backup does not hold ${lacks.join(', ')}.`, lacks });
  return found;
}

/** Names those of `disks` whose data a backup does not hold. Without the archive, their settings stand in for it. */
export function disksNotInBackup(disks: readonly Volume[], archived?: ArchivedGuest): readonly string[] {
  const saved = (archived?.setup.volumes ?? disks).filter(
    ({ notBackedUp, volid }) => !notBackedUp && !isCdOrCloudInit(volid),
  );
  return disks
    .filter((disk) => disk.storage && !isCdOrCloudInit(disk.volid) && !saved.some((one) => isSameDisk(one, disk)))
    .map(({ key, mountpoint, volid }) => `${key} ${mountpoint ?? volid}`);
}

/** A move or a restore gives a disk another volume, and attaching it elsewhere gives it another key. */
const isSameDisk = (one: Volume, other: Volume): boolean =>
  one.volid === other.volid || (one.key === other.key && one.mountpoint === other.mountpoint);

export function otherOwnerDangers({ owner, twin, vmid }: Backup): readonly PlanDanger[] {
  if (owner && twin?.maker === 'there')
    return [{ code: 'backup-owner', says: 'The copy of this guest in another cluster has made this backup.' }];
  const texts = {
    'another-cluster': `This backup belongs to a guest that another cluster has under the number ${vmid}.`,
    'earlier-guest': `This backup belongs to an earlier guest with the number ${vmid}.`,
    unknown: `The owner of this backup is unknown: it may belong to another cluster's guest with the number ${vmid}.`,
  };
  return owner ? [{ code: 'backup-owner', says: texts[owner] }] : [];
}

export function damagedBackupDangers(backup: Backup): readonly PlanDanger[] {
  if (isIntactBackup(backup)) return [];
  if (backup.failedToUnpack)
    return [{ code: 'damaged-backup', says: 'This backup is damaged: a test or restore failed to unpack it.' }];
  if (backup.isUnproven)
    return [{ code: 'damaged-backup', says: `This backup may be damaged. ${describeLostChunks(backup.storage)}` }];
  return [{ code: 'damaged-backup', says: 'The backup server found this backup damaged: data may be missing.' }];
}
