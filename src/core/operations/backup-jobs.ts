import type { FactsOf, PlanChange } from '../changes/change.ts';
import { WHEN_JOB_PRUNES } from '../changes/common-changes.ts';
import { disruptive, routine } from '../changes/guest-actions.ts';
import type { BackupJob } from '../cluster/cluster.ts';
import type { ByHand } from '../commands/by-hand.ts';
import { type ApiCall, type BackupJobMembers, type PlannedStep, type Probe, RUN_MARKER } from '../plans/plan.ts';
import type { ProbeOfKind } from '../plans/probe.ts';
import { ResourcesAnswer } from '../pve/answers/for-commands.ts';
import { apiPath } from '../pve/api-path.ts';
import { apiReads } from '../pve/api-reads.ts';
import { backupJobIncludes, backupJobMemberParams } from '../pve/backup-jobs.ts';
import { hasMarker } from '../pve/guest-config.ts';
import { isGuestResource } from '../pve/guest-status.ts';
import { retentionParameter } from '../pve/retention.ts';
import { quoteForShell } from '../text/shell-word.ts';
import { inProxmox } from './by-hand.ts';
import { hasMarkOfRun } from './evidence.ts';
import { probeAnswer } from './lookups.ts';
import type { Operation, ProbedCluster } from './operation.ts';

/** Proxmox asks for Sys.Modify on everything here, which no role has. A node does it where the token may not. */

declare module '../plans/probe.ts' {
  interface Probes {
    /** The backup job exists, and its comment has the marker of this run. The settings are those that it is made with. */
    'backup-job-made': {
      readonly job: string;
      readonly schedule: string;
      readonly storage: string;
      readonly keep: string;
      readonly vmids: readonly number[];
    };
    /** A job of that name without `marker` in its comment may be somebody else's, so nothing is sent again. */
    'backup-job-gone': { readonly job: string; readonly marker?: string };
    'backup-job-runs': { readonly job: string; readonly schedule: string };
    /** `keep` is the retention as Proxmox writes it: `keep-daily=7`. If it is empty, that of the storage applies. */
    'backup-job-keeps': { readonly job: string; readonly keep: string };
    /** The backup job takes all of these guests if `want` is true, and otherwise none of them. */
    'backup-job-takes': { readonly job: string; readonly vmids: readonly number[]; readonly want: boolean };
  }
}

const backupJobPath = ({ id }: Pick<BackupJob, 'id'>): string => apiPath('cluster', 'backup', id);

export type NewBackupJob = Omit<ProbeOfKind<'backup-job-made'>, 'kind'>;
export type BackupJobStep = PlannedStep<ApiCall> & { readonly byHand: readonly [string] };

/** Reading back is part of the step: of two changes at once Proxmox keeps the later one only. */
const readBack = (probe: Probe) => ({ probe, repeat: 'refused', settle: { probe, seconds: 30 } }) as const;

const findJob = async (cluster: ProbedCluster, id: string) =>
  (await cluster.freshReader().backupJobs()).find((job) => job.id === id);

export function createJobStep(settings: NewBackupJob): BackupJobStep {
  const { job, schedule, storage, keep, vmids } = settings;
  const params = {
    id: job,
    schedule,
    storage,
    vmid: vmids.join(','),
    'prune-backups': keep,
    mode: 'snapshot',
    compress: 'zstd',
    // A destroyed guest is found again by the name in the notes of its backups.
    'notes-template': '{{guestname}}',
  };
  const options = Object.entries(params).map(([name, value]) => `--${name} ${quoteForShell(value)}`);
  const call: ApiCall = { method: 'DELETE', path: backupJobPath({ id: job }), params: {} };
  const probe: Probe = { kind: 'backup-job-gone', job };
  return {
    name: 'backup-job',
    says: `Creating backup job ${job}`,
    call: { method: 'POST', path: '/cluster/backup', params: { ...params, comment: RUN_MARKER } },
    ...readBack({ kind: 'backup-job-made', ...settings }),
    undo: [{ says: `Removing backup job ${job} again`, call, probe, needsMarker: false }],
    byHand: [`pvesh create /cluster/backup ${options.join(' ')}`],
  };
}

export const CREATE_BACKUP_JOB = {
  steps: { createJobStep },
  undo: ['backup-job-gone'],
  privileges: [],
  byHand: inProxmox('create a backup job', 'Datacenter → Backup'),
  changes: ({ vmids, job, schedule, storage, keep }) =>
    vmids.map((vmid) => joinBackupJobChange({ vmid, job, newJob: { schedule, storage, keep } })),
  guard: null,
  proof: 'trace',
  mayLeaveNoTask: true,
  async probe(cluster, { job: id }, trace) {
    const job = await findJob(cluster, id);
    if (!job) return probeAnswer('absent', `there is no backup job ${id}`);
    if (hasMarkOfRun(job.comment, trace)) return probeAnswer('done', `backup job ${id} carries our mark`);
    return probeAnswer('already', `somebody else made a backup job ${id}`);
  },
} satisfies Operation<'backup-job-made'>;

export const removeJobStep = (job: BackupJob, marker: string): BackupJobStep => ({
  name: 'remove-job',
  says: `Removing backup job ${job.id}`,
  call: { method: 'DELETE', path: backupJobPath(job), params: {} },
  ...readBack({ kind: 'backup-job-gone', job: job.id, marker }),
  stays: `Backup job ${job.id} is removed. Its backups stay.`,
  byHand: [`pvesh delete ${backupJobPath(job)}`],
});

export const REMOVE_BACKUP_JOB = {
  steps: { removeJobStep },
  undo: { none: 'the plan does not hold all settings of the job' },
  privileges: [],
  byHand: inProxmox('remove the backup job', 'Datacenter → Backup'),
  changes: ({ job }) => [{ kind: 'remove-backup-job', job, does: ['ends-backups'] }],
  guard: null,
  proof: 'trace',
  mayLeaveNoTask: true,
  async probe(cluster, { job: id, marker }) {
    const job = await findJob(cluster, id);
    if (!job) return probeAnswer('done', `there is no backup job ${id}`);
    if (marker !== undefined && !hasMarker(job.comment, marker))
      return probeAnswer('unknown', `there is a backup job ${id}, but without the mark of the one that was approved`);
    return probeAnswer('absent', `backup job ${id} is still there`);
  },
} satisfies Operation<'backup-job-gone'>;

export function jobScheduleStep(job: BackupJob, wanted: string): BackupJobStep {
  const call = (schedule: string): ApiCall => ({ method: 'PUT', path: backupJobPath(job), params: { schedule } });
  const probe = (schedule: string): Probe => ({ kind: 'backup-job-runs', job: job.id, schedule });
  const says = `Giving backup job ${job.id} its old schedule again`;
  return {
    name: 'schedule',
    says: `Changing when backup job ${job.id} runs`,
    call: call(wanted),
    ...readBack(probe(wanted)),
    undo: [{ says, call: call(job.schedule), probe: probe(job.schedule), needsMarker: false }],
    byHand: [`pvesh set ${backupJobPath(job)} --schedule ${quoteForShell(wanted)}`],
  };
}

export const SET_JOB_SCHEDULE = {
  steps: { jobScheduleStep },
  undo: ['backup-job-runs'],
  privileges: [],
  byHand: inProxmox('change the schedule of the job', 'Datacenter → Backup'),
  changes: ({ job, schedule }) => [{ kind: 'set-backup-schedule', job, schedule, does: [], may: WHEN_JOB_PRUNES }],
  guard: null,
  proof: 'state',
  async probe(cluster, { job: id, schedule }) {
    const job = await findJob(cluster, id);
    if (!job) return probeAnswer('unknown', `there is no backup job ${id}`);
    const evidence = `backup job ${id} has the schedule ${job.schedule}`;
    return probeAnswer(job.schedule === schedule ? 'already' : 'absent', evidence);
  },
} satisfies Operation<'backup-job-runs'>;

export const jobRetentionStep = (job: BackupJob, keep: string): BackupJobStep => ({
  name: 'retention',
  says: `Changing what backup job ${job.id} keeps`,
  call: { method: 'PUT', path: backupJobPath(job), params: { 'prune-backups': keep } },
  ...readBack({ kind: 'backup-job-keeps', job: job.id, keep }),
  byHand: [`pvesh set ${backupJobPath(job)} --prune-backups ${keep}`],
});

export const SET_JOB_RETENTION = {
  steps: { jobRetentionStep },
  undo: { none: 'backups that were pruned do not come back' },
  privileges: [],
  byHand: inProxmox('change the retention of the job', 'Datacenter → Backup'),
  changes: ({ job, keep }) => [{ kind: 'set-retention', job, keep, does: [], may: WHEN_JOB_PRUNES }],
  guard: null,
  proof: 'state',
  async probe(cluster, { job: id, keep }) {
    const job = await findJob(cluster, id);
    if (!job) return probeAnswer('unknown', `there is no backup job ${id}`);
    const retention = job.keep === undefined ? '' : retentionParameter(job.keep);
    return probeAnswer(
      retention === keep ? 'already' : 'absent',
      `backup job ${id} keeps ${retention || 'what its storage says'}`,
    );
  },
} satisfies Operation<'backup-job-keeps'>;

const CHANGED_MEANWHILE = 'somebody changed the job at the same time: see {root}backup jobs, then ask again';

/** The step adds guests to a job's list, or takes them off the exclusions of a job for all guests. */
export function addToJobStep(job: BackupJob, vmids: readonly number[]): BackupJobStep {
  const probe = (want: boolean): Probe => ({ kind: 'backup-job-takes', job: job.id, vmids, want });
  const call: ApiCall = { method: 'PUT', path: backupJobPath(job), params: {} };
  const says = `Taking ${vmids.join(', ')} out of backup job ${job.id} again`;
  return {
    name: 'backup-job',
    says: `Adding ${vmids.join(', ')} to backup job ${job.id}`,
    call: { ...call, members: { change: 'join', vmids } },
    ...readBack(probe(true)),
    otherwise: CHANGED_MEANWHILE,
    undo: [{ says, call: { ...call, members: { change: 'leave', vmids } }, probe: probe(false), needsMarker: false }],
    byHand: [manualMembersCommand(job, { change: 'join', vmids })],
  };
}

/** The step takes guests off a job's list, or adds them to the exclusions of a job for all guests. */
export function leaveJobStep(job: BackupJob, vmids: readonly number[]): BackupJobStep {
  const probe = (want: boolean): Probe => ({ kind: 'backup-job-takes', job: job.id, vmids, want });
  const call: ApiCall = { method: 'PUT', path: backupJobPath(job), params: {} };
  const says = `Adding ${vmids.join(', ')} to backup job ${job.id} again`;
  return {
    name: `leave-${job.id}`,
    says: `Taking ${vmids.join(', ')} out of backup job ${job.id}`,
    call: { ...call, members: { change: 'leave', vmids } },
    ...readBack(probe(false)),
    otherwise: CHANGED_MEANWHILE,
    undo: [{ says, call: { ...call, members: { change: 'join', vmids } }, probe: probe(true), needsMarker: false }],
    byHand: [manualMembersCommand(job, { change: 'leave', vmids })],
  };
}

export const leaveJobByHand = inProxmox('take the guest out of its backup jobs', 'Datacenter → Backup');

function manualMembersCommand(job: BackupJob, members: BackupJobMembers): string {
  const [changed] = Object.entries(backupJobMemberParams(job, members) ?? {});
  const [name, value] = changed ?? ['vmid', members.vmids.join(',')];
  return `pvesh set ${backupJobPath(job)} --${name} ${value}`;
}

export function addToPoolStep(job: BackupJob, pool: string, vmids: readonly number[]): BackupJobStep {
  const probe = (want: boolean): Probe => ({ kind: 'backup-job-takes', job: job.id, vmids, want });
  const call: ApiCall = { method: 'PUT', path: '/pools', params: { poolid: pool, vms: vmids.join(',') } };
  const says = `Taking ${vmids.join(', ')} out of pool ${pool} again`;
  return {
    name: 'backup-job',
    says: `Adding ${vmids.join(', ')} to pool ${pool}`,
    call,
    probe: probe(true),
    repeat: 'refused',
    undo: [{ says, call: { ...call, params: { ...call.params, delete: 1 } }, probe: probe(false), needsMarker: false }],
    byHand: [`pvesh set /pools --poolid ${pool} --vms ${vmids.join(',')}`],
  };
}

/** A line would have to repeat all guests of the job, and would drop those that were added since it was written. */
function coverByHand({ vmid = [] }: { readonly vmid?: readonly string[] }): ByHand {
  const [only, ...others] = vmid;
  const guests = only !== undefined && others.length === 0 ? only : 'the guests';
  return { does: `add ${guests} to a backup job`, inProxmox: 'Datacenter → Backup' };
}

export const JOIN_BACKUP_JOB = {
  steps: { addToJobStep, addToPoolStep, leaveJobStep },
  undo: ['backup-job-takes'],
  privileges: [],
  byHand: coverByHand,
  changes({ want, vmids, job }, { given }) {
    if (!want) return vmids.map(leaveBackupJobChange);
    const pool = given['poolid'];
    return vmids.map((vmid) => joinBackupJobChange({ vmid, job, pool }));
  },
  guard: null,
  proof: 'state',
  /** Who changed it is not recorded. A job for a pool takes who is in that pool, so that is looked up. */
  async probe(cluster, { job: id, vmids, want }) {
    const job = await findJob(cluster, id);
    if (!job) return probeAnswer('unknown', `there is no backup job ${id}`);
    const resources = job.pool ? await cluster.read(apiReads.resources(), ResourcesAnswer) : [];
    const guests = resources.filter(isGuestResource);
    const poolOf = (vmid: number) => guests.find((guest) => guest.vmid === vmid)?.pool;
    const taken = vmids.filter((vmid) => backupJobIncludes(job, { vmid, pool: poolOf(vmid) }));
    const evidence = `backup job ${id} takes ${taken.join(', ') || 'none of them'}`;
    const countAsWanted = want ? taken.length : vmids.length - taken.length;
    if (countAsWanted === vmids.length) return probeAnswer('already', evidence);
    if (countAsWanted === 0) return probeAnswer('absent', evidence);
    return probeAnswer('partial', evidence);
  },
} satisfies Operation<'backup-job-takes'>;

const ONLY_THE_JOB = 'only the job or the pool changes, and these belong to the cluster';
const JOB_SKIPS = { lock: ONLY_THE_JOB, 'node-online': ONLY_THE_JOB };

function leaveBackupJobChange(vmid: number): PlanChange {
  return { kind: 'other', vmid, does: ['ends-backups'], countsAs: [disruptive('backup.remove')], skips: JOB_SKIPS };
}

function joinBackupJobChange(facts: FactsOf<'join-backup-job'>): PlanChange {
  return {
    ...facts,
    kind: 'join-backup-job',
    does: [],
    may: WHEN_JOB_PRUNES,
    countsAs: [routine('backup.cover')],
    skips: JOB_SKIPS,
  };
}
