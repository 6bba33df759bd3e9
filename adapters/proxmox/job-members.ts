import type { Answer, BackupJob } from '../../src/core/cluster.ts';
import { fail } from '../../src/core/failure.ts';
import type { Call } from '../../src/core/plan.ts';
import { changedList } from '../../src/core/pve/backup-jobs.ts';
import { backupJobsFrom } from './backup-jobs.ts';
import type { Asker, Client } from './client.ts';
import { reads } from './endpoints.ts';
import { BackupJobs, readAs } from './schema.ts';

/** From the list, which every version answers alike, whether there is such a job or not. */
export async function backupJobNow(client: Asker, id: string): Promise<BackupJob | undefined> {
  const read = reads.backupJobs();
  const rows = readAs(BackupJobs, (await client.get(read)).data, client.attempt(read));
  return backupJobsFrom(rows).find((job) => job.id === id);
}

/** Guests join or leave a job. Its list is read here and now: of two changes Proxmox keeps the later one only. */
export async function changeMembers(
  client: Client,
  call: Call,
  members: NonNullable<Call['members']>,
): Promise<Answer> {
  const id = decodeURIComponent(call.path.split('/').at(-1)!);
  const job = await backupJobNow(client, id);
  if (!job || job.pool) {
    return fail('changed', {
      what: `Backup job ${id} was not changed`,
      why: job?.pool ? `It is now a job for the pool ${job.pool}` : 'There is no such job any more',
      next: 'see what there is: {root}backup jobs',
      sent: 'no',
    });
  }
  const params = changedList(job, members);
  if (!params) return { already: true };
  await client.send({ ...call, params });
  return {};
}
