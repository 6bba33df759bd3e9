import { hasMarker } from '../../../src/core/pve/guest-config.ts';
import { parseSchedule } from '../cluster/calendar-events.ts';
import type { SimulatedBackupJob } from '../cluster/state.ts';
import { fault, oneLine } from './answer.ts';
import { aBackupJob, aRetention, someVmids } from './backup-jobs.ts';
import { type AgentCall, type AgentVerbs, defineVerb } from './call.ts';
import * as field from './fields.ts';
import { runOrRecord } from './guest.ts';
import { mayTouch } from './vmid-ranges.ts';

/** backup.add creates a backup job, backup.remove undoes that, and backup.schedule gives a job another time. */

const CONFIG = '/etc/bascule-node.json';
const CHECK_IT = 'check it: pvesh get /cluster/backup';

const aSchedule = field.aText(/^([A-Za-z0-9*][A-Za-z0-9*/:,. -]{0,127})$/, 'a schedule (mon..fri 02:30)');
const aNewJob = field.aText(/^([A-Za-z][A-Za-z0-9_-]{1,49})$/, 'a name for a backup job');

const findJob = ({ agent }: AgentCall, id: string) => agent.world.viewFrom(agent.node).backupJobs.get(id);

function requireGuestsOfJob(job: Pick<SimulatedBackupJob, 'vmid' | 'pool'>, { config }: AgentCall, what: string): void {
  if (job.vmid === 'all' || job.pool !== undefined) {
    if (config.vmids.includes('100-999999999')) return;
    const next = `change it by hand, or allow 100-999999999 in vmids in ${CONFIG}`;
    fault('forbidden', what, 'it can take any guest, and this node allows only some', next);
  }
  if ((job.vmid.match(/\d+/g) ?? []).every((vmid) => mayTouch(config, Number(vmid)))) return;
  fault(
    'forbidden',
    what,
    'it takes a guest that this node does not allow',
    `add all its guests to vmids in ${CONFIG}`,
  );
}

interface JobWrite {
  readonly job: string;
  readonly what: string;
  readonly pveshArguments: readonly string[];
  readonly schedule?: string;
}

function writeJobs(call: AgentCall, { job, what, pveshArguments, schedule }: JobWrite, work: () => void) {
  const refuse = (said: string) => fault('refused', what, `pvesh said: ${said} (exit code 255)`, CHECK_IT);
  runOrRecord(call, 'pvesh', pveshArguments, '', () => {
    if (schedule !== undefined && !parseSchedule(schedule)) refuse('schedule: invalid calendar event');
    if (!call.agent.world.quorate(call.agent.node)) refuse(`cfs-lock 'file-jobs_cfg' error: no quorum!`);
    work();
    call.agent.happened('backup.job', job);
  });
  return { job, changed: true };
}

interface MarkedJob {
  readonly job: string;
  readonly marker: string;
}

interface AddArgs extends MarkedJob {
  readonly schedule: string;
  readonly storage: string;
  readonly keep: string;
  readonly vmids: readonly number[];
}

function addJob({ job, marker, schedule, storage, keep, vmids }: AddArgs, call: AgentCall) {
  const what = `backup job ${job} was not created`;
  const vmid = [...new Set(vmids)].sort((a, b) => a - b).join(',');
  requireGuestsOfJob({ vmid }, call, what);
  const existing = findJob(call, job);
  if (existing && hasMarker(existing.comment, marker)) return { job, changed: false };
  if (existing) fault('conflict', what, 'there is a job of that name', 'choose another name');
  const fixed = { mode: 'snapshot', compress: 'zstd' };
  const settings = { id: job, schedule, storage, vmid, 'prune-backups': keep, ...fixed };
  const options = Object.entries({ ...settings, 'notes-template': '{{guestname}}', comment: marker });
  const pveshArguments = ['create', '/cluster/backup', ...options.flatMap(([name, value]) => [`--${name}`, value])];
  return writeJobs(call, { job, what, pveshArguments, schedule }, () => {
    const pruneBackups = Object.fromEntries(keep.split(',').map((part) => part.split('=') as [string, string]));
    const made = { id: job, schedule, storage, vmid, ...fixed, pruneBackups, comment: marker, enabled: true };
    call.agent.world.state.backupJobs.set(job, made);
  });
}

function probeAddedJob({ job, marker }: AddArgs, call: AgentCall): object {
  const existing = findJob(call, job);
  if (!existing) return { state: 'absent', evidence: 'there is no such job' };
  if (hasMarker(existing.comment, marker)) return { state: 'done', evidence: 'it carries the marker' };
  return { state: 'already', evidence: 'somebody else made a job of that name' };
}

function removeJob({ job, marker }: MarkedJob, call: AgentCall) {
  const what = `backup job ${job} was not removed`;
  const existing = findJob(call, job);
  if (!existing) return { job, changed: false };
  if (!hasMarker(existing.comment, marker))
    fault('forbidden', what, 'it does not carry that marker', 'remove it by hand');
  requireGuestsOfJob(existing, call, what);
  return writeJobs(call, { job, what, pveshArguments: ['delete', `/cluster/backup/${job}`] }, () => {
    call.agent.world.state.backupJobs.delete(job);
  });
}

function probeRemovedJob({ job }: MarkedJob, call: AgentCall): object {
  if (findJob(call, job)) return { state: 'absent', evidence: 'it is still there' };
  return { state: 'done', evidence: 'there is no such job' };
}

interface ScheduleArgs {
  readonly job: string;
  readonly schedule: string;
  readonly was: string;
}

const requireJob = (call: AgentCall, id: string, what: string): SimulatedBackupJob =>
  findJob(call, id) ?? fault('not-found', what, 'there is no such job', CHECK_IT);

function scheduleJob({ job, schedule, was }: ScheduleArgs, call: AgentCall) {
  const what = `the schedule of backup job ${job} was not changed`;
  const existing = requireJob(call, job, what);
  requireGuestsOfJob(existing, call, what);
  if (existing.schedule === schedule) return { job, changed: false };
  if (existing.schedule !== was)
    fault('changed', what, `its schedule is ${oneLine(existing.schedule)} by now`, 'ask again');
  const pveshArguments = ['set', `/cluster/backup/${job}`, '--schedule', schedule];
  return writeJobs(call, { job, what, pveshArguments, schedule }, () => {
    existing.schedule = schedule;
  });
}

function probeSchedule({ job, schedule }: ScheduleArgs, call: AgentCall): object {
  const current = requireJob(call, job, `backup job ${job} was not read`).schedule;
  return { state: current === schedule ? 'already' : 'absent', evidence: `its schedule is ${oneLine(current)}` };
}

export const backupScheduleVerbs = {
  'backup.add': defineVerb({
    needs: {
      job: aNewJob,
      schedule: aSchedule,
      storage: field.aStorage,
      keep: aRetention,
      vmids: someVmids,
      marker: field.aMarker,
    },
    may: {},
    run: addJob,
    probe: probeAddedJob,
  }),
  'backup.remove': defineVerb({
    needs: { job: aNewJob, marker: field.aMarker },
    may: {},
    run: removeJob,
    probe: probeRemovedJob,
  }),
  'backup.schedule': defineVerb({
    needs: { job: aBackupJob, schedule: aSchedule, was: aSchedule },
    may: {},
    run: scheduleJob,
    probe: probeSchedule,
  }),
} satisfies Partial<AgentVerbs>;
