import { randomUUID } from 'node:crypto';
import { nextRun, parseSchedule } from '../cluster/calendar-events.ts';
import { nowInSeconds } from '../cluster/clock.ts';
import type { ClusterState, SimulatedBackupJob } from '../cluster/state.ts';
import { configuredGuestName } from '../cluster/world.ts';
import {
  type ApiRoute,
  type ApiRow,
  badParameters,
  hasParam,
  privilegeCheck,
  type RouteCall,
  requireQuorumToWrite,
  requireSysAudit,
  serverError,
} from './call.ts';
import { splitList } from './formats.ts';
import { maySeeGuest } from './guest-rows.ts';
import { enumParam, flagParam, formatParam, optionalParam, type ParamRules, textParam } from './param-rules.ts';

/** The configuration of backup jobs. `BackupScheduler` runs them. */

/** Proxmox sends `prune-backups` parsed, as an object. */
function jobRow(job: SimulatedBackupJob): ApiRow {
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
  if (job.excludedPaths) row['exclude-path'] = job.excludedPaths;
  if (job.notesTemplate) row['notes-template'] = job.notesTemplate;
  return { ...row, comment: job.comment, compress: job.compress, 'prune-backups': job.pruneBackups };
}

function jobRowWithNextRun(call: RouteCall, job: SimulatedBackupJob): unknown {
  const schedule = parseSchedule(job.schedule);
  const next = schedule ? nextRun(schedule, nowInSeconds(call.world.clock), call.world.zone) : 0;
  return { ...jobRow(job), 'next-run': next };
}

const unknownJob = (id = '') => `No such job '${id}'`;

function requireJob(call: RouteCall): SimulatedBackupJob {
  const job = call.state.backupJobs.get(call.params.id as string);
  if (!job) throw badParameters({ id: unknownJob(call.params.id) });
  return job;
}

/**
 * `vmid` is the whole new list, and it replaces an earlier choice of all guests or of a pool. Of two changes made at
 * once, the later one counts.
 */
function selectGuests(job: SimulatedBackupJob, { vmid, exclude, pool, all }: Record<string, string | undefined>): void {
  if (vmid !== undefined) Object.assign(job, { vmid, exclude: undefined, pool: undefined });
  else if (pool !== undefined) Object.assign(job, { vmid: '', exclude: undefined, pool });
  else if (exclude !== undefined) Object.assign(job, { vmid: 'all', pool: undefined, exclude });
  else if (all === '1') Object.assign(job, { vmid: 'all', pool: undefined });
}

function updateJob(call: RouteCall): null {
  const { id = '', vmid, comment, mode, compress, enabled, schedule, storage, delete: removals = '' } = call.params;
  requireQuorumToWrite(call, `cfs-lock 'file-jobs_cfg' error: no quorum!`);
  if (Object.keys(call.params).every((key) => key === 'id')) throw serverError('no options specified');
  const job = call.state.backupJobs.get(id);
  if (!job) throw serverError('no such vzdump job');
  const hasVmidList = vmid !== undefined || (job.vmid !== 'all' && job.pool === undefined);
  if (vmid === '' || (hasVmidList && splitList(removals).includes('vmid')))
    throw parameterErrorUnderLock('vmid', 'property is missing');
  const changed = { comment, mode, compress, schedule, storage };
  Object.assign(job, Object.fromEntries(Object.entries(changed).filter(([, value]) => value !== undefined)));
  selectGuests(job, call.params);
  if (enabled !== undefined) job.enabled = enabled === '1';
  if (hasParam(call, 'prune-backups')) job.pruneBackups = parseRetention(call.params['prune-backups']);
  for (const key of splitList(removals))
    delete (job as unknown as Record<string, unknown>)[key === 'prune-backups' ? 'pruneBackups' : key];
  return null;
}

/** A bad parameter that Proxmox finds while it holds the file's lock becomes a 500 with the text of a 400. */
const parameterErrorUnderLock = (key: string, why: string) =>
  serverError(`400 Parameter verification failed.\n${key}: ${why}`);

function deleteJob(call: RouteCall): null {
  requireQuorumToWrite(call, `cfs-lock 'file-vzdump_cron' error: no quorum!`);
  const { id = '' } = call.params;
  if (!call.state.backupJobs.delete(id)) throw parameterErrorUnderLock('id', unknownJob(id));
  return null;
}

function parseRetention(text?: string): Record<string, string> | undefined {
  if (text === undefined) return undefined;
  return Object.fromEntries(text.split(',').map((part) => part.split('=') as [string, string]));
}

function createJob(call: RouteCall): null {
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
  if (!call.state.storages.has(storage)) throw serverError(`storage '${storage}' does not exist`);
  if (call.state.backupJobs.has(id)) throw serverError(`Job '${id}' already exists`);
  requireQuorumToWrite(call, `cfs-lock 'file-jobs_cfg' error: no quorum!`);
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
export function vmidsOfBackupJob(
  { vmid, exclude = '', pool }: SimulatedBackupJob,
  { guests, pools }: ClusterState,
): readonly number[] {
  if (pool !== undefined) return (pools.get(pool)?.vms ?? []).toSorted((a, b) => a - b);
  if (vmid !== 'all') return splitList(vmid).map(Number);
  const excluded = new Set(splitList(exclude).map(Number));
  return [...guests.keys()].filter((id) => !excluded.has(id)).sort((a, b) => a - b);
}

/** A guest in a disabled job counts as covered. Templates are listed too. */
function listGuestsWithoutJob(call: RouteCall): unknown[] {
  const covered = new Set([...call.state.backupJobs.values()].flatMap((job) => vmidsOfBackupJob(job, call.state)));
  return [...call.state.guests.values()]
    .filter((guest) => !covered.has(guest.vmid) && maySeeGuest(call, guest))
    .map((guest) => ({ vmid: guest.vmid, type: guest.kind, name: configuredGuestName(guest) }));
}

const id = textParam({ pattern: /^\S+$/, maxLength: 50 });
const settings: ParamRules = {
  storage: optionalParam(formatParam('pve-storage-id')),
  schedule: optionalParam(formatParam('pve-calendar-event', { maxLength: 128 })),
  vmid: optionalParam(formatParam('pve-vmid-list')),
  exclude: optionalParam(formatParam('pve-vmid-list')),
  pool: optionalParam(formatParam('pve-poolid')),
  comment: optionalParam(textParam({ maxLength: 512 })),
  mode: optionalParam(enumParam('snapshot', 'suspend', 'stop')),
  compress: optionalParam(enumParam('0', '1', 'gzip', 'lzo', 'zstd')),
  enabled: flagParam,
  'notes-template': optionalParam(textParam({ maxLength: 1024 })),
  'prune-backups': optionalParam(formatParam('prune-backups')),
  all: flagParam,
};

export const backupJobRoutes: ApiRoute[] = [
  {
    method: 'GET',
    path: '/cluster/backup',
    rules: {},
    checkRights: requireSysAudit,
    run: (call) => [...call.state.backupJobs.values()].map((job) => jobRowWithNextRun(call, job)),
  },
  {
    method: 'POST',
    path: '/cluster/backup',
    checkRights: privilegeCheck(() => '/', 'Sys.Modify'),
    run: createJob,
    rules: { ...settings, id: optionalParam(formatParam('pve-configid')) },
  },
  {
    method: 'GET',
    path: '/cluster/backup/{id}',
    rules: { id },
    checkRights: requireSysAudit,
    run: (call) => jobRow(requireJob(call)),
  },
  {
    method: 'PUT',
    path: '/cluster/backup/{id}',
    rules: { ...settings, id, delete: optionalParam(formatParam('pve-configid-list')) },
    checkRights: privilegeCheck(() => '/', 'Sys.Modify'),
    run: updateJob,
  },
  {
    method: 'DELETE',
    path: '/cluster/backup/{id}',
    rules: { id },
    checkRights: privilegeCheck(() => '/', 'Sys.Modify'),
    run: deleteJob,
  },
  {
    method: 'GET',
    path: '/cluster/backup-info/not-backed-up',
    rules: {},
    checkRights: requireSysAudit,
    run: listGuestsWithoutJob,
  },
];
