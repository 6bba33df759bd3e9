import type { ProbeAnswer } from '../../../src/core/cluster.ts';
import { fillHoles, MARKER, type Probe } from '../../../src/core/plan.ts';
import { covers } from '../../../src/core/pve/backup-jobs.ts';
import { hasMarker } from '../../../src/core/pve/guest-config.ts';
import { keepParameter } from '../../../src/core/pve/retention.ts';
import { succeeded, wasKilled } from '../../../src/core/pve/upid.ts';
import { archivedIn } from '../archived-guest.ts';
import type { Asker } from '../client.ts';
import { guestWord, reads } from '../endpoints.ts';
import { isGuestResource } from '../guests.ts';
import { backupJobNow } from '../job-members.ts';
import { BackupConfig, Content, Resources, readAs } from '../schema.ts';
import { answer, configOf, ourTask, type Timed, wherever } from './lookups.ts';

/** A backup that carries the mark is whole: notes are there only once the archive is (PVE 8.4). */
export async function backupMade(
  client: Asker,
  wanted: Extract<Probe, { readonly kind: 'backup-made' }>,
  trace: Timed,
): Promise<ProbeAnswer> {
  const task = await ourTask(client, wanted, ['vzdump'], trace);
  if (task?.running) return answer('running', `task ${task.upid} still runs`, task.upid);
  const guest = guestWord(wanted.type, wanted.vmid);
  const also = task ? `; its task ended: ${task.exit}` : '';
  const made = await marked(client, wanted, fillHoles(MARKER, trace));
  if (made !== undefined && wanted.holds) return holding(client, wanted.node, made, wanted.holds);
  if (made !== undefined) return answer('done', `${made} carries our mark`, task?.upid);
  if (wanted.holds) return answer('absent', `${wanted.storage} holds no backup of ${guest} of ours${also}`, task?.upid);
  if (task && succeeded(task.exit)) return answer('done', `the backup of ${guest} was made${also}`, task.upid);
  if (task && wasKilled(task.exit)) {
    const found = await wherever(client, wanted, configOf);
    if (found?.seen['lock'] === 'backup')
      return answer(
        'partial',
        `${guest} is locked (backup) and ${wanted.storage} holds no backup of ours${also}`,
        task.upid,
      );
  }
  return answer('absent', `${wanted.storage} holds no backup of ${guest} of ours${also}`, task?.upid);
}

/** Whether a backup has all these disks, as its own configuration says. */
async function holding(client: Asker, node: string, volid: string, disks: readonly string[]): Promise<ProbeAnswer> {
  const read = reads.backupConfig(node, volid);
  const archived = archivedIn(readAs(BackupConfig, (await client.get(read)).data, client.attempt(read)));
  const lacks = disks.filter((key) => !archived.disks.some((disk) => disk.key === key && disk.held));
  if (lacks.length > 0) return answer('absent', `${volid} does not hold ${lacks.join(', ')}`);
  return { ...answer('done', `${volid} holds ${disks.join(', ')}`), result: volid };
}

async function marked(
  client: Asker,
  { node, storage, vmid }: Extract<Probe, { readonly kind: 'backup-made' }>,
  marker: string,
): Promise<string | undefined> {
  const read = reads.backups(node, storage, vmid);
  const rows = readAs(Content, (await client.get(read)).data, client.attempt(read));
  return rows.find(({ notes }) => hasMarker(notes, marker))?.volid;
}

/** Who changed it is not recorded. A job for a pool takes who is in that pool, so that is looked up. */
export async function backupJobTakes(
  client: Asker,
  { job: id, vmids, want }: Extract<Probe, { readonly kind: 'backup-job-takes' }>,
): Promise<ProbeAnswer> {
  const job = await backupJobNow(client, id);
  if (!job) return answer('unknown', `there is no backup job ${id}`);
  const read = reads.resources();
  const rows = job.pool ? readAs(Resources, (await client.get(read)).data, client.attempt(read)) : [];
  const poolOf = (vmid: number) => rows.filter(isGuestResource).find((row) => row.vmid === vmid)?.pool;
  const taken = vmids.filter((vmid) => covers(job, { vmid, pool: poolOf(vmid) }));
  const evidence = `backup job ${id} takes ${taken.length > 0 ? taken.join(', ') : 'none of them'}`;
  if (taken.length === (want ? vmids.length : 0)) return answer('already', evidence);
  return answer(taken.length === (want ? 0 : vmids.length) ? 'absent' : 'partial', evidence);
}

export async function backupJobKeeps(
  client: Asker,
  { job: id, keep }: Extract<Probe, { readonly kind: 'backup-job-keeps' }>,
): Promise<ProbeAnswer> {
  const job = await backupJobNow(client, id);
  if (!job) return answer('unknown', `there is no backup job ${id}`);
  const now = job.keep === undefined ? '' : keepParameter(job.keep);
  return answer(now === keep ? 'already' : 'absent', `backup job ${id} keeps ${now || 'what its storage says'}`);
}

/** The task of a deletion is filed under the storage and not under the guest, so only the list tells. */
export async function backupGone(
  client: Asker,
  { node, storage, vmid, volid }: Extract<Probe, { readonly kind: 'backup-gone' }>,
): Promise<ProbeAnswer> {
  const read = reads.backups(node, storage, vmid);
  const rows = readAs(Content, (await client.get(read)).data, client.attempt(read));
  if (rows.some((row) => row.volid === volid)) return answer('absent', `${volid} is still there`);
  return answer('done', `there is no ${volid}`);
}
