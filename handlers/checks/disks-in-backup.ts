import { type CheckContext, defineCheck } from '../../src/core/changes/check.ts';
import { lacking } from '../../src/core/chat/sole-copies.ts';
import { throwRefusal } from '../../src/core/failure.ts';
import { isReattachedBy } from '../../src/core/operations/disk/reattach.ts';
import type { PlanDanger } from '../../src/core/plans/plan.ts';
import { hasTrait } from '../../src/core/pve/storage-types.ts';
import { diskLabel, whyNodePathsNeedRoot } from '../../src/core/recovery/needs-root.ts';
import { cardText } from '../../src/core/text/card-text.ts';
import { formatBytes } from '../../src/core/text/format.ts';
import {
  emptyDisksLines,
  lackingDisks,
  nodePathsNotRestored,
  nodePathsNotRestoredLines,
} from '../guest/restore/left-out.ts';
import { isRestore, type PlannedRestore, readPlannedRestores, restoreCommandText } from './changes/restores.ts';

/** A backup may lack the data of a disk, and never holds that of a bind mount. */
export const disksInBackupCheck = defineCheck({
  name: 'disks-in-backup',
  kinds: ['create', 'replace'],
  concerns: isRestore,
  async inspect(changes, context) {
    const restores = await readPlannedRestores(changes, context);
    for (const restore of restores) if (!restore.isCopy) assertNoNodePaths(restore);
    await Promise.all(restores.map((restore) => assertDisksCanBeMade(restore, context)));
    return { risks: restores.flatMap((restore) => missingDataDangers(restore, context)) };
  },
});

function assertNoNodePaths({ archived, asRoot, change, present }: PlannedRestore): void {
  const inBackup = archived.disks.filter(({ storage }) => storage === undefined);
  const inUse = present?.volumes.filter(({ volid }) => volid.startsWith('/')) ?? [];
  const why = whyNodePathsNeedRoot(change.type, [...inBackup, ...inUse].map(diskLabel));
  if (!why) return;
  const details = [cardText`To restore a copy without them instead: ${restoreCommandText(change)}`];
  throwRefusal('no-privilege', { why, next: asRoot, details });
}

/**
 * Proxmox allocates a container's new disks beside its old ones. If that fails, the restore is lost. Before
 * pve-container 6.1.24, it then even deletes the configuration and leaves the old disks behind (source).
 */
async function assertDisksCanBeMade(
  { archived, change: { given, kind, node, type } }: PlannedRestore,
  { everything }: CheckContext,
): Promise<void> {
  const onStorages = archived.disks.filter(({ storage }) => type === 'lxc' && storage !== undefined);
  for (const [id, disks] of Map.groupBy(onStorages, ({ key }) => (given[key] ?? given['storage'])?.split(':')[0])) {
    const storage = (await everything.storages(node)).find((candidate) => candidate.id === id);
    // A subvolume or a folder needs no size.
    if (!storage || hasTrait(storage.type, 'subvolumes') || hasTrait(storage.type, 'image-files')) continue;
    const unsized = disks.find(({ size }) => size === 0);
    if (unsized)
      throwRefusal('conflict', {
        why: `The backup names no size for ${unsized.key}, and ${storage.id} (${storage.type}) makes no disk without one`,
        next: 'restore the backup to a storage on ZFS or in a directory',
      });
    const needs = disks.reduce((sum, { size }) => sum + size, 0);
    if (!hasTrait(storage.type, 'thick') || storage.free === undefined || needs <= storage.free) continue;
    const when = kind === 'replace' ? 'before Proxmox deletes the old ones' : 'at once';
    const why = `The new disks need ${formatBytes(needs)} ${when}, and ${storage.id} (thick LVM) has ${formatBytes(storage.free)} free`;
    throwRefusal('conflict', { why, next: 'free space there, or restore the backup to another storage' });
  }
}

function missingDataDangers(
  { archived, change: { type, vmid } }: PlannedRestore,
  { plan }: CheckContext,
): readonly PlanDanger[] {
  const kept = archived.disks.map(({ key }) => key).filter((key) => isReattachedBy(plan, vmid, key));
  const lines = emptyDisksLines(type, lackingDisks(archived, kept));
  const claims = archived.disks
    .filter(({ key, held }) => !held && !kept.includes(key))
    .map(({ key }) => lacking({ vmid, disk: key, isWhole: true }));
  return [
    ...lines.map((says) => ({ code: 'not-in-backup' as const, says, vmid, claims })),
    ...nodePathsNotRestoredLines(type, nodePathsNotRestored(type, archived)).map((says) => ({
      code: 'bind-mounts' as const,
      says,
      vmid,
    })),
  ];
}
