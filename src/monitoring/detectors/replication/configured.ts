import { ReplicationJobRow } from '../../../core/pve/answers/replication.ts';
import { once, rows } from '../read.ts';

/** Reads the answer of `/cluster/replication`. Its id alone is enough for a job to count as existing. */

export type ConfiguredJob = ReplicationJobRow;

export const configuredJobs = once((data): readonly ConfiguredJob[] => rows(ReplicationJobRow, data));

/** Returns the jobs that say which guest they copy, and where to. */
export const wholeJobs = (data: unknown) =>
  configuredJobs(data).filter(
    (job): job is ConfiguredJob & { guest: number; target: string } =>
      job.guest !== undefined && job.target !== undefined,
  );
