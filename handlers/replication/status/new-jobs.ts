import { MINUTE, toMs } from '../../../src/core/basics/time-units.ts';
import type { ClusterReader, ReplicationJob } from '../../../src/core/cluster/cluster.ts';
import type { ReadContext } from '../../../src/core/commands/command.ts';
import { isRestoredSinceRun, replicationHealth } from '../../../src/core/pve/replication-health.ts';
import { mapWithLimit } from '../../../src/core/waiting/slices.ts';
import { answerOf, attempt } from '../../cluster/reading/attempt.ts';
import type { ReplicationJobStates } from './job-states.ts';

/** A node runs one job after the other, so the first run of a new one may wait for the others. */
const FIRST_RUN_WITHIN = 15 * MINUTE;
/** Each job costs a request. */
const MAX_ASKED = 30;

interface Sources {
  readonly reader: ClusterReader;
  readonly records: Pick<ReadContext['records'], 'requests'>;
  readonly zone: string;
}

/** Returns the jobs that have not run yet because a request has only just added them, or their guest is that new. */
export async function findNewJobs(
  jobs: readonly ReplicationJob[],
  { byJob }: Pick<ReplicationJobStates, 'byJob'>,
  now: number,
  { reader, records, zone }: Sources,
): Promise<readonly ReplicationJob[]> {
  const neverRun = jobs.filter((job) => {
    const state = byJob.get(job.id);
    return (
      state !== undefined &&
      !isRestoredSinceRun(state) &&
      replicationHealth({ ...job, ...state }, now, zone) === 'never-synced'
    );
  });
  if (neverRun.length === 0) return [];
  const since = Math.floor(now) - FIRST_RUN_WITHIN;
  const recent = await records.requests({ cluster: reader.name, states: ['done'], endedSince: toMs(since) });
  // A plan reserves the id of each job that it adds.
  const reserved = new Set(recent.flatMap(({ plan }) => plan.reserves));
  const found = await mapWithLimit(neverRun.slice(-MAX_ASKED), async (job) => {
    if (reserved.has(`replication/${reader.name}/${job.id}`)) return [job];
    const guest = (await reader.guests()).find(({ vmid }) => vmid === job.guest);
    if (!guest) return [];
    const createdAt = answerOf(await attempt(() => reader.guestCreatedAt(guest, since)));
    return createdAt === undefined ? [] : [job];
  });
  return found.flat();
}
