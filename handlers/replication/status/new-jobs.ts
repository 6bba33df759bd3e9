import { MINUTE } from '../../../src/core/basics/time-units.ts';
import type { ClusterReader, ReplicationJob } from '../../../src/core/cluster/cluster.ts';
import { replicationHealth } from '../../../src/core/pve/replication-health.ts';
import { mapWithLimit } from '../../../src/core/waiting/slices.ts';
import { answerOf, attempt } from '../../cluster/reading/attempt.ts';
import type { ReplicationJobStates } from './job-states.ts';

/** A node runs one job after the other, so the first run of a new one may wait for the others. */
const FIRST_RUN_WITHIN = 15 * MINUTE;
/** Each job costs a request. */
const MAX_ASKED = 30;

/** Returns the jobs that have not run yet because their guest was only just created. */
export async function findJobsOfNewGuests(
  jobs: readonly ReplicationJob[],
  { byJob }: ReplicationJobStates,
  now: number,
  { reader, zone }: { readonly reader: ClusterReader; readonly zone: string },
): Promise<readonly ReplicationJob[]> {
  const neverRun = jobs.filter((job) => {
    const state = byJob.get(job.id);
    return state !== undefined && replicationHealth({ ...job, ...state }, now, zone) === 'never-synced';
  });
  const found = await mapWithLimit(neverRun.slice(-MAX_ASKED), async (job) => {
    const guest = (await reader.guests()).find(({ vmid }) => vmid === job.guest);
    if (!guest) return [];
    const createdAt = answerOf(await attempt(() => reader.guestCreatedAt(guest, Math.floor(now) - FIRST_RUN_WITHIN)));
    return createdAt === undefined ? [] : [job];
  });
  return found.flat();
}
