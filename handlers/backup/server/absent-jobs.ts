import { backupJobStorage } from '../../../handlers/backup/inventory/storages.ts';
import type { DatastoreReport, ServerJobType } from '../../../src/core/backups/backup-server-report.ts';
import type { BackupJob, BackupStorage } from '../../../src/core/cluster/cluster.ts';

/** Says whether it matters that no job of a Backup Server verifies, prunes or collects garbage. */

/** Whether all backup jobs of the cluster that write to a datastore delete old backups themselves. */
export type PrunedByCluster = 'all' | 'not-all' | 'unknown';

export function judgeClusterPruning(
  jobs: readonly BackupJob[] | undefined,
  storages: readonly BackupStorage[],
): PrunedByCluster {
  const prunes = (jobs ?? []).flatMap((job) => {
    const storage = storages.find(({ id }) => id === backupJobStorage(job));
    if (!job.enabled || !storage) return [];
    // Without a rule of its own, a job follows that of its storage or node.
    return [job.keep === undefined ? undefined : job.keep !== 'all'];
  });
  if (prunes.includes(false)) return 'not-all';
  return prunes.length === 0 || prunes.includes(undefined) ? 'unknown' : 'all';
}

const WITHOUT_PRUNE_JOB: Readonly<Record<PrunedByCluster, string>> = {
  all: 'No prune job is needed for this cluster: its backup jobs delete their old backups.',
  'not-all': 'That nothing prunes matters: a backup job keeps every backup, so the datastore only grows.',
  unknown: 'That nothing prunes matters unless each backup job or its storage has a retention.',
};

const runsByItself = ({ jobs }: DatastoreReport, type: ServerJobType): boolean =>
  jobs.some((job) => job.type === type && job.next !== 'disabled' && job.next !== 'unscheduled');

const lacks = (datastore: DatastoreReport, type: ServerJobType): boolean =>
  datastore.state === 'open' && !datastore.unknownJobs.includes(type) && !runsByItself(datastore, type);

export const freesNoSpace = (datastore: DatastoreReport): boolean => lacks(datastore, 'gc');

export function describeAbsentJobs(
  datastore: DatastoreReport,
  pruned: PrunedByCluster,
  showsCounts: boolean,
): string[] {
  const lines: string[] = [];
  if (freesNoSpace(datastore))
    lines.push('Garbage collection has no schedule, so deleted backups free no space. Set one under Prune & GC Jobs.');
  if (lacks(datastore, 'verify')) {
    const counts = showsCounts ? datastore.verified : undefined;
    const areVerified = counts !== undefined && counts.passed > 0 && counts.never === 0;
    lines.push(
      areVerified
        ? 'That no job verifies matters little: its backups were verified. Only later damage would go unseen.'
        : 'That no job verifies matters: damage may only show when a backup is restored.',
    );
  }
  if (lacks(datastore, 'prune')) lines.push(WITHOUT_PRUNE_JOB[pruned]);
  return lines;
}
