import { retentionFromProxmox, retentionParameter } from '../../../src/core/pve/retention.ts';
import type { SimulatedBackupJob } from '../cluster/state.ts';
import { badInput, fault, oneLine } from './answer.ts';
import { type AgentCall, type AgentVerbs, defineVerb } from './call.ts';
import * as field from './fields.ts';
import { runOrRecord } from './guest.ts';
import { mayTouch } from './vmid-ranges.ts';

/** backup.cover and backup.retention change backup jobs, which belong to the whole cluster. */

export const aBackupJob = field.aText(/^([A-Za-z0-9][A-Za-z0-9_.:-]{0,49})$/, 'the id of a backup job');
const KINDS = '(?:last|hourly|daily|weekly|monthly|yearly)';
export const aRetention = field.aText(
  new RegExp(`^(keep-(?:all=1|${KINDS}=[0-9]{1,4}(?:,keep-${KINDS}=[0-9]{1,4}){0,5}))$`),
  'a retention (keep-daily=7,keep-weekly=4)',
);
export const someVmids = (name: string, value: unknown): readonly number[] => {
  if (!Array.isArray(value)) return badInput(`${name} is not a list`);
  if (value.length === 0 || value.length > 500) return badInput(`${name} names no guest, or more than 500`);
  return value.map((item, index) => field.aVmid(`${name}[${index}]`, item));
};

function backupJob({ agent }: AgentCall, id: string, what: string): SimulatedBackupJob {
  const job = agent.world.viewFrom(agent.node).backupJobs.get(id);
  const why = `pvesh said: Parameter verification failed. (400) id: No such job '${id}' (exit code 255)`;
  return job ?? fault('unavailable', what, why, `check it: pvesh get /cluster/backup/${id}`);
}

/** Changes a job with pvesh, which fails without quorum. */
function setBackupJob(call: AgentCall, id: string, what: string, settings: readonly string[], work: () => void): void {
  runOrRecord(call, 'pvesh', ['set', `/cluster/backup/${id}`, ...settings], '', () => {
    if (!call.agent.world.quorate(call.agent.node)) {
      const why = `pvesh said: cfs-lock 'file-jobs_cfg' error: no quorum! (exit code 255)`;
      fault('refused', what, why, `check it: pvesh get /cluster/backup/${id}`);
    }
    work();
    call.agent.happened('backup.job', id);
  });
}

interface CoverArgs {
  readonly job: string;
  readonly vmids: readonly number[];
  readonly join: boolean;
}

/** A job for all guests lists those that it excludes; any other job lists those that it includes. */
function jobGuestList(args: CoverArgs, call: AgentCall, what: string) {
  const forbiddenGuest = args.vmids.find((vmid) => !mayTouch(call.config, vmid));
  if (forbiddenGuest !== undefined) {
    const why = `this node does not allow guest ${forbiddenGuest}`;
    fault('forbidden', what, why, 'add it to vmids in /etc/bascule-node.json');
  }
  const job = backupJob(call, args.job, what);
  if (job.pool !== undefined)
    fault('conflict', what, `it takes the guests of pool ${oneLine(job.pool)}`, 'add them to that pool');

  const isForAll = job.vmid === 'all';
  const setting: 'exclude' | 'vmid' = isForAll ? 'exclude' : 'vmid';
  const listed = (job[setting] ?? '')
    .split(/[,;\s]+/)
    .filter(Boolean)
    .map(Number);
  const asked = new Set(args.vmids);
  const wanted = listed.filter((vmid) => !asked.has(vmid));
  const alreadyListed = listed.length - wanted.length;
  const shouldBeListed = args.join !== isForAll;
  if (shouldBeListed) wanted.push(...asked);
  return {
    job,
    setting,
    list: wanted.sort((a, b) => a - b).join(','),
    guestsToChange: shouldBeListed ? asked.size - alreadyListed : alreadyListed,
    guestsAsked: asked.size,
  };
}

function backupCover(args: CoverArgs, call: AgentCall) {
  const what = `backup job ${args.job} was not changed`;
  const { job, setting, list, guestsToChange } = jobGuestList(args, call, what);
  if (guestsToChange === 0) return { job: args.job, changed: false };
  const options = list === '' ? ['--delete', setting] : [`--${setting}`, list];
  setBackupJob(call, args.job, what, options, () => {
    job[setting] = list;
  });
  return { job: args.job, changed: true };
}

function backupCoverProbe(args: CoverArgs, call: AgentCall): object {
  const { guestsToChange, guestsAsked } = jobGuestList(args, call, `backup job ${args.job} was not read`);
  if (guestsToChange === 0) return { state: 'already', evidence: 'it is so; who changed it is not recorded' };
  const evidence = `${guestsToChange} of ${guestsAsked} guests are not as asked`;
  if (guestsToChange < guestsAsked) return { state: 'partial', evidence };
  return { state: 'absent', evidence };
}

interface RetentionArgs {
  readonly job: string;
  readonly keep: string;
  readonly was?: string;
}

/** Returns '' for a job that follows its storage. */
function jobRetention({ pruneBackups }: SimulatedBackupJob): string {
  const keep = retentionFromProxmox(pruneBackups);
  if (keep === undefined) return '';
  return retentionParameter(keep);
}

function backupRetention({ job: id, keep, was = '' }: RetentionArgs, call: AgentCall) {
  const what = `the retention of backup job ${id} was not changed`;
  const job = backupJob(call, id, what);
  const current = jobRetention(job);
  if (current === keep) return { job: id, changed: false, keep };
  if (current !== was) fault('changed', what, `it keeps ${current || 'what its storage says'} by now`, 'ask again');
  setBackupJob(call, id, what, ['--prune-backups', keep], () => {
    job.pruneBackups = Object.fromEntries(keep.split(',').map((part) => part.split('=') as [string, string]));
  });
  return { job: id, changed: true, keep };
}

function backupRetentionProbe({ job: id, keep }: RetentionArgs, call: AgentCall): object {
  const current = jobRetention(backupJob(call, id, `backup job ${id} was not read`));
  const evidence = `it keeps ${current || 'what its storage says'}`;
  if (current === keep) return { state: 'already', evidence };
  return { state: 'absent', evidence };
}

export const backupJobVerbs = {
  'backup.cover': defineVerb({
    needs: { job: aBackupJob, vmids: someVmids, join: field.aFlag },
    may: {},
    run: backupCover,
    probe: backupCoverProbe,
  }),
  'backup.retention': defineVerb({
    needs: { job: aBackupJob, keep: aRetention },
    may: { was: aRetention },
    run: backupRetention,
    probe: backupRetentionProbe,
  }),
} satisfies Partial<AgentVerbs>;
