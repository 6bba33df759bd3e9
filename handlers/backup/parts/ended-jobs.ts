import type { BackupJob, Guest, Storage } from '../../../src/core/cluster.ts';
import { covers } from '../../../src/core/pve/backup-jobs.ts';
import { storageOf } from './stores.ts';

/** By node; one that does not answer is missing. */
export type Storages = ReadonlyMap<string, readonly Storage[]>;

/** The jobs that back a guest up now, and whose storage gets no backup of it on that node; and those that work there. */
export function endedJobs(
  guest: Guest,
  node: string,
  jobs: readonly BackupJob[],
  storages: Storages,
): { readonly ended: readonly BackupJob[]; readonly working: readonly BackupJob[] } {
  const hasStorage = (job: BackupJob, on: string) =>
    storages.get(on)?.some(({ id, active }) => id === storageOf(job) && active) ?? true;
  const workingOn = (on: string) =>
    jobs.filter((job) => job.enabled && covers(job, { ...guest, node: on }) && hasStorage(job, on));
  const working = workingOn(node);
  const ended = workingOn(guest.node).filter((job) => !working.some((other) => storageOf(other) === storageOf(job)));
  return { ended, working };
}
