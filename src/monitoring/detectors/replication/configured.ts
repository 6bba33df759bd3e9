import { ReplicationJobRow } from '../../../core/pve/answers/replication.ts';
import { oncePerAnswer, readableRows } from '../read-answers.ts';

/** Reads the answer of `/cluster/replication`. Its id alone is enough for a job to count as existing. */

export type ConfiguredReplicationJob = ReplicationJobRow;

export const configuredReplicationJobs = oncePerAnswer((data): readonly ConfiguredReplicationJob[] =>
  readableRows(ReplicationJobRow, data),
);

/** Returns the jobs that say which guest they copy, and where to. */
export const completeReplicationJobs = (data: unknown) =>
  configuredReplicationJobs(data).filter(
    (job): job is ConfiguredReplicationJob & { guest: number; target: string } =>
      job.guest !== undefined && job.target !== undefined,
  );
