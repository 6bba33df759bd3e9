import { DateTime } from 'luxon';
import { END_HOUR, type TestDeadline } from '../../../src/core/backups/restore-tests/verdict.ts';
import { MINUTE, toMs } from '../../../src/core/basics/time-units.ts';
import type { BackupJob } from '../../../src/core/cluster/cluster.ts';

/** Nobody can tell how long a restore takes. So a scheduled test is begun, and stopped when its time is up. */

/** Stopping a test and removing its copy may take this long. */
const REMOVAL_MS = toMs(5 * MINUTE);
/** With less time than this, no test is begun. */
export const SHORTEST_TEST_MS = toMs(5 * MINUTE);

/** Times are epoch milliseconds. */
export function endOfNight(now: number, zone: string): number {
  const end = DateTime.fromMillis(now, { zone }).set({ hour: END_HOUR }).startOf('hour');
  return (end.toMillis() > now ? end : end.plus({ days: 1 })).toMillis();
}

type Job = Pick<BackupJob, 'id' | 'nextRun'>;

export function nextJobOf(jobs: readonly Job[], now: number): { readonly id: string; readonly at: number } | undefined {
  const coming = jobs.map(({ id, nextRun = 0 }) => ({ id, at: toMs(nextRun) })).filter(({ at }) => at > now);
  return coming.sort((a, b) => a.at - b.at)[0];
}

/** `jobs` are those that would back the copy up. */
export function deadlineOfTest(jobs: readonly Job[], now: number, zone: string): TestDeadline {
  const [end, job] = [endOfNight(now, zone), nextJobOf(jobs, now)];
  return job && job.at - REMOVAL_MS < end ? { at: job.at - REMOVAL_MS, job: job.id } : { at: end };
}
