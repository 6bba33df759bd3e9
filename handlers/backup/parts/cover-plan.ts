import type { BackupJob, Guest } from '../../../src/core/cluster.ts';
import type { PlanBody, PlanContext } from '../../../src/core/command.ts';
import { fail } from '../../../src/core/failure.ts';
import { isNodeCall, type Plan, type PlannedStep, type Risk, type Target } from '../../../src/core/plan.ts';
import { covers } from '../../../src/core/pve/backup-jobs.ts';
import { scheduleText } from '../../../src/core/pve/calendar-event.ts';
import { guestLabel } from '../../../src/core/pve/operations.ts';
import { keepText } from '../../../src/core/pve/retention.ts';
import { count } from '../../../src/core/text/format.ts';
import { guestTarget } from '../../parts/cards.ts';
import { findBackupJob, joinStep, type ThroughIntent } from './job-changes.ts';
import { joinPoolStep } from './pool.ts';

export interface WantedCover {
  readonly vmid?: readonly string[] | undefined;
  readonly job?: string | undefined;
}

/** What a plan must remember for the next one to choose the same job and node. */
export type JobChoice = ThroughIntent & { readonly job?: string | null };

export type CoverIntent = ThroughIntent & {
  readonly job: string;
  /** `110 metabase` */
  readonly guests: readonly string[];
  readonly schedule: string;
  readonly storage: string;
  readonly keep: string;
};

/** Guests join one backup job. */
export async function coverPlan(wanted: WantedCover, context: PlanContext<JobChoice>): Promise<PlanBody<CoverIntent>> {
  const { reader, everything } = context;
  const what = wanted.vmid ? `${wanted.vmid.join(', ')}: no backup job was changed` : 'No backup job was changed';
  const jobs = await everything.backupJobs();
  const asked = wanted.vmid
    ? await Promise.all(wanted.vmid.map((each) => reader.findGuest(each)))
    : (await reader.guests()).filter((guest) => !jobs.some((job) => job.enabled && covers(job, guest)));
  if (asked.length === 0)
    fail('conflict', { what, why: 'Every guest that you may see has a backup job', next: 'nothing to do' });
  const job = wanted.job === undefined ? usualJob(jobs, context, what) : findBackupJob(jobs, wanted.job, what);
  const joining = joiningOf(asked, job, what);
  const [only, ...others] = joining;
  const step = await stepOf(job, joining, context, what);
  const target: Target =
    only && others.length === 0 ? guestTarget(only) : { kind: 'cluster', id: reader.name, name: reader.name };
  const who = others.length === 0 ? guestLabel(only!) : count(joining.length, 'guest');
  return {
    refusal: what,
    target,
    title: `Add ${who} to backup job ${job.id}`,
    intent: {
      job: job.id,
      guests: joining.map(({ vmid, name }) => `${vmid} ${name}`),
      schedule: scheduleText(job.schedule),
      storage: job.storage ?? 'local',
      keep: job.keep ? keepText(job.keep) : 'as the storage says',
      through: isNodeCall(step.call) ? step.call.node : null,
    },
    guards: [{ code: `backup-job:${job.id}`, says: `backup job ${job.id} is enabled` }],
    observations: [
      { label: 'Guests', value: joining.map(({ vmid, name }) => `${vmid} ${name}`).join(', ') },
      ...(job.comment ? [{ label: 'The job says', value: job.comment }] : []),
      ...otherJobs(jobs, job),
    ],
    risks: risksOf(job, joining),
    ...(others.length > 0 ? { forSome: `{root}backup cover job:${job.id} vmid:` } : {}),
    steps: [step],
    reserves: [],
    locks: [`backup-job/${reader.name}/${job.id}`],
  };
}

const otherJobs = (jobs: readonly BackupJob[], job: BackupJob): Plan['observations'] => {
  const rest = jobs.filter(({ id, enabled }) => enabled && id !== job.id).map(({ id }) => id);
  return rest.length > 0 ? [{ label: 'Could join instead', value: rest.join(', ') }] : [];
};

/** Any guest can join such a job, wherever it runs and whichever pool it is in. */
export const isOpenToAll = ({ enabled, node, pool }: BackupJob): boolean => enabled && !node && !pool;

/** The one of the approved plan, or that with most guests, which people mean when they say “the backup”. */
function usualJob(jobs: readonly BackupJob[], { previous }: PlanContext<JobChoice>, what: string): BackupJob {
  const enabled = jobs.filter(isOpenToAll);
  const size = (job: BackupJob) => (job.all ? Number.POSITIVE_INFINITY : job.vmids.length);
  const [usual] = enabled.toSorted((a, b) => size(b) - size(a) || a.id.localeCompare(b.id, 'en'));
  const before = enabled.find(({ id }) => id === previous?.intent.job);
  const chosen = before ?? usual;
  if (chosen) return chosen;
  return fail('not-found', {
    what,
    why: jobs.length > 0 ? 'No enabled backup job takes guests of every node' : 'There is no backup job',
    next:
      jobs.length > 0
        ? `name one: ${jobs.map(({ id }) => `job:${id}`).join(', ')}`
        : 'make one in Proxmox, Datacenter → Backup',
  });
}

/** Those that the job does not take yet, if it can back them up at all. */
function joiningOf(asked: readonly Guest[], job: BackupJob, what: string): readonly Guest[] {
  if (!job.enabled) {
    const next = 'enable it in Proxmox, Datacenter → Backup, or choose another job';
    fail('conflict', { what, why: `Backup job ${job.id} is disabled: it backs up nobody`, next });
  }
  const away = asked.find(({ node }) => job.node !== undefined && node !== job.node);
  if (away) {
    const why = `Backup job ${job.id} only takes guests on ${job.node ?? 'its own node'}, and ${guestLabel(away)} is on ${away.node}`;
    fail('conflict', { what, why, next: 'choose another job: {root}backup jobs' });
  }
  const joining = [...new Map(asked.map((guest) => [guest.vmid, guest])).values()]
    .filter((guest) => !covers(job, guest))
    .toSorted((a, b) => a.vmid - b.vmid);
  if (joining.length === 0)
    fail('conflict', { what, why: `Backup job ${job.id} takes them already`, next: 'nothing to do' });
  return joining;
}

const stepOf = (
  job: BackupJob,
  joining: readonly Guest[],
  context: PlanContext<JobChoice>,
  what: string,
): Promise<PlannedStep> | PlannedStep =>
  job.pool === undefined
    ? joinStep(
        job,
        joining.map(({ vmid }) => vmid),
        context,
        what,
      )
    : joinPoolStep(job, job.pool, joining, context, what);

function risksOf(job: BackupJob, joining: readonly Guest[]): readonly Risk[] {
  if (job.pool !== undefined)
    return [
      { code: 'joins-pool', says: `They join pool ${job.pool}: whoever has rights on it then has them here too.` },
    ];
  if (!job.all) return [];
  const names = joining.map(({ vmid, name }) => `${vmid} ${name}`).join(', ');
  return [{ code: 'was-excluded', says: `Somebody left ${names} out of this job, perhaps for a reason.` }];
}
