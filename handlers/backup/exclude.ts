import type { BackupJob, Guest } from '../../src/core/cluster/cluster.ts';
import { defineCommand, type PlanBody, type PlanContext } from '../../src/core/commands/command.ts';
import { refusingAs, throwRefusal } from '../../src/core/failure.ts';
import { leaveJobByHand, leaveJobStep } from '../../src/core/operations/backup-jobs.ts';
import { CONFIGURE_GUEST } from '../../src/core/operations/guest/config.ts';
import { backupJobLock, backupJobRemovalLock, guestLock } from '../../src/core/plans/lock-names.ts';
import { isNodeCall, type PlanDanger, type PlannedStep } from '../../src/core/plans/plan.ts';
import { backupJobIncludes } from '../../src/core/pve/backup-jobs.ts';
import { guestLabel } from '../../src/core/pve/guest-label.ts';
import { readRuleException } from '../../src/core/site/rule-exceptions.ts';
import { isGuestDestroyed } from '../../src/core/store/set-aside.ts';
import { cardText, commandText } from '../../src/core/text/card-text.ts';
import { capitalize } from '../../src/core/text/format.ts';
import { verbatim } from '../../src/core/text/parts.ts';
import { guestTarget, previewCard, resultCard } from '../cards/change-cards.ts';
import { askEachNode } from '../cluster/reading/per-node.ts';
import { backupJobOption, guestOption, optional, reasonOption } from '../options/index.ts';
import { planRuleException } from '../rules/exceptions/plan.ts';
import { byTokenOrNode, findBackupJob, type ThroughNodeIntent } from './job-changes/steps.ts';
import { jobsWorkingFor } from './losses/ended-jobs.ts';

interface Wanted {
  readonly vmid: string;
  readonly job?: string | undefined;
  readonly reason?: string | undefined;
}

type ExcludeIntent = ThroughNodeIntent & {
  readonly guest: string;
  readonly jobs: readonly string[];
  /** The reason of the exception from the house rule `backup`, if the plan sets one. */
  readonly exception: string | null;
  readonly isDestroyed?: true;
};

export const backupExclude = defineCommand({
  name: 'backup exclude',
  summary: 'Take a guest out of its backup jobs, or out of one; its backups stay',
  examples: ['backup exclude 103 reason:scratch', 'backup exclude 103 job:nightly'],
  options: {
    vmid: guestOption,
    job: optional(backupJobOption, 'Only this backup job; default: all that take the guest'),
    reason: optional(reasonOption, 'Why; if it leaves its last job, this is saved in the guest’s notes'),
  },
  positional: ['vmid', 'job'],
  // As for a guest that leaves a pool's job, so that a site's rule on ending backups holds here too.
  action: 'backup.remove',
  byHand: leaveJobByHand,
  privileges: CONFIGURE_GUEST.privileges,
  risk: 'disruptive',
  findsDestroyed: true,
  needsSsh: { verbs: ['backup.cover'], unless: 'Sys.Modify' },
  version: 1,
  plan,
  preview(plan) {
    const { exception, jobs } = plan.intent;
    const lines = [describeKeptBackups(jobs)];
    if (exception === null) return previewCard(plan, lines);
    const exempt = cardText`It is exempted from the house rule backup, so no alert follows. Its notes get the reason: ${verbatim(exception)}`;
    return previewCard(plan, [...lines, exempt]);
  },
  result({ intent: { exception, guest, jobs, isDestroyed }, target: { id: vmid } }, run) {
    if (isDestroyed) return resultCard(`${guest} is out of ${nameJobs(jobs)}`, run, [describeKeptBackups(jobs)]);
    const cover = commandText('backup cover', { vmid, job: jobs[0] ?? '' });
    const enforce = exception === null ? '' : cardText`, and ${commandText('rules enforce', { vmid, rule: 'backup' })}`;
    const lines = [describeKeptBackups(jobs), cardText`To back it up again: ${cover}${enforce}`];
    return resultCard(`${guest} is out of ${nameJobs(jobs)}`, run, lines);
  },
});

const nameJobs = (ids: readonly string[]): string => `backup job${ids.length > 1 ? 's' : ''} ${ids.join(' and ')}`;

const describeKeptBackups = (jobs: readonly string[]): string =>
  `Its backups stay, and ${jobs.length > 1 ? 'these jobs no longer prune' : 'this job no longer prunes'} them.`;

async function plan(wanted: Wanted, context: PlanContext<ExcludeIntent>): Promise<PlanBody<ExcludeIntent>> {
  const { everything, reader } = context;
  const [jobs, destroyed] = await Promise.all([everything.backupJobs(), findDestroyedVmid(wanted.vmid, context)]);
  if (destroyed !== undefined) return planForDestroyed(destroyed, wanted.job, jobs, context);
  const guest = await reader.findGuest(wanted.vmid);
  const label = guestLabel(guest);
  const what = `${label} was taken out of no backup job`;
  return refusingAs(what, async () => {
    const left = chooseJobs(guest, wanted.job, jobs);
    const staying = jobs.filter((job) => !left.includes(job) && takesNow(job, guest));
    const [jobSteps, exception, danger] = await Promise.all([
      Promise.all(left.map((job) => planLeaving(job, guest, context))),
      staying.length === 0 ? planException(guest, wanted.reason, context) : undefined,
      describeLoss(guest, staying, context),
    ]);
    const ids = left.map(({ id }) => id);
    const [through = null] = jobSteps.flatMap(({ call }) => (isNodeCall(call) ? [call.node] : []));
    return {
      refusal: what,
      target: exception?.target ?? guestTarget(guest),
      title: `Take ${label} out of ${nameJobs(ids)}`,
      intent: { guest: label, jobs: ids, exception: exception?.intent.reason ?? null, through },
      guards: ids.map((id) => `backup-job:${id}`),
      risks: [danger],
      // The exception comes first, so that monitoring never sees the guest with neither.
      steps: [...(exception?.steps ?? []), ...jobSteps],
      // Two such changes at once would each count on the job that the other ends.
      locks: [
        guestLock(reader.name, guest.vmid),
        backupJobRemovalLock(reader.name),
        ...ids.map((id) => backupJobLock(reader.name, id)),
      ],
    };
  });
}

/** Nobody knows the pool or tags of a destroyed guest, so it is only for those from whom no guest is hidden. */
async function findDestroyedVmid(typed: string, context: PlanContext): Promise<number | undefined> {
  if (!/^[1-9]\d{2,8}$/.test(typed)) return undefined;
  const [all, visible] = await Promise.all([context.everything.guests(), context.reader.guests()]);
  const vmid = Number(typed);
  if (visible.length < all.length || all.some((guest) => guest.vmid === vmid)) return undefined;
  const isListed = (await context.everything.backupJobs()).some(({ vmids }) => vmids.includes(vmid));
  return isListed && (await isGuestDestroyed(vmid, { ...context, reader: context.everything })) ? vmid : undefined;
}

/** A guest that is destroyed without purging stays in the lists of its jobs, which then fail on every run. */
function planForDestroyed(
  vmid: number,
  job: string | undefined,
  jobs: readonly BackupJob[],
  context: PlanContext<ExcludeIntent>,
): Promise<PlanBody<ExcludeIntent>> {
  const cluster = context.reader.name;
  const label = `destroyed guest ${vmid}`;
  const what = `The ${label} was taken out of no backup job`;
  return refusingAs(what, async (): Promise<PlanBody<ExcludeIntent>> => {
    const listing = jobs.filter((one) => !one.all && one.vmids.includes(vmid));
    const left = chooseJobs({ vmid }, job, job === undefined ? listing : jobs);
    const steps = await Promise.all(left.map((one) => planLeaving(one, { vmid }, context)));
    const ids = left.map(({ id }) => id);
    const [through = null] = steps.flatMap(({ call }) => (isNodeCall(call) ? [call.node] : []));
    return {
      refusal: what,
      target: { kind: 'cluster', id: cluster, name: cluster },
      title: `Take ${label} out of ${nameJobs(ids)}`,
      intent: { guest: capitalize(label), jobs: ids, exception: null, through, isDestroyed: true },
      guards: ids.map((id) => `backup-job:${id}`),
      steps,
      locks: [guestLock(cluster, vmid), ...ids.map((id) => backupJobLock(cluster, id))],
    };
  });
}

type ListedGuest = Parameters<typeof backupJobIncludes>[1];

const takesNow = (job: BackupJob, guest: ListedGuest): boolean => job.enabled && backupJobIncludes(job, guest);

/** It also leaves the jobs that would take it once they are enabled, or on another node, as far as Proxmox allows. */
function chooseJobs(guest: ListedGuest, wanted: string | undefined, jobs: readonly BackupJob[]): readonly BackupJob[] {
  const { vmid, pool } = guest;
  const named = wanted === undefined ? undefined : findBackupJob(jobs, wanted);
  const chosen = (named ? [named] : jobs)
    .filter((job) => backupJobIncludes(job, { vmid, pool }))
    .filter((job) => named || takesNow(job, guest) || !whyCannotLeave(job, guest));
  if (chosen.length === 0) {
    const why = named ? `Backup job ${named.id} does not take it` : 'No backup job takes it';
    throwRefusal('conflict', { why, next: cardText`see the jobs: ${commandText('backup jobs')}`, needless: true });
  }
  const [obstacle] = chosen.flatMap((job) => whyCannotLeave(job, guest) ?? []);
  if (!obstacle) return chosen;
  const other = chosen.find((job) => !whyCannotLeave(job, guest));
  const orOther = other
    ? cardText`. To leave another job: ${commandText('backup exclude', { vmid, job: other.id })}`
    : '';
  return throwRefusal('conflict', { why: obstacle.why, next: cardText`${obstacle.next}${orOther}` });
}

/** Proxmox silently drops `exclude` from a pool's job, and refuses an empty list. */
function whyCannotLeave({ all, id, pool, vmids }: BackupJob, { vmid }: ListedGuest) {
  if (all) return undefined;
  if (pool)
    return {
      why: `Backup job ${id} takes all of pool ${pool}, and Proxmox cannot leave one guest out`,
      next: cardText`take it out of the pool, which also ends the rights that the pool gives on it: ${commandText('set', { vmid, pool: 'none' })}`,
    };
  if (vmids.length > 1) return undefined;
  return {
    why: `It is the only guest of backup job ${id}, and Proxmox keeps no empty job`,
    next: cardText`remove the job, in Proxmox or, if it was made from chat, with ${commandText('backup remove', { job: id })}`,
  };
}

function planLeaving(job: BackupJob, { vmid }: ListedGuest, context: PlanContext<ExcludeIntent>): Promise<PlannedStep> {
  const args = { job: job.id, vmids: [vmid], join: false };
  const onNode = { verb: 'backup.cover', args, undo: { ...args, join: true } } as const;
  return byTokenOrNode(leaveJobStep(job, args.vmids), onNode, job, context);
}

/** Without it an alert would follow, and the next `backup cover` would put the guest back. */
async function planException(guest: Guest, typed: string | undefined, context: PlanContext) {
  // No day is earlier than the empty one, so an exception with a last day is found, and replaced by one without.
  const present = readRuleException(await context.reader.guestDetail(guest), 'backup', '');
  if (present && 'reason' in present && present.until === undefined) return undefined;
  const reason = typed?.replaceAll(/\s+/g, ' ').trim() || 'taken out of its backup jobs';
  return planRuleException({ vmid: String(guest.vmid), rule: 'backup' }, { reason }, context);
}

async function describeLoss(guest: Guest, staying: readonly BackupJob[], context: PlanContext): Promise<PlanDanger> {
  const code = 'backups-end';
  if (staying.length === 0) return { code, says: 'No backup job is left for the guest.' };
  const storages = await askEachNode([guest.node], (node) => context.everything.storages(node));
  const working = jobsWorkingFor(guest, staying, storages).map(({ id }) => id);
  if (working.length > 0) return { code, says: `The guest is then backed up only by ${nameJobs(working)}.` };
  const names = nameJobs(staying.map(({ id }) => id));
  return { code, says: `The guest stays only in ${names}, whose storage does not work on ${guest.node}.` };
}
