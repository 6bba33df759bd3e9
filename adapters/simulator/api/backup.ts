import { randomUUID } from 'node:crypto';
import { seconds } from '../cluster/clock.ts';
import { nextRun, parseSchedule } from '../cluster/schedule.ts';
import type { BackupJob, ClusterState } from '../cluster/state.ts';
import { guestName } from '../cluster/world.ts';
import { audit, badParameters, broken, type Call, has, needQuorum, needs, type Route } from './call.ts';
import { splitList } from './formats.ts';
import { visible } from './guest-rows.ts';
import { flag, format, oneOf, optional, type Rules, text } from './verify.ts';

/** Backup jobs as configuration; backup-jobs.ts runs them. Sub-objects arrive parsed. */
function jobRow(job: BackupJob): Record<string, unknown> {
  return {
    id: job.id,
    type: 'vzdump',
    enabled: job.enabled ? 1 : 0,
    schedule: job.schedule,
    storage: job.storage,
    mode: job.mode,
    ...(job.pool ? { pool: job.pool } : job.vmid === 'all' ? { all: 1 } : { vmid: job.vmid }),
    ...(job.exclude ? { exclude: job.exclude } : {}),
    ...(job.node ? { node: job.node } : {}),
    ...(job.comment !== undefined && { comment: job.comment }),
    ...(job.compress !== undefined && { compress: job.compress }),
    ...(job.pruneBackups && { 'prune-backups': job.pruneBackups }),
  };
}

function listRow(call: Call, job: BackupJob): unknown {
  const schedule = parseSchedule(job.schedule);
  return { ...jobRow(job), 'next-run': schedule ? nextRun(schedule, seconds(call.world.clock), call.world.zone) : 0 };
}

const unknownJob = (id = '') => `No such job '${id}'`;

function existing(call: Call): BackupJob {
  const job = call.state.backupJobs.get(call.params.id as string);
  if (!job) throw badParameters({ id: unknownJob(call.params.id) });
  return job;
}

/** `vmid` is the whole list, and what chose all guests before is gone with it. Two changes at once: the later one counts. */
function choose(job: BackupJob, { vmid, exclude, pool, all }: Record<string, string | undefined>): void {
  if (vmid !== undefined) Object.assign(job, { vmid, exclude: undefined, pool: undefined });
  else if (pool !== undefined) Object.assign(job, { vmid: '', exclude: undefined, pool });
  else if (all === '1' || exclude !== undefined)
    Object.assign(job, { vmid: 'all', pool: undefined, ...(exclude === undefined ? {} : { exclude }) });
}

function update(call: Call): null {
  const { id = '', vmid, comment, mode, compress, enabled, schedule, storage, delete: gone = '' } = call.params;
  needQuorum(call, `cfs-lock 'file-jobs_cfg' error: no quorum!`);
  if (Object.keys(call.params).every((key) => key === 'id')) throw broken('no options specified');
  const job = call.state.backupJobs.get(id);
  if (!job) throw broken('no such vzdump job');
  const lists = vmid !== undefined || (job.vmid !== 'all' && job.pool === undefined);
  if (vmid === '' || (lists && splitList(gone).includes('vmid'))) throw inPassing('vmid', 'property is missing');
  const changed = { comment, mode, compress, schedule, storage };
  Object.assign(job, Object.fromEntries(Object.entries(changed).filter(([, value]) => value !== undefined)));
  choose(job, call.params);
  if (enabled !== undefined) job.enabled = enabled === '1';
  if (has(call, 'prune-backups')) job.pruneBackups = pruning(call.params['prune-backups']);
  for (const key of splitList(gone))
    delete (job as unknown as Record<string, unknown>)[key === 'prune-backups' ? 'pruneBackups' : key];
  return null;
}

/** What is found while the file is locked is a 500 that holds the text of a 400. */
const inPassing = (key: string, why: string) => broken(`400 Parameter verification failed.\n${key}: ${why}`);

function remove(call: Call): null {
  needQuorum(call, `cfs-lock 'file-vzdump_cron' error: no quorum!`);
  const { id = '' } = call.params;
  if (!call.state.backupJobs.delete(id)) throw inPassing('id', unknownJob(id));
  return null;
}

const pruning = (text?: string): Record<string, string> | undefined =>
  text === undefined
    ? undefined
    : Object.fromEntries(text.split(',').map((part) => part.split('=') as [string, string]));

function create(call: Call): null {
  const {
    id = randomUUID(),
    storage = 'local',
    schedule = '00:00',
    vmid = call.params.pool === undefined ? 'all' : '',
    exclude,
    pool,
    comment,
    mode = 'snapshot',
    compress,
    enabled,
  } = call.params;
  if (!call.state.storages.has(storage)) throw broken(`storage '${storage}' does not exist`);
  if (call.state.backupJobs.has(id)) throw broken(`Job '${id}' already exists`);
  needQuorum(call, `cfs-lock 'file-jobs_cfg' error: no quorum!`);
  call.state.backupJobs.set(id, {
    id,
    storage,
    schedule,
    vmid,
    exclude,
    pool,
    comment,
    mode,
    compress,
    enabled: enabled !== '0',
    pruneBackups: pruning(call.params['prune-backups']),
  });
  return null;
}

/** Whom a job takes, in the order of their numbers; also numbers that no guest has, where it is a list. */
export function guestsOf({ vmid, exclude = '', pool }: BackupJob, { guests, pools }: ClusterState): readonly number[] {
  if (pool !== undefined) return (pools.get(pool)?.vms ?? []).toSorted((a, b) => a - b);
  if (vmid !== 'all') return splitList(vmid).map(Number);
  const left = new Set(splitList(exclude).map(Number));
  return [...guests.keys()].filter((each) => !left.has(each)).sort((a, b) => a - b);
}

/** Guests in no job; one in a disabled job counts as covered, and templates are listed. */
function uncovered(call: Call): unknown[] {
  const covered = new Set([...call.state.backupJobs.values()].flatMap((job) => guestsOf(job, call.state)));
  return [...call.state.guests.values()]
    .filter((guest) => !covered.has(guest.vmid) && visible(call, guest))
    .map((guest) => ({ vmid: guest.vmid, type: guest.kind, name: guestName(guest) }));
}

const id = text({ pattern: /^\S+$/, maxLength: 50 });
const settings: Rules = {
  storage: optional(format('pve-storage-id')),
  schedule: optional(format('pve-calendar-event', { maxLength: 128 })),
  vmid: optional(format('pve-vmid-list')),
  exclude: optional(format('pve-vmid-list')),
  pool: optional(format('pve-poolid')),
  comment: optional(text({ maxLength: 512 })),
  mode: optional(oneOf('snapshot', 'suspend', 'stop')),
  compress: optional(oneOf('0', '1', 'gzip', 'lzo', 'zstd')),
  enabled: flag,
  'prune-backups': optional(format('prune-backups')),
  all: flag,
};

export const backupRoutes: Route[] = [
  {
    method: 'GET',
    path: '/cluster/backup',
    rules: {},
    may: audit,
    run: (call) => [...call.state.backupJobs.values()].map((job) => listRow(call, job)),
  },
  {
    method: 'POST',
    path: '/cluster/backup',
    may: needs(() => '/', 'Sys.Modify'),
    run: create,
    rules: { ...settings, id: optional(format('pve-configid')) },
  },
  { method: 'GET', path: '/cluster/backup/{id}', rules: { id }, may: audit, run: (call) => jobRow(existing(call)) },
  {
    method: 'PUT',
    path: '/cluster/backup/{id}',
    rules: { ...settings, id, delete: optional(format('pve-configid-list')) },
    may: needs(() => '/', 'Sys.Modify'),
    run: update,
  },
  {
    method: 'DELETE',
    path: '/cluster/backup/{id}',
    rules: { id },
    may: needs(() => '/', 'Sys.Modify'),
    run: remove,
  },
  { method: 'GET', path: '/cluster/backup-info/not-backed-up', rules: {}, may: audit, run: uncovered },
];
