import { hasMarker } from '../../../src/core/pve/guest-config.ts';
import { retentionFromProxmox, retentionParameter } from '../../../src/core/pve/retention.ts';
import type { VerbArgs } from '../../../src/core/verbs/index.ts';
import { parseSchedule } from '../cluster/calendar-events.ts';
import type { SimulatedBackupJob } from '../cluster/state.ts';
import { alreadyOrAbsent, refuse } from './answer.ts';
import type { ProgramCall, ProgramVerbs } from './call.ts';
import { beginClusterChange } from './guest.ts';
import { mustAllowGuests } from './vmid-ranges.ts';

/** The backup.* verbs change backup jobs, which belong to the whole cluster. */

const findJob = ({ program }: ProgramCall, id: string) => program.world.viewFrom(program.node).backupJobs.get(id);

const requireJob = (call: ProgramCall, id: string): SimulatedBackupJob =>
  findJob(call, id) ?? refuse('not-found', 'there is no such job');

const vmidsIn = (list = ''): number[] => (list.match(/\d+/g) ?? []).map(Number);

const parseRetention = (keep: string) =>
  Object.fromEntries(keep.split(',').map((part) => part.split('=') as [string, string]));

function beginJobChange(call: ProgramCall, job: string, schedule?: string) {
  call.beginChange();
  if (schedule !== undefined && !parseSchedule(schedule)) refuse('refused', 'schedule: invalid calendar event');
  beginClusterChange(call, 'backup.job', job);
  return { job, changed: true };
}

/** A job for all guests lists those that it excludes; any other job lists those that it includes. */
function jobGuestList({ job: id, vmids, join }: VerbArgs<'backup.cover'>, call: ProgramCall) {
  mustAllowGuests(call.config, vmids);
  const job = findJob(call, id) ?? refuse('unavailable', `pvesh said: No such job '${id}'`);
  if (job.pool !== undefined) refuse('conflict', `it takes the guests of pool ${job.pool}`);
  const isForAll = job.vmid === 'all';
  const setting = isForAll ? 'exclude' : 'vmid';
  const listed = vmidsIn(job[setting]);
  const shouldBeListed = join !== isForAll;
  const wanted = listed.filter((vmid) => !vmids.includes(vmid));
  if (shouldBeListed) wanted.push(...vmids);
  const toChange = vmids.filter((vmid) => listed.includes(vmid) !== shouldBeListed).length;
  return { job, toChange, settings: { [setting]: wanted.sort((a, b) => a - b).join(',') } };
}

function jobRetention({ pruneBackups }: SimulatedBackupJob): string | undefined {
  const keep = retentionFromProxmox(pruneBackups);
  return keep && retentionParameter(keep);
}

export const backupJobVerbs = {
  'backup.cover': {
    run(args, call) {
      const { job, toChange, settings } = jobGuestList(args, call);
      if (toChange === 0) return { job: job.id, changed: false };
      const answer = beginJobChange(call, job.id);
      Object.assign(job, settings);
      return answer;
    },
    probe(args, call) {
      const { toChange } = jobGuestList(args, call);
      if (toChange === 0) return { state: 'already', evidence: 'it is so; who changed it is not recorded' };
      const evidence = `${toChange} of ${args.vmids.length} guests are not as asked`;
      return { state: toChange < args.vmids.length ? 'partial' : 'absent', evidence };
    },
  },
  'backup.retention': {
    run({ job: id, keep, was }, call) {
      const job = requireJob(call, id);
      const current = jobRetention(job);
      if (current === keep) return { job: id, changed: false, keep };
      if (current !== was) refuse('changed', `it keeps ${current ?? 'what its storage says'} by now`);
      const answer = beginJobChange(call, id);
      job.pruneBackups = parseRetention(keep);
      return { ...answer, keep };
    },
    probe({ job, keep }, call) {
      const current = jobRetention(requireJob(call, job));
      return alreadyOrAbsent(current === keep, `it keeps ${current ?? 'what its storage says'}`);
    },
  },
  'backup.add': {
    run({ job, marker, schedule, storage, keep, vmids }, call) {
      mustAllowGuests(call.config, vmids);
      const existing = findJob(call, job);
      if (existing && hasMarker(existing.comment, marker)) return { job, changed: false };
      if (existing) refuse('conflict', 'there is a job of that name');
      const answer = beginJobChange(call, job, schedule);
      const vmid = vmids.toSorted((a, b) => a - b).join(',');
      const fixed = { mode: 'snapshot', compress: 'zstd', enabled: true };
      const made = { id: job, schedule, storage, vmid, ...fixed, pruneBackups: parseRetention(keep), comment: marker };
      call.program.world.state.backupJobs.set(job, made);
      return answer;
    },
    probe({ job, marker }, call) {
      const existing = findJob(call, job);
      if (!existing) return { state: 'absent', evidence: 'there is no such job' };
      if (hasMarker(existing.comment, marker)) return { state: 'done', evidence: 'it carries the marker' };
      return { state: 'already', evidence: 'somebody else made a job of that name' };
    },
  },
  'backup.remove': {
    run({ job, marker }, call) {
      const existing = findJob(call, job);
      if (!existing) return { job, changed: false };
      if (!hasMarker(existing.comment, marker)) refuse('forbidden', 'it does not carry that marker');
      const answer = beginJobChange(call, job);
      call.program.world.state.backupJobs.delete(job);
      return answer;
    },
    probe({ job }, call) {
      if (findJob(call, job)) return { state: 'absent', evidence: 'it is still there' };
      return { state: 'done', evidence: 'there is no such job' };
    },
  },
  'backup.schedule': {
    run({ job: id, schedule, was }, call) {
      const job = requireJob(call, id);
      const takesAnyGuest = job.vmid === 'all' || job.pool !== undefined;
      mustAllowGuests(call.config, takesAnyGuest ? [100, 999_999_999] : vmidsIn(job.vmid));
      if (job.schedule === schedule) return { job: id, changed: false };
      if (job.schedule !== was) refuse('changed', `its schedule is ${job.schedule} by now`);
      const answer = beginJobChange(call, id, schedule);
      job.schedule = schedule;
      return answer;
    },
    probe({ job, schedule }, call) {
      const current = requireJob(call, job).schedule;
      return alreadyOrAbsent(current === schedule, `its schedule is ${current}`);
    },
  },
} satisfies Partial<ProgramVerbs>;
