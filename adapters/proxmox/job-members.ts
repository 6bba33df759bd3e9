import type { Answer, BackupJob } from '../../src/core/cluster.ts';
import { fail } from '../../src/core/failure.ts';
import type { Call } from '../../src/core/plan.ts';
import { changedList } from '../../src/core/pve/backup-jobs.ts';
import { backupJobsFrom } from './backup-jobs.ts';
import type { Asker, Client } from './client.ts';
import { reads } from './endpoints.ts';
import { fetchAnswer } from './fetch-answer.ts';
import { BackupJobs } from './schema.ts';

/** The job is taken from the list, which every version answers alike, whether there is such a job or not. */
export async function backupJobNow(client: Asker, id: string): Promise<BackupJob | undefined> {
  const rows = await fetchAnswer(client, reads.backupJobs(), BackupJobs);
  return backupJobsFrom(rows).find((job) => job.id === id);
}

/** Guests join or leave a job. Its list is read here and now: of two changes Proxmox keeps the later one only. */
export async function changeMembers(
  client: Client,
  call: Call,
  members: NonNullable<Call['members']>,
): Promise<Answer> {
  const id = decodeURIComponent(call.path.slice(call.path.lastIndexOf('/') + 1));
  const job = await backupJobNow(client, id);
  const failAsChanged = (why: string) =>
    fail('changed', {
      what: `Backup job ${id} was not changed`,
      why,
      next: 'see what there is: {root}backup jobs',
      sent: 'no',
    });
  if (!job) return failAsChanged('There is no such job any more');
  if (job.pool) return failAsChanged(`It is now a job for the pool ${job.pool}`);
  const params = changedList(job, members);
  if (!params) return { already: true };
  await client.send({ ...call, params });
  return {};
}
