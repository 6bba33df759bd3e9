import { ReplicationJobRow } from '../../../core/pve/answers/replication.ts';
import { once, rows } from '../read.ts';

/** `/cluster/replication`, read. A job counts as there by its id alone. */

export type ConfiguredJob = ReplicationJobRow;

export const configuredJobs = once((data): readonly ConfiguredJob[] => rows(ReplicationJobRow, data));

/** Those that say what they copy, and where to. */
export const wholeJobs = (data: unknown) =>
  configuredJobs(data).filter(
    (job): job is ConfiguredJob & { guest: number; target: string } =>
      job.guest !== undefined && job.target !== undefined,
  );
