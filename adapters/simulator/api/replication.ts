import { nextSync, replicatable, settle, stateOn } from '../cluster/replication.ts';
import type { ReplicationJob } from '../cluster/state.ts';
import { digestOf } from '../cluster/world.ts';
import {
  type ApiRow,
  broken,
  type Call,
  forbidden,
  has,
  may,
  need,
  needQuorum,
  on,
  type Paged,
  pageOfLog,
  type Route,
  recordEffect,
} from './call.ts';
import { splitList } from './formats.ts';
import { flag, format, integer, node, number, oneOf, optional, type Rules, text, vmid } from './verify.ts';

/** Replication jobs: their configuration in the cluster, and their status and log on a node. */

const NO_QUORUM = `cfs-lock 'file-replication_cfg' error: no quorum!`;

/** 8.4 asks for a right on all storages; 9 has a privilege of its own on the guest. */
function requireReplicateRight(call: Call, guest: number): void {
  if (call.world.pve === '9.2') need(call, `/vms/${guest}`, 'VM.Replicate');
  else need(call, '/storage', 'Datastore.Allocate');
}

const vmidOfJob = (id: string | undefined): number => Number((id ?? '').split('-')[0]);

function jobRow(job: ReplicationJob): ApiRow {
  const { id, guest, jobnum, source, target, schedule, rate, comment } = job;
  const row: ApiRow = { id, type: 'local', guest, jobnum, source, target, schedule, rate, comment };
  if (job.disable) row.disable = 1;
  row.remove_job = job.removeJob;
  return row;
}

/** Rows of guests that the caller may not see are left out. */
function listJobs(call: Call): unknown[] {
  return [...call.state.jobs.values()]
    .filter((job) => may(call, `/vms/${job.guest}`, 'VM.Audit'))
    .map((job) => jobRow(withCurrentDirection(call, job)));
}

function withCurrentDirection(call: Call, job: ReplicationJob): ReplicationJob {
  const guest = call.state.guests.get(job.guest);
  if (guest) settle(job, guest);
  return job;
}

const jobsDigest = (call: Call) => digestOf([...call.state.jobs.values()]);

function getJob(call: Call): unknown {
  need(call, `/vms/${vmidOfJob(call.params.id)}`, 'VM.Audit');
  const job = call.state.jobs.get(call.params.id as string);
  if (!job) throw broken(`no such replication job '${call.params.id}'`);
  return { ...jobRow(withCurrentDirection(call, job)), digest: jobsDigest(call) };
}

function createJob(call: Call): null {
  const { id = '', target = '' } = call.params;
  const vmid = vmidOfJob(id);
  requireReplicateRight(call, vmid);
  const guest = call.state.guests.get(vmid);
  if (!guest) throw broken(`Guest '${vmid}' does not exist.`);
  if (!call.world.nodes.has(target)) throw broken(`Target '${target}' does not exist.`);
  if (target === guest.node) throw broken('Source and target must not be identical');
  let volumes: string[];
  try {
    volumes = replicatable(call.world, call.state, guest);
  } catch (error) {
    throw broken((error as Error).message);
  }
  if (volumes.length === 0) throw broken('No replicatable volumes found');
  needQuorum(call, NO_QUORUM);
  if (call.state.jobs.has(id)) throw broken(`replication job '${id}' already exists`);
  const hasSameTarget = [...call.state.jobs.values()].some((job) => job.guest === vmid && job.target === target);
  if (hasSameTarget) throw broken(`replication job for guest '${vmid}' to target 'local/${target}' already exists`);
  const job: ReplicationJob = { id, guest: vmid, jobnum: Number(id.split('-')[1]), source: guest.node, target };
  applySettings(job, call.params);
  call.state.jobs.set(id, job);
  recordEffect(call, 'replication.create', id);
  return null;
}

function applySettings(job: ReplicationJob, params: Record<string, string>): void {
  if (params.schedule !== undefined) job.schedule = params.schedule;
  if (params.comment !== undefined) job.comment = params.comment;
  if (params.rate !== undefined) job.rate = Number(params.rate);
  if (params.disable !== undefined) job.disable = params.disable === '1';
  if (params.remove_job !== undefined) job.removeJob = params.remove_job as 'local' | 'full';
}

function requireJobToChange(call: Call): ReplicationJob {
  requireReplicateRight(call, vmidOfJob(call.params.id));
  const job = call.state.jobs.get(call.params.id as string);
  needQuorum(call, NO_QUORUM);
  if (!job) throw broken(`no such job '${call.params.id}'`);
  return job;
}

function updateJob(call: Call): null {
  const job = requireJobToChange(call);
  if (has(call, 'digest') && call.params.digest !== jobsDigest(call)) {
    throw broken('detected modified configuration - file changed by other user? Try again.');
  }
  for (const key of splitList(call.params.delete ?? ''))
    delete (job as unknown as Record<string, unknown>)[key === 'remove_job' ? 'removeJob' : key];
  applySettings(job, call.params);
  recordEffect(call, 'replication.update', job.id);
  return null;
}

/** Without `force` the job is only marked. The source node's scheduler cleans up and then deletes the entry. */
function deleteJob(call: Call): null {
  const job = requireJobToChange(call);
  if (on(call, 'force')) call.state.jobs.delete(job.id);
  else job.removeJob = on(call, 'keep') ? 'local' : 'full';
  recordEffect(call, 'replication.remove', job.id);
  return null;
}

/** A job with what this node itself remembers of its runs. */
function jobStatusRow(call: Call, job: ReplicationJob): Record<string, unknown> {
  const guest = call.state.guests.get(job.guest);
  const state = stateOn(call.node, job.id);
  return {
    ...jobRow(withCurrentDirection(call, job)),
    vmtype: guest?.kind ?? 'lxc',
    last_sync: state.lastSync,
    last_try: state.lastTry,
    fail_count: state.failCount,
    next_sync: nextSync(job, state, call.world.reaches(call.node.name, job.target)),
    duration: state.duration,
    error: state.error,
    pid: state.runningSince === undefined ? undefined : 4711,
  };
}

const jobsOnNode = (call: Call) =>
  [...call.state.jobs.values()].filter(
    (job) => call.state.guests.get(job.guest)?.node === call.node.name && may(call, `/vms/${job.guest}`, 'VM.Audit'),
  );

/** Proxmox writes down each job's direction here, so even reading needs quorum. */
function listJobStatus(call: Call): unknown[] {
  needQuorum(call, NO_QUORUM);
  return jobsOnNode(call)
    .filter((job) => call.params.guest === undefined || job.guest === Number(call.params.guest))
    .map((job) => jobStatusRow(call, job));
}

function requireJobOnNode(call: Call): ReplicationJob {
  const job = call.state.jobs.get(call.params.id as string);
  if (!may(call, `/vms/${vmidOfJob(call.params.id)}`, 'VM.Audit'))
    throw forbidden(`/vms/${vmidOfJob(call.params.id)}, VM.Audit`);
  if (!job || call.state.guests.get(job.guest)?.node !== call.node.name)
    throw broken(`no such replication job '${call.params.id}'`);
  return job;
}

/** Answers with the log of the last run on this node. Any node may be asked. */
function getLog(call: Call): Paged {
  const id = call.params.id as string;
  if (!call.state.jobs.has(id)) throw broken(`no such replication job '${id}'`);
  if (!may(call, `/vms/${vmidOfJob(id)}`, 'VM.Audit') && !may(call, `/nodes/${call.node.name}`, 'Sys.Audit'))
    throw forbidden();
  const state = stateOn(call.node, id);
  const lines = state.log.length > 0 ? state.log : ['unable to open file - No such file or directory'];
  return pageOfLog(call, lines);
}

/**
 * Forgets the last try, so that the next scheduler round runs it; answers an empty text. Asked of a node where the guest
 * is not, it answers the same and nothing runs.
 */
function scheduleNow(call: Call): string {
  requireReplicateRight(call, vmidOfJob(call.params.id));
  const job = call.state.jobs.get(call.params.id as string);
  if (!job) throw broken(`no such replication job '${call.params.id}'`);
  if (call.state.guests.get(job.guest)?.node !== call.node.name) return '';
  const state = stateOn(call.node, job.id);
  state.lastTry = 0;
  call.node.replication.set(job.id, state);
  recordEffect(call, 'replication.schedule', job.id);
  return '';
}

const id = format('pve-replication-job-id', { pattern: /^[1-9][0-9]{2,8}-\d{1,9}$/ });
const settings: Rules = {
  id,
  comment: optional(text({ maxLength: 4096 })),
  disable: flag,
  rate: optional(number(1)),
  remove_job: optional(oneOf('local', 'full')),
  schedule: optional(format('pve-calendar-event', { maxLength: 128 })),
  source: optional(node),
};

/** In 8.4 the right on /storage is checked before the parameters. */
const requireRightBeforeParameters = (call: Call) => {
  if (call.world.pve === '8.4') requireReplicateRight(call, 0);
};

export const replicationRoutes: Route[] = [
  { method: 'GET', path: '/cluster/replication', rules: {}, run: listJobs },
  {
    method: 'POST',
    path: '/cluster/replication',
    rules: { ...settings, target: node, type: oneOf('local') },
    may: requireRightBeforeParameters,
    run: createJob,
  },
  { method: 'GET', path: '/cluster/replication/{id}', rules: { id }, run: getJob },
  {
    method: 'PUT',
    path: '/cluster/replication/{id}',
    may: requireRightBeforeParameters,
    run: updateJob,
    rules: {
      ...settings,
      delete: optional(format('pve-configid-list', { maxLength: 4096 })),
      digest: optional(text({ maxLength: 64 })),
    },
  },
  {
    method: 'DELETE',
    path: '/cluster/replication/{id}',
    rules: { id, keep: flag, force: flag },
    may: requireRightBeforeParameters,
    run: deleteJob,
  },
  { method: 'GET', path: '/nodes/{node}/replication', rules: { node, guest: optional(vmid) }, run: listJobStatus },
  {
    method: 'GET',
    path: '/nodes/{node}/replication/{id}/status',
    rules: { node, id },
    run: (call) => jobStatusRow(call, requireJobOnNode(call)),
  },
  {
    method: 'GET',
    path: '/nodes/{node}/replication/{id}/log',
    rules: { node, id, start: optional(integer(0)), limit: optional(integer(0)) },
    run: getLog,
  },
  { method: 'POST', path: '/nodes/{node}/replication/{id}/schedule_now', rules: { node, id }, run: scheduleNow },
];
