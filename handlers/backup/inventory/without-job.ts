import { needsNoBackupJob } from '../../../src/core/alerts/accepted.ts';
import type { Exception } from '../../../src/core/alerts/exception-record.ts';
import type { BackupJob, Guest } from '../../../src/core/cluster/cluster.ts';
import { backupJobIncludes } from '../../../src/core/pve/backup-jobs.ts';

/** Splits the guests that are in no enabled job into those that need one and those that are exempt. */
export function guestsWithoutJob(
  guests: readonly Guest[],
  jobs: readonly BackupJob[],
  exceptions: readonly Exception[],
) {
  const all = guests.filter((guest) => !jobs.some((job) => job.enabled && backupJobIncludes(job, guest)));
  const groups = Object.groupBy(all, (guest) => (needsNoBackupJob(exceptions, guest) ? 'exempt' : 'jobless'));
  return { jobless: [], exempt: [], ...groups };
}
