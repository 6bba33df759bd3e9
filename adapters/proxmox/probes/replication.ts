import type { ProbeAnswer, ReplicationJob, StepTrace } from '../../../src/core/cluster.ts';
import { ReplicationJobRow, ReplicationStateRow } from '../../../src/core/pve/answers/replication.ts';
import { toSeconds } from '../../../src/core/time-units.ts';
import type { ReadOnlyClient } from '../client.ts';
import { apiReads } from '../endpoints.ts';
import { fetchAnswer } from '../fetch-answer.ts';
import { replicationJobFrom } from '../replication.ts';
import { hasMarkOfRun, type ProbeOfKind } from './evidence.ts';
import { probeAnswer, stepStartOnNodeMs, type TimedTrace, unlessNotFound } from './lookups.ts';

/** The job is asked for by id, since the list hides jobs of guests that we may not see; a single one says 403. */
async function findJob(client: ReadOnlyClient, id: string): Promise<ReplicationJob | undefined> {
  const row = await unlessNotFound(fetchAnswer(client, apiReads.replicationJob(id), ReplicationJobRow));
  return row && replicationJobFrom(row);
}

export async function probeReplicationExists(
  client: ReadOnlyClient,
  wanted: ProbeOfKind<'replication-exists'>,
  trace: StepTrace,
): Promise<ProbeAnswer> {
  const job = await findJob(client, wanted.id);
  if (!job) return probeAnswer('absent', `there is no replication job ${wanted.id}`);
  const evidence = `replication job ${wanted.id} goes to ${job.target}`;
  if (job.removing) return probeAnswer('absent', `${evidence}, but is marked for removal`);
  if (job.target !== wanted.target) return probeAnswer('absent', `${evidence}, not to ${wanted.target}`);
  if (hasMarkOfRun(job.comment, trace)) return probeAnswer('done', `${evidence} and carries our mark`);
  return probeAnswer('already', `${evidence} without our mark`);
}

/** Deleting only marks; the entry goes with the scheduler's next round, and its id is taken until then. */
export async function probeReplicationMarkedForRemoval(
  client: ReadOnlyClient,
  wanted: ProbeOfKind<'replication-gone'>,
): Promise<ProbeAnswer> {
  const job = await findJob(client, wanted.id);
  if (!job) return probeAnswer('already', `there is no replication job ${wanted.id}`);
  if (job.removing) return probeAnswer('done', `replication job ${wanted.id} is marked for removal`);
  return probeAnswer('absent', `replication job ${wanted.id} to ${job.target} is still there`);
}

/** The scheduler deletes the copy first and the job after it; a target that is off keeps both (PVE 9.2, source). */
export async function probeReplicationAndCopyDeleted(
  client: ReadOnlyClient,
  wanted: ProbeOfKind<'replication-removed'>,
): Promise<ProbeAnswer> {
  const job = await findJob(client, wanted.id);
  if (!job) return probeAnswer('done', `replication job ${wanted.id} and its copy are gone`);
  return probeAnswer('absent', `${job.target} has not deleted its copy (job ${wanted.id})`);
}

export async function probeReplicationStays(
  client: ReadOnlyClient,
  wanted: ProbeOfKind<'replication-stays'>,
): Promise<ProbeAnswer> {
  const job = await findJob(client, wanted.id);
  if (!job && wanted.target === undefined) return probeAnswer('already', `there is no replication job ${wanted.id}`);
  if (!job) return probeAnswer('absent', `there is no replication job ${wanted.id}`);
  if (job.removing) return probeAnswer('absent', `replication job ${wanted.id} is marked for removal`);
  const hasWantedTarget = wanted.target === undefined || job.target === wanted.target;
  return probeAnswer(hasWantedTarget ? 'already' : 'absent', `replication job ${wanted.id} goes to ${job.target}`);
}

/** Proxmox does not record who enabled or disabled a job, so the answer is never `done`, only `already`. */
export async function probeReplicationDisabled(
  client: ReadOnlyClient,
  wanted: ProbeOfKind<'replication-disabled'>,
): Promise<ProbeAnswer> {
  const job = await findJob(client, wanted.id);
  if (!job) return probeAnswer('unknown', `there is no replication job ${wanted.id}`);
  const evidence = `replication job ${wanted.id} is ${job.disabled ? 'disabled' : 'enabled'}`;
  return probeAnswer(job.disabled === wanted.want ? 'already' : 'absent', evidence);
}

/**
 * A replication has no task (PVE 8.4 and 9.2): only the times of the last try and of the last copy tell, by the
 * source's clock.
 */
export async function probeReplicationRan(
  client: ReadOnlyClient,
  { node, id }: ProbeOfKind<'replication-ran'>,
  trace: TimedTrace,
): Promise<ProbeAnswer> {
  const since = Math.floor(toSeconds(await stepStartOnNodeMs(client, node, trace)));
  const state = await unlessNotFound(fetchAnswer(client, apiReads.replicationStatus(node, id), ReplicationStateRow));
  if (!state)
    return probeAnswer('unknown', `${node} has no replication job ${id}: its guest has moved, or it was removed`);
  const { last_sync: lastSync, last_try: lastTry, fail_count: failCount } = state;
  if (lastSync >= since && lastSync > 0) return probeAnswer('done', `replication job ${id} has copied since`);
  if (state.pid !== undefined) return { ...probeAnswer('unknown', `replication job ${id} is copying`), underWay: true };
  if (lastTry >= since && failCount > 0)
    return probeAnswer('absent', `replication job ${id} was tried and failed: ${state.error ?? 'no reason given'}`);
  // When a run is requested, Proxmox forgets the time of the last try until the next round of the scheduler.
  if (lastTry === 0)
    return {
      ...probeAnswer('unknown', `replication job ${id} waits for the next minute of the scheduler`),
      underWay: true,
    };
  return probeAnswer('absent', `replication job ${id} has not run since`);
}
