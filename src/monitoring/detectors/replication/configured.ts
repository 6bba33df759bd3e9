import { z } from 'zod';
import { flag, maybe, name, num, once, orElse, rows, text } from '../read.ts';

/** `/cluster/replication`, read. A job counts as there by its id alone. */

const configuredJob = z.object({
  id: name,
  guest: maybe(num),
  source: maybe(name),
  target: maybe(name),
  schedule: maybe(text),
  disable: orElse(flag, false),
  remove_job: maybe(text),
});
export type ConfiguredJob = z.output<typeof configuredJob>;

export const configuredJobs = once((data): readonly ConfiguredJob[] => rows(configuredJob, data));

/** Those that say what they copy, and where to. */
export const wholeJobs = (data: unknown) =>
  configuredJobs(data).filter(
    (job): job is ConfiguredJob & { guest: number; target: string } =>
      job.guest !== undefined && job.target !== undefined,
  );
