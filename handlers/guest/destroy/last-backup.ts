import { describeLostChunks } from '../../../src/core/backups/usable-backups.ts';
import type { Fact } from '../../../src/core/chat/card.ts';
import type { GuestDetail, Volume } from '../../../src/core/cluster/cluster.ts';
import type { PlanContext } from '../../../src/core/commands/command.ts';
import { throwRefusal, unlessFailed } from '../../../src/core/failure.ts';
import { lastBackupGate, lastBackupStep } from '../../../src/core/operations/last-backup.ts';
import type { PlanGuard, PlannedStep } from '../../../src/core/plans/plan.ts';
import { backupJobIncludes } from '../../../src/core/pve/backup-jobs.ts';
import { isCdOrCloudInit, isUnusedDisk } from '../../../src/core/pve/volumes.ts';
import { cardText, commandText } from '../../../src/core/text/card-text.ts';
import { assertNoBackupRuns } from '../../backup/destination/storage.ts';
import { clusterForNotes } from '../../backup/inventory/owners.ts';
import { volumesNotBackedUp } from '../backups.ts';
import { volumesDeletedWithGuest } from '../own-disks.ts';
import { assertNoExcludedData } from '../restore/excluded-folders.ts';
import { searchPxarExcludes } from '../restore/pxar-excludes.ts';
import { prefetchForSafetyBackup } from '../restore/safety-backup.ts';
import { chooseSafetyStorage } from '../restore/safety-storage.ts';
import { type ChunkProof, NO_PROOF, type PlannedProof, planChunkProof } from './chunk-proof.ts';

/** `destroy … backup:yes` first makes a protected backup of all that it will delete: the last backup. */

export interface LastBackup {
  readonly storage: string;
  readonly guards: readonly PlanGuard[];
  readonly proof: PlannedProof;
  /** What it may lack. */
  readonly doubts: readonly Fact[];
  readonly step: PlannedStep;
  /** Each step that deletes something must have it. */
  readonly gate: NonNullable<PlannedStep['gate']>;
}

const WITHOUT_BACKUP = 'destroy it without a last backup: leave backup: out';

/** `approved` is the storage of the plan that was approved. */
export async function planLastBackup(
  guest: GuestDetail,
  approved: string | undefined,
  context: PlanContext<ChunkProof>,
): Promise<LastBackup> {
  const { everything } = context;
  const disks = volumesDeletedWithGuest(guest).filter(({ volid }) => !isCdOrCloudInit(volid));
  assertBackupHoldsAll(disks, guest);
  prefetchForSafetyBackup(guest, context);
  const [allJobs = [], cluster] = await Promise.all([
    unlessFailed(() => everything.backupJobs(), 'no-privilege'),
    clusterForNotes(guest.vmid, everything),
  ]);
  await assertNoExcludedData(guest, context, WITHOUT_BACKUP);
  const idleGuard = await assertNoBackupRuns(guest.node, context);
  const jobs = allJobs.filter((job) => backupJobIncludes(job, guest));
  const request = { guest, disks, jobs, approved, orElse: WITHOUT_BACKUP };
  const { id: storage, guards, isDoubtful, isBackupServer } = await chooseSafetyStorage(request, context);
  if (isDoubtful)
    throwRefusal('conflict', {
      why: `${describeLostChunks(storage)} The last backup could reuse damaged chunks`,
      next: cardText`make a backup with ${commandText('backup run', { vmid: guest.vmid, storage })}, verify it on the Backup Server, and ask again`,
    });
  const compress = jobs.find((job) => job.storage === storage)?.compress ?? 'zstd';
  const doubts = isBackupServer ? await searchPxarExcludes(guest, context, 'last backup') : [];
  const proof = isBackupServer ? await planChunkProof(guest, storage, context) : NO_PROOF;
  const keys = disks.map(({ key }) => key);
  return {
    storage,
    guards: [idleGuard, ...guards],
    proof,
    doubts,
    step: lastBackupStep(guest, { storage, compress, cluster }, keys),
    gate: lastBackupGate(
      guest,
      storage,
      guest.volumes.map(({ volid }) => volid).sort(),
      proof.intent.awaitsVerification,
    ),
  };
}

/** A destroy also deletes the unused disks, which no backup holds. */
function assertBackupHoldsAll(disks: readonly Volume[], { vmid }: GuestDetail): void {
  if (disks.length === 0) throwRefusal('conflict', { why: 'The guest has no disk to back up', next: WITHOUT_BACKUP });
  const unused = disks.filter(isUnusedDisk);
  if (unused.length > 0)
    throwRefusal('conflict', {
      why: `No backup holds an unused disk, and ${unused.map(({ volid }) => volid).join(', ')} would be deleted`,
      next: cardText`attach it or remove it first: ${commandText('disk list', { vmid })}. Or ${WITHOUT_BACKUP}`,
    });
  const leftOut = volumesNotBackedUp(disks);
  if (leftOut.length > 0)
    throwRefusal('conflict', {
      why: `No backup holds ${leftOut.join(', ')}, and that would be deleted`,
      next: `in Proxmox, tick Backup for it or take it from ${vmid}. Or ${WITHOUT_BACKUP}`,
    });
}
