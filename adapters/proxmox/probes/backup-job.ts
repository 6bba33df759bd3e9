import type { ProbeAnswer } from '../../../src/core/cluster.ts';
import { hasMarker } from '../../../src/core/pve/guest-config.ts';
import { fetchBackupJob } from '../backup-job-members.ts';
import type { ReadOnlyClient } from '../client.ts';
import { hasMarkOfRun, type ProbeOfKind } from './evidence.ts';
import { probeAnswer, type TimedTrace } from './lookups.ts';

export async function probeBackupJobMade(
  client: ReadOnlyClient,
  { job: id }: ProbeOfKind<'backup-job-made'>,
  trace: TimedTrace,
): Promise<ProbeAnswer> {
  const job = await fetchBackupJob(client, id);
  if (!job) return probeAnswer('absent', `there is no backup job ${id}`);
  if (hasMarkOfRun(job.comment, trace)) return probeAnswer('done', `backup job ${id} carries our mark`);
  return probeAnswer('already', `somebody else made a backup job ${id}`);
}

export async function probeBackupJobGone(
  client: ReadOnlyClient,
  { job: id, marker }: ProbeOfKind<'backup-job-gone'>,
): Promise<ProbeAnswer> {
  const job = await fetchBackupJob(client, id);
  if (!job) return probeAnswer('done', `there is no backup job ${id}`);
  if (marker !== undefined && !hasMarker(job.comment, marker))
    return probeAnswer('unknown', `there is a backup job ${id}, but without the mark of the one that was approved`);
  return probeAnswer('absent', `backup job ${id} is still there`);
}

export async function probeBackupJobRuns(
  client: ReadOnlyClient,
  { job: id, schedule }: ProbeOfKind<'backup-job-runs'>,
): Promise<ProbeAnswer> {
  const job = await fetchBackupJob(client, id);
  if (!job) return probeAnswer('unknown', `there is no backup job ${id}`);
  const evidence = `backup job ${id} has the schedule ${job.schedule}`;
  return probeAnswer(job.schedule === schedule ? 'already' : 'absent', evidence);
}
