import { randomUUID } from 'node:crypto';
import { seconds } from '../cluster/clock.ts';
import { nextRun, parseSchedule } from '../cluster/schedule.ts';
import type { BackupJob, ClusterState } from '../cluster/state.ts';
import { guestName } from '../cluster/world.ts';
import { type ApiRow, audit, badParameters, broken, type Call, has, needQuorum, needs, type Route } from './call.ts';
import { splitList } from './formats.ts';
import { visible } from './guest-rows.ts';
import { flag, format, oneOf, optional, type Rules, text } from './verify.ts';

/** The configuration of backup jobs. `BackupScheduler` runs them. */

/** Proxmox sends `prune-backups` parsed, as an object. */
function jobRow(job: BackupJob): ApiRow {
  const row: ApiRow = {
    id: job.id,
    type: 'vzdump',
    enabled: Number(job.enabled),
    schedule: job.schedule,
    storage: job.storage,
    mode: job.mode,
  };
  if (job.pool) row.pool = job.pool;
  else if (job.vmid === 'all') row.all = 1;
  else row.vmid = job.vmid;
  if (job.exclude) row.exclude = job.exclude;
  if (job.node) row.node = job.node;
  return { ...row, comment: job.comment, compress: job.compress, 'prune-backups': job.pruneBackups };
}

function jobRowWithNextRun(call: Call, job: BackupJob): unknown {
  const schedule = parseSchedule(job.schedule);
  const next = schedule ? nextRun(schedule, seconds(call.world.clock), call.world.zone) : 0;
  return { ...jobRow(job), 'next-run': next };
}

const unknownJob = (id = '') => `No such job '${id}'`;

function requireJob(call: Call): BackupJob {
  const job = call.state.backupJobs.get(call.params.id as string);
  if (!job) throw badParameters({ id: unknownJob(call.params.id) });
  return job;
}

/**
 * `vmid` is the whole new list, and it replaces an earlier choice of all guests or of a pool. Of two changes made at
 * once, the later one counts.
 */
function selectGuests(job: BackupJob, { vmid, exclude, pool, all }: Record<string, string | undefined>): void {
  if (vmid !== undefined) Object.assign(job, { vmid, exclude: undefined, pool: undefined });
  else if (pool !== undefined) Object.assign(job, { vmid: '', exclude: undefined, pool });
  else if (exclude !== undefined) Object.assign(job, { vmid: 'all', pool: undefined, exclude });
  else if (all === '1') Object.assign(job, { vmid: 'all', pool: undefined });
}

function updateJob(call: Call): null {
  const { id = '', vmid, comment, mode, compress, enabled, schedule, storage, delete: removals = '' } = call.params;
  needQuorum(call, `cfs-lock 'file-jobs_cfg' error: no quorum!`);
  if (Object.keys(call.params).every((key) => key === 'id')) throw broken('no options specified');
  const job = call.state.backupJobs.get(id);
  if (!job) throw broken('no such vzdump job');
  const hasVmidList = vmid !== undefined || (job.vmid !== 'all' && job.pool === undefined);
  if (vmid === '' || (hasVmidList && splitList(removals).includes('vmid')))
    throw parameterErrorUnderLock('vmid', 'property is missing');
  const changed = { comment, mode, compress, schedule, storage };
  Object.assign(job, Object.fromEntries(Object.entries(changed).filter(([, value]) => value !== undefined)));
  selectGuests(job, call.params);
  if (enabled !== undefined) job.enabled = enabled === '1';
  if (has(call, 'prune-backups')) job.pruneBackups = parseRetention(call.params['prune-backups']);
  for (const key of splitList(removals))
    delete (job as unknown as Record<string, unknown>)[key === 'prune-backups' ? 'pruneBackups' : key];
  return null;
}

/** A bad parameter that Proxmox finds while it holds the file's lock becomes a 500 with the text of a 400. */
const parameterErrorUnderLock = (key: string, why: string) =>
  broken(`400 Parameter verification failed.\n${key}: ${why}`);

function deleteJob(call: Call): null {
  needQuorum(call, `cfs-lock 'file-vzdump_cron' error: no quorum!`);
  const { id = '' } = call.params;
  if (!call.state.backupJobs.delete(id)) throw parameterErrorUnderLock('id', unknownJob(id));
  return null;
}

function parseRetention(text?: string): Record<string, string> | undefined {
  if (text === undefined) return undefined;
  return Object.fromEntries(text.split(',').map((part) => part.split('=') as [string, string]));
}

function createJob(call: Call): null {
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
    pruneBackups: parseRetention(call.params['prune-backups']),
  });
  return null;
}

/** The vmids that a job backs up. A job with a list may also name vmids that no guest has. */
export function guestsOf({ vmid, exclude = '', pool }: BackupJob, { guests, pools }: ClusterState): readonly number[] {
  if (pool !== undefined) return (pools.get(pool)?.vms ?? []).toSorted((a, b) => a - b);
  if (vmid !== 'all') return splitList(vmid).map(Number);
  const excluded = new Set(splitList(exclude).map(Number));
  return [...guests.keys()].filter((id) => !excluded.has(id)).sort((a, b) => a - b);
}

/** A guest in a disabled job counts as covered. Templates are listed too. */
function listGuestsWithoutJob(call: Call): unknown[] {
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
    run: (call) => [...call.state.backupJobs.values()].map((job) => jobRowWithNextRun(call, job)),
  },
  {
    method: 'POST',
    path: '/cluster/backup',
    may: needs(() => '/', 'Sys.Modify'),
    run: createJob,
    rules: { ...settings, id: optional(format('pve-configid')) },
  },
  { method: 'GET', path: '/cluster/backup/{id}', rules: { id }, may: audit, run: (call) => jobRow(requireJob(call)) },
  {
    method: 'PUT',
    path: '/cluster/backup/{id}',
    rules: { ...settings, id, delete: optional(format('pve-configid-list')) },
    may: needs(() => '/', 'Sys.Modify'),
    run: updateJob,
  },
  {
    method: 'DELETE',
    path: '/cluster/backup/{id}',
    rules: { id },
    may: needs(() => '/', 'Sys.Modify'),
    run: deleteJob,
  },
  { method: 'GET', path: '/cluster/backup-info/not-backed-up', rules: {}, may: audit, run: listGuestsWithoutJob },
];
