import { damagedBackupDangers } from '../../../src/core/backups/shortfalls.ts';
import type { Backup, Volume } from '../../../src/core/cluster/cluster.ts';
import type { PlanDanger } from '../../../src/core/plans/plan.ts';
import { describeSkippedFiles } from '../../../src/core/pve/skipped-files.ts';
import { describeMissingImages } from '../restore/missing-images.ts';

/** A recovery from a backup has these dangers in its own cluster and on a spare alike. */

export function incompleteBackupDangers(backup: Backup): readonly PlanDanger[] {
  const damage = damagedBackupDangers(backup);
  return backup.skipped ? [...damage, { code: 'damaged-backup', says: describeSkippedFiles(backup.skipped) }] : damage;
}

/** `drives` are the CD drives whose image `node` lacks. */
export function emptiedDriveDangers(
  drives: readonly Pick<Volume, 'key' | 'volid'>[],
  node: string,
): readonly PlanDanger[] {
  if (drives.length === 0) return [];
  const says = `${describeMissingImages(drives, node)}, so the CD drive is emptied. A VM that boots from its CD fails without it.`;
  return [{ code: 'may-not-boot', says }];
}
