import type { ProbeAnswer } from '../../../src/core/cluster.ts';
import { backupJobIncludes } from '../../../src/core/pve/backup-jobs.ts';
import { retentionParameter } from '../../../src/core/pve/retention.ts';
import { taskSucceeded, taskWasKilled } from '../../../src/core/pve/upid.ts';
import { parseArchivedConfig } from '../archived-guest.ts';
import { fetchBackupJob } from '../backup-job-members.ts';
import type { ReadOnlyClient } from '../client.ts';
import { apiReads, guestTypeAndVmid } from '../endpoints.ts';
import { fetchAnswer } from '../fetch-answer.ts';
import { isGuestResource } from '../guests.ts';
import { BackupConfigAnswer, ResourcesAnswer, StorageContentAnswer } from '../schema.ts';
import { hasMarkOfRun, type ProbeOfKind, stillRunning, withTaskEnd } from './evidence.ts';
import { fetchGuestConfig, findOurTask, probeAnswer, readWhereGuestIs, type TimedTrace } from './lookups.ts';

/** A backup that carries the mark is whole: notes are there only once the archive is (PVE 8.4). */
export async function probeBackupMade(
  client: ReadOnlyClient,
  wanted: ProbeOfKind<'backup-made'>,
  trace: TimedTrace,
): Promise<ProbeAnswer> {
  const task = await findOurTask(client, wanted, ['vzdump'], trace);
  if (task?.running) return stillRunning(task);
  const guest = guestTypeAndVmid(wanted.type, wanted.vmid);
  const volid = await findMarkedBackup(client, wanted, trace);
  if (volid !== undefined && wanted.holds) return checkDisks(client, wanted.node, volid, wanted.holds);
  if (volid !== undefined) return probeAnswer('done', `${volid} carries our mark`, task?.upid);
  if (wanted.holds)
    return probeAnswer(
      'absent',
      withTaskEnd(`${wanted.storage} holds no backup of ${guest} of ours`, task),
      task?.upid,
    );
  if (task && taskSucceeded(task.exit))
    return probeAnswer('done', withTaskEnd(`the backup of ${guest} was made`, task), task.upid);
  if (task && taskWasKilled(task.exit)) {
    const found = await readWhereGuestIs(client, wanted, fetchGuestConfig);
    if (found?.seen['lock'] === 'backup')
      return probeAnswer(
        'partial',
        withTaskEnd(`${guest} is locked (backup) and ${wanted.storage} holds no backup of ours`, task),
        task.upid,
      );
  }
  return probeAnswer('absent', withTaskEnd(`${wanted.storage} holds no backup of ${guest} of ours`, task), task?.upid);
}

/** The backup's own configuration says whether it has all these disks. */
async function checkDisks(
  client: ReadOnlyClient,
  node: string,
  volid: string,
  disks: readonly string[],
): Promise<ProbeAnswer> {
  const read = apiReads.backupConfig(node, volid);
  const archived = parseArchivedConfig(await fetchAnswer(client, read, BackupConfigAnswer));
  const missing = disks.filter((key) => !archived.disks.some((disk) => disk.key === key && disk.held));
  if (missing.length > 0) return probeAnswer('absent', `${volid} does not hold ${missing.join(', ')}`);
  return { ...probeAnswer('done', `${volid} holds ${disks.join(', ')}`), result: volid };
}

async function findMarkedBackup(
  client: ReadOnlyClient,
  { node, storage, vmid }: ProbeOfKind<'backup-made'>,
  trace: TimedTrace,
): Promise<string | undefined> {
  const read = apiReads.backups(node, storage, vmid);
  const rows = await fetchAnswer(client, read, StorageContentAnswer);
  return rows.find(({ notes }) => hasMarkOfRun(notes, trace))?.volid;
}

/** Who changed it is not recorded. A job for a pool takes who is in that pool, so that is looked up. */
export async function probeBackupJobTakes(
  client: ReadOnlyClient,
  { job: id, vmids, want }: ProbeOfKind<'backup-job-takes'>,
): Promise<ProbeAnswer> {
  const job = await fetchBackupJob(client, id);
  if (!job) return probeAnswer('unknown', `there is no backup job ${id}`);
  const resources = job.pool ? await fetchAnswer(client, apiReads.resources(), ResourcesAnswer) : [];
  const guests = resources.filter(isGuestResource);
  const poolOf = (vmid: number) => guests.find((guest) => guest.vmid === vmid)?.pool;
  const taken = vmids.filter((vmid) => backupJobIncludes(job, { vmid, pool: poolOf(vmid) }));
  const evidence = `backup job ${id} takes ${taken.join(', ') || 'none of them'}`;
  const countAsWanted = want ? taken.length : vmids.length - taken.length;
  if (countAsWanted === vmids.length) return probeAnswer('already', evidence);
  if (countAsWanted === 0) return probeAnswer('absent', evidence);
  return probeAnswer('partial', evidence);
}

export async function probeBackupJobKeeps(
  client: ReadOnlyClient,
  { job: id, keep }: ProbeOfKind<'backup-job-keeps'>,
): Promise<ProbeAnswer> {
  const job = await fetchBackupJob(client, id);
  if (!job) return probeAnswer('unknown', `there is no backup job ${id}`);
  const retention = job.keep === undefined ? '' : retentionParameter(job.keep);
  return probeAnswer(
    retention === keep ? 'already' : 'absent',
    `backup job ${id} keeps ${retention || 'what its storage says'}`,
  );
}

/** The task of a deletion is filed under the storage and not under the guest, so only the list tells. */
export async function probeBackupGone(
  client: ReadOnlyClient,
  { node, storage, vmid, volid }: ProbeOfKind<'backup-gone'>,
): Promise<ProbeAnswer> {
  const read = apiReads.backups(node, storage, vmid);
  const rows = await fetchAnswer(client, read, StorageContentAnswer);
  if (rows.some((row) => row.volid === volid)) return probeAnswer('absent', `${volid} is still there`);
  return probeAnswer('done', `there is no ${volid}`);
}
