import type { BackupJob, CallResult } from '../../src/core/cluster/cluster.ts';
import { fail } from '../../src/core/failure.ts';
import type { ApiCall } from '../../src/core/plans/plan.ts';
import { BackupJobsAnswer } from '../../src/core/pve/answers/for-commands.ts';
import { apiReads } from '../../src/core/pve/api-reads.ts';
import { backupJobMemberParams } from '../../src/core/pve/backup-jobs.ts';
import { asCode, cardText } from '../../src/core/text/card-text.ts';
import { backupJobsFrom } from './backup-jobs.ts';
import type { ProxmoxClient, ReadOnlyClient } from './client.ts';
import { fetchAnswer } from './fetch-answer.ts';

/** The job is taken from the list, which every version answers alike, whether there is such a job or not. */
async function fetchBackupJob(client: ReadOnlyClient, id: string): Promise<BackupJob | undefined> {
  const rows = await fetchAnswer(client, apiReads.backupJobs(), BackupJobsAnswer);
  return backupJobsFrom(rows).find((job) => job.id === id);
}

/** Guests join or leave a job. Its list is read here and now: of two changes Proxmox keeps the later one only. */
export async function changeBackupJobMembers(
  client: ProxmoxClient,
  call: ApiCall,
  members: NonNullable<ApiCall['members']>,
): Promise<CallResult> {
  const id = decodeURIComponent(call.path.slice(call.path.lastIndexOf('/') + 1));
  const job = await fetchBackupJob(client, id);
  const failAsChanged = (why: string) =>
    fail('changed', {
      what: `Backup job ${id} was not changed`,
      why,
      next: cardText`see what there is: ${asCode('{root}backup jobs')}`,
      sent: 'no',
    });
  if (!job) return failAsChanged('There is no such job any more');
  if (job.pool) return failAsChanged(`It is now a job for the pool ${job.pool}`);
  const params = backupJobMemberParams(job, members);
  if (!params) return { already: true };
  await client.send({ ...call, params });
  return {};
}
