import type { BackupJob, Guest, Storage } from '../../../src/core/cluster.ts';
import { backupJobIncludes } from '../../../src/core/pve/backup-jobs.ts';
import { backupJobStorage } from '../inventory/storages.ts';

/** The key is the node. A node that did not answer is missing. */
export type StoragesByNode = ReadonlyMap<string, readonly Storage[]>;

/**
 * Says what a move to `node` does to the backups of a guest. `working` are the jobs that back it up there. `ended` are
 * those that back it up now, and whose storage would get no backup of it any more.
 */
export function jobsEndedByMove(
  guest: Guest,
  node: string,
  jobs: readonly BackupJob[],
  storages: StoragesByNode,
): { readonly ended: readonly BackupJob[]; readonly working: readonly BackupJob[] } {
  const hasStorage = (job: BackupJob, nodeName: string) =>
    storages.get(nodeName)?.some(({ id, active }) => id === backupJobStorage(job) && active) ?? true;
  const workingOn = (nodeName: string) =>
    jobs.filter(
      (job) => job.enabled && backupJobIncludes(job, { ...guest, node: nodeName }) && hasStorage(job, nodeName),
    );
  const working = workingOn(node);
  const ended = workingOn(guest.node).filter(
    (job) => !working.some((other) => backupJobStorage(other) === backupJobStorage(job)),
  );
  return { ended, working };
}
