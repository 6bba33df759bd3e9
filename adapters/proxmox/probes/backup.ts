import type { ProbeAnswer } from '../../../src/core/cluster.ts';
import { covers } from '../../../src/core/pve/backup-jobs.ts';
import { keepParameter } from '../../../src/core/pve/retention.ts';
import { succeeded, wasKilled } from '../../../src/core/pve/upid.ts';
import { archivedIn } from '../archived-guest.ts';
import type { Asker } from '../client.ts';
import { guestWord, reads } from '../endpoints.ts';
import { fetchAnswer } from '../fetch-answer.ts';
import { isGuestResource } from '../guests.ts';
import { backupJobNow } from '../job-members.ts';
import { BackupConfig, Content, Resources } from '../schema.ts';
import { hasMarkOfRun, type ProbeOfKind, stillRunning, withTaskEnd } from './evidence.ts';
import { answer, configOf, ourTask, type Timed, wherever } from './lookups.ts';

/** A backup that carries the mark is whole: notes are there only once the archive is (PVE 8.4). */
export async function backupMade(
  client: Asker,
  wanted: ProbeOfKind<'backup-made'>,
  trace: Timed,
): Promise<ProbeAnswer> {
  const task = await ourTask(client, wanted, ['vzdump'], trace);
  if (task?.running) return stillRunning(task);
  const guest = guestWord(wanted.type, wanted.vmid);
  const volid = await findMarkedBackup(client, wanted, trace);
  if (volid !== undefined && wanted.holds) return checkDisks(client, wanted.node, volid, wanted.holds);
  if (volid !== undefined) return answer('done', `${volid} carries our mark`, task?.upid);
  if (wanted.holds)
    return answer('absent', withTaskEnd(`${wanted.storage} holds no backup of ${guest} of ours`, task), task?.upid);
  if (task && succeeded(task.exit))
    return answer('done', withTaskEnd(`the backup of ${guest} was made`, task), task.upid);
  if (task && wasKilled(task.exit)) {
    const found = await wherever(client, wanted, configOf);
    if (found?.seen['lock'] === 'backup')
      return answer(
        'partial',
        withTaskEnd(`${guest} is locked (backup) and ${wanted.storage} holds no backup of ours`, task),
        task.upid,
      );
  }
  return answer('absent', withTaskEnd(`${wanted.storage} holds no backup of ${guest} of ours`, task), task?.upid);
}

/** The backup's own configuration says whether it has all these disks. */
async function checkDisks(client: Asker, node: string, volid: string, disks: readonly string[]): Promise<ProbeAnswer> {
  const read = reads.backupConfig(node, volid);
  const archived = archivedIn(await fetchAnswer(client, read, BackupConfig));
  const missing = disks.filter((key) => !archived.disks.some((disk) => disk.key === key && disk.held));
  if (missing.length > 0) return answer('absent', `${volid} does not hold ${missing.join(', ')}`);
  return { ...answer('done', `${volid} holds ${disks.join(', ')}`), result: volid };
}

async function findMarkedBackup(
  client: Asker,
  { node, storage, vmid }: ProbeOfKind<'backup-made'>,
  trace: Timed,
): Promise<string | undefined> {
  const read = reads.backups(node, storage, vmid);
  const rows = await fetchAnswer(client, read, Content);
  return rows.find(({ notes }) => hasMarkOfRun(notes, trace))?.volid;
}

/** Who changed it is not recorded. A job for a pool takes who is in that pool, so that is looked up. */
export async function backupJobTakes(
  client: Asker,
  { job: id, vmids, want }: ProbeOfKind<'backup-job-takes'>,
): Promise<ProbeAnswer> {
  const job = await backupJobNow(client, id);
  if (!job) return answer('unknown', `there is no backup job ${id}`);
  const resources = job.pool ? await fetchAnswer(client, reads.resources(), Resources) : [];
  const guests = resources.filter(isGuestResource);
  const poolOf = (vmid: number) => guests.find((guest) => guest.vmid === vmid)?.pool;
  const taken = vmids.filter((vmid) => covers(job, { vmid, pool: poolOf(vmid) }));
  const evidence = `backup job ${id} takes ${taken.join(', ') || 'none of them'}`;
  const countAsWanted = want ? taken.length : vmids.length - taken.length;
  if (countAsWanted === vmids.length) return answer('already', evidence);
  if (countAsWanted === 0) return answer('absent', evidence);
  return answer('partial', evidence);
}

export async function backupJobKeeps(
  client: Asker,
  { job: id, keep }: ProbeOfKind<'backup-job-keeps'>,
): Promise<ProbeAnswer> {
  const job = await backupJobNow(client, id);
  if (!job) return answer('unknown', `there is no backup job ${id}`);
  const retention = job.keep === undefined ? '' : keepParameter(job.keep);
  return answer(
    retention === keep ? 'already' : 'absent',
    `backup job ${id} keeps ${retention || 'what its storage says'}`,
  );
}

/** The task of a deletion is filed under the storage and not under the guest, so only the list tells. */
export async function backupGone(
  client: Asker,
  { node, storage, vmid, volid }: ProbeOfKind<'backup-gone'>,
): Promise<ProbeAnswer> {
  const read = reads.backups(node, storage, vmid);
  const rows = await fetchAnswer(client, read, Content);
  if (rows.some((row) => row.volid === volid)) return answer('absent', `${volid} is still there`);
  return answer('done', `there is no ${volid}`);
}
