import { ReplicationJobRow, ReplicationStateRow } from '../../../core/pve/answers/replication.ts';
import { findReplicationCause, type ReplicationCause } from '../../../core/pve/replication-cause.ts';
import { isRealSyncTime, type ReplicationHealth, replicationHealth } from '../../../core/pve/replication-health.ts';
import { oncePerAnswer, readableRows } from '../read-answers.ts';

/** Reads the rows of replication jobs, and says what state a job is in and why it fails. */

/** Reads the answer of `/cluster/replication`. Its id alone is enough for a job to count as existing. */
export const configuredReplicationJobs = oncePerAnswer((data) => readableRows(ReplicationJobRow, data));

/** Returns the jobs that say which guest they copy, and where to. */
export const completeReplicationJobs = (data: unknown) =>
  configuredReplicationJobs(data).filter(
    (job): job is ReplicationJobRow & { guest: number; target: string } =>
      job.guest !== undefined && job.target !== undefined,
  );

/** A node lists the states of its jobs there. This captures the node. */
export const NODE_REPLICATION_PATH = /^\/nodes\/([^/]+)\/replication$/;

/** A job that has not run yet has a duration of 0. */
export type PolledReplicationJob = ReplicationStateRow & { target: string; duration: number };

export const readPolledReplicationJobs = oncePerAnswer((data): readonly PolledReplicationJob[] => {
  const jobs: PolledReplicationJob[] = [];
  for (const row of readableRows(ReplicationStateRow, data)) {
    const { id, target, duration = 0 } = row;
    if (/^\d+-\d+$/.test(id) && target !== undefined) jobs.push({ ...row, target, duration });
  }
  return jobs;
});

export interface ReplicationDiagnosis {
  readonly state: ReplicationHealth;
  /** It is in epoch seconds, and absent while the job is not tried because its target is offline. */
  readonly nextTry?: number;
  readonly rootCause?: ReplicationCause;
}

/** `log` is the log of the job's last try, where that was read. */
export function diagnoseReplicationJob(
  job: PolledReplicationJob,
  now: number,
  log: readonly string[] = [],
): ReplicationDiagnosis {
  const row = {
    removing: job.remove_job !== undefined,
    disabled: job.disable,
    running: job.pid !== undefined,
    failCount: job.fail_count,
    lastSync: job.last_sync,
    nextSync: job.next_sync,
    duration: job.duration,
  };
  const state = replicationHealth(row, now);
  if (job.fail_count <= 0) return { state };
  const nextTry = isRealSyncTime(job.next_sync) ? job.next_sync : undefined;
  return { state, nextTry, rootCause: findReplicationCause(log, job) };
}

/** Says whether the target may simply be unreachable. */
export const isTargetUnreachable = (cause?: ReplicationCause): boolean =>
  cause?.code === 'no-connection' || cause?.code === 'ssh-failed';
