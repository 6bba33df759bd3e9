import { toSeconds } from '../../../src/core/basics/time-units.ts';
import { nextSync, replicatableVolumes, replicationStateOn, reverseJobIfMoved } from '../cluster/replication.ts';
import type { SimulatedReplicationJob } from '../cluster/state.ts';
import { digestOf } from '../cluster/world.ts';
import {
  type ApiRoute,
  type ApiRow,
  hasParam,
  hasPrivilege,
  isParamOn,
  type PagedRows,
  pageOfLog,
  permissionDenied,
  type RouteCall,
  recordEffect,
  requirePrivileges,
  requireQuorumToWrite,
  serverError,
} from './call.ts';
import { splitList } from './formats.ts';
import {
  decimalParam,
  enumParam,
  flagParam,
  formatParam,
  integerParam,
  nodeParam,
  optionalParam,
  type ParamRules,
  textParam,
  vmidParam,
} from './param-rules.ts';

/** Replication jobs: their configuration in the cluster, and their status and log on a node. */

const NO_QUORUM = `cfs-lock 'file-replication_cfg' error: no quorum!`;

/** 8.4 asks for a right on all storages; 9 has a privilege of its own on the guest. */
function requireReplicateRight(call: RouteCall, guest: number): void {
  if (call.world.pve === '9.2') requirePrivileges(call, `/vms/${guest}`, 'VM.Replicate');
  else requirePrivileges(call, '/storage', 'Datastore.Allocate');
}

const vmidOfJob = (id: string | undefined): number => Number((id ?? '').split('-')[0]);

function jobRow(job: SimulatedReplicationJob): ApiRow {
  const { id, guest, jobnum, source, target, schedule, rate, comment } = job;
  const row: ApiRow = { id, type: 'local', guest, jobnum, source, target, schedule, rate, comment };
  if (job.disable) row.disable = 1;
  row.remove_job = job.removeJob;
  return row;
}

/** Rows of guests that the caller may not see are left out. */
function listJobs(call: RouteCall): unknown[] {
  return [...call.state.jobs.values()]
    .filter((job) => hasPrivilege(call, `/vms/${job.guest}`, 'VM.Audit'))
    .map((job) => jobRow(withCurrentDirection(call, job)));
}

function withCurrentDirection(call: RouteCall, job: SimulatedReplicationJob): SimulatedReplicationJob {
  const guest = call.state.guests.get(job.guest);
  if (guest) reverseJobIfMoved(job, guest);
  return job;
}

const jobsDigest = (call: RouteCall) => digestOf([...call.state.jobs.values()]);

function getJob(call: RouteCall): unknown {
  requirePrivileges(call, `/vms/${vmidOfJob(call.params.id)}`, 'VM.Audit');
  const job = call.state.jobs.get(call.params.id as string);
  if (!job) throw serverError(`no such replication job '${call.params.id}'`);
  return { ...jobRow(withCurrentDirection(call, job)), digest: jobsDigest(call) };
}

function createJob(call: RouteCall): null {
  const { id = '', target = '' } = call.params;
  const vmid = vmidOfJob(id);
  requireReplicateRight(call, vmid);
  const guest = call.state.guests.get(vmid);
  if (!guest) throw serverError(`Guest '${vmid}' does not exist.`);
  if (!call.world.nodes.has(target)) throw serverError(`Target '${target}' does not exist.`);
  if (target === guest.node) throw serverError('Source and target must not be identical');
  let volumes: string[];
  try {
    volumes = replicatableVolumes(call.world, call.state, guest);
  } catch (error) {
    throw serverError((error as Error).message);
  }
  if (volumes.length === 0) throw serverError('No replicatable volumes found');
  requireQuorumToWrite(call, NO_QUORUM);
  if (call.state.jobs.has(id)) throw serverError(`replication job '${id}' already exists`);
  const hasSameTarget = [...call.state.jobs.values()].some((job) => job.guest === vmid && job.target === target);
  if (hasSameTarget)
    throw serverError(`replication job for guest '${vmid}' to target 'local/${target}' already exists`);
  const job: SimulatedReplicationJob = {
    id,
    guest: vmid,
    jobnum: Number(id.split('-')[1]),
    source: guest.node,
    target,
  };
  applySettings(job, call.params);
  call.state.jobs.set(id, job);
  recordEffect(call, 'replication.create', id);
  return null;
}

function applySettings(job: SimulatedReplicationJob, params: Record<string, string>): void {
  if (params.schedule !== undefined) job.schedule = params.schedule;
  if (params.comment !== undefined) job.comment = params.comment;
  if (params.rate !== undefined) job.rate = Number(params.rate);
  if (params.disable !== undefined) job.disable = params.disable === '1';
  if (params.remove_job !== undefined) job.removeJob = params.remove_job as 'local' | 'full';
}

function requireJobToChange(call: RouteCall): SimulatedReplicationJob {
  requireReplicateRight(call, vmidOfJob(call.params.id));
  const job = call.state.jobs.get(call.params.id as string);
  requireQuorumToWrite(call, NO_QUORUM);
  if (!job) throw serverError(`no such job '${call.params.id}'`);
  return job;
}

function updateJob(call: RouteCall): null {
  const job = requireJobToChange(call);
  if (hasParam(call, 'digest') && call.params.digest !== jobsDigest(call)) {
    throw serverError('detected modified configuration - file changed by other user? Try again.');
  }
  for (const key of splitList(call.params.delete ?? ''))
    delete (job as unknown as Record<string, unknown>)[key === 'remove_job' ? 'removeJob' : key];
  applySettings(job, call.params);
  recordEffect(call, 'replication.update', job.id);
  return null;
}

/** Without `force` the job is only marked. The source node's scheduler cleans up and then deletes the entry. */
function deleteJob(call: RouteCall): null {
  const job = requireJobToChange(call);
  if (isParamOn(call, 'force')) call.state.jobs.delete(job.id);
  else job.removeJob = isParamOn(call, 'keep') ? 'local' : 'full';
  recordEffect(call, 'replication.remove', job.id);
  return null;
}

/** A job with what this node itself remembers of its runs. */
function jobStatusRow(call: RouteCall, job: SimulatedReplicationJob): Record<string, unknown> {
  const guest = call.state.guests.get(job.guest);
  const state = replicationStateOn(call.node, job.id);
  // Proxmox records a try when it begins.
  const lastTry = state.runningSince === undefined ? state.lastTry : Math.floor(toSeconds(state.runningSince));
  return {
    ...jobRow(withCurrentDirection(call, job)),
    vmtype: guest?.kind ?? 'lxc',
    last_sync: state.lastSync,
    last_try: lastTry,
    fail_count: state.failCount,
    next_sync: nextSync(job, { ...state, lastTry }, call.world.reaches(call.node.name, job.target), call.world.zone),
    duration: state.duration,
    error: state.error,
    pid: state.runningSince === undefined ? undefined : 4711,
  };
}

const jobsOnNode = (call: RouteCall) =>
  [...call.state.jobs.values()].filter(
    (job) =>
      call.state.guests.get(job.guest)?.node === call.node.name && hasPrivilege(call, `/vms/${job.guest}`, 'VM.Audit'),
  );

/** Proxmox writes down each job's direction here, so even reading needs quorum. */
function listJobStatus(call: RouteCall): unknown[] {
  requireQuorumToWrite(call, NO_QUORUM);
  return jobsOnNode(call)
    .filter((job) => call.params.guest === undefined || job.guest === Number(call.params.guest))
    .map((job) => jobStatusRow(call, job));
}

function requireJobOnNode(call: RouteCall): SimulatedReplicationJob {
  const job = call.state.jobs.get(call.params.id as string);
  if (!hasPrivilege(call, `/vms/${vmidOfJob(call.params.id)}`, 'VM.Audit'))
    throw permissionDenied(`/vms/${vmidOfJob(call.params.id)}, VM.Audit`);
  if (!job || call.state.guests.get(job.guest)?.node !== call.node.name)
    throw serverError(`no such replication job '${call.params.id}'`);
  return job;
}

/** Answers with the log of the last run on this node. Any node may be asked. */
function getLog(call: RouteCall): PagedRows {
  const id = call.params.id as string;
  if (!call.state.jobs.has(id)) throw serverError(`no such replication job '${id}'`);
  if (
    !hasPrivilege(call, `/vms/${vmidOfJob(id)}`, 'VM.Audit') &&
    !hasPrivilege(call, `/nodes/${call.node.name}`, 'Sys.Audit')
  )
    throw permissionDenied();
  const state = replicationStateOn(call.node, id);
  const lines = state.log.length > 0 ? state.log : ['unable to open file - No such file or directory'];
  return pageOfLog(call, lines);
}

/**
 * Forgets the last try, so that the next scheduler round runs it; answers an empty text. Asked of a node where the guest
 * is not, it answers the same and nothing runs.
 */
function scheduleNow(call: RouteCall): string {
  requireReplicateRight(call, vmidOfJob(call.params.id));
  const job = call.state.jobs.get(call.params.id as string);
  if (!job) throw serverError(`no such replication job '${call.params.id}'`);
  if (call.state.guests.get(job.guest)?.node !== call.node.name) return '';
  const state = replicationStateOn(call.node, job.id);
  state.lastTry = 0;
  call.node.replication.set(job.id, state);
  recordEffect(call, 'replication.schedule', job.id);
  return '';
}

const id = formatParam('pve-replication-job-id', { pattern: /^[1-9][0-9]{2,8}-\d{1,9}$/ });
const settings: ParamRules = {
  id,
  comment: optionalParam(textParam({ maxLength: 4096 })),
  disable: flagParam,
  rate: optionalParam(decimalParam(1)),
  remove_job: optionalParam(enumParam('local', 'full')),
  schedule: optionalParam(formatParam('pve-calendar-event', { maxLength: 128 })),
  source: optionalParam(nodeParam),
};

/** In 8.4 the right on /storage is checked before the parameters. */
const requireRightBeforeParameters = (call: RouteCall) => {
  if (call.world.pve === '8.4') requireReplicateRight(call, 0);
};

export const replicationRoutes: ApiRoute[] = [
  { method: 'GET', path: '/cluster/replication', rules: {}, run: listJobs },
  {
    method: 'POST',
    path: '/cluster/replication',
    rules: { ...settings, target: nodeParam, type: enumParam('local') },
    checkRights: requireRightBeforeParameters,
    run: createJob,
  },
  { method: 'GET', path: '/cluster/replication/{id}', rules: { id }, run: getJob },
  {
    method: 'PUT',
    path: '/cluster/replication/{id}',
    checkRights: requireRightBeforeParameters,
    run: updateJob,
    rules: {
      ...settings,
      delete: optionalParam(formatParam('pve-configid-list', { maxLength: 4096 })),
      digest: optionalParam(textParam({ maxLength: 64 })),
    },
  },
  {
    method: 'DELETE',
    path: '/cluster/replication/{id}',
    rules: { id, keep: flagParam, force: flagParam },
    checkRights: requireRightBeforeParameters,
    run: deleteJob,
  },
  {
    method: 'GET',
    path: '/nodes/{node}/replication',
    rules: { node: nodeParam, guest: optionalParam(vmidParam) },
    run: listJobStatus,
  },
  {
    method: 'GET',
    path: '/nodes/{node}/replication/{id}/status',
    rules: { node: nodeParam, id },
    run: (call) => jobStatusRow(call, requireJobOnNode(call)),
  },
  {
    method: 'GET',
    path: '/nodes/{node}/replication/{id}/log',
    rules: { node: nodeParam, id, start: optionalParam(integerParam(0)), limit: optionalParam(integerParam(0)) },
    run: getLog,
  },
  {
    method: 'POST',
    path: '/nodes/{node}/replication/{id}/schedule_now',
    rules: { node: nodeParam, id },
    run: scheduleNow,
  },
];
