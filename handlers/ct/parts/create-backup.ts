import type { BackupJob } from '../../../src/core/cluster.ts';
import type { PlanContext } from '../../../src/core/command.ts';
import { Failed, fail } from '../../../src/core/failure.ts';
import { isNodeCall, type PlannedStep } from '../../../src/core/plan.ts';
import { covers } from '../../../src/core/pve/backup-jobs.ts';
import { findBackupJob, joinStep } from '../../backup/parts/job-changes.ts';
import { jobsIfSeen } from '../../parts/backups.ts';
import type { CreateIntent } from './create-intent.ts';

/** The backup job of a new container. Nobody thinks of it until the container is lost. */
export interface NewBackup {
  readonly intent: Pick<CreateIntent, 'backupJobs' | 'backupJob' | 'through'>;
  readonly steps: readonly PlannedStep[];
}

const takenBy = (backupJobs: readonly string[]): NewBackup => ({ intent: { backupJobs }, steps: [] });

interface Newcomer {
  readonly vmid: number;
  readonly node: string;
  readonly pool?: string;
}

/**
 * `wanted`: a job, false for none, undefined for the only job there is. That one is a convenience: where the bot cannot
 * change it, the plan says that there is no job, as it always did.
 */
export async function backupOf(
  wanted: string | false | undefined,
  guest: Newcomer,
  context: PlanContext<CreateIntent>,
  what: string,
): Promise<NewBackup> {
  const look = () => context.reader.backupJobs();
  const jobs = typeof wanted === 'string' ? await look() : await jobsIfSeen(look);
  if (!jobs) return { intent: {}, steps: [] };
  const taking = jobs.filter((job) => job.enabled && covers(job, guest)).map(({ id }) => id);
  if (typeof wanted === 'string') {
    const job = findBackupJob(jobs, wanted, what);
    return taking.includes(job.id) ? takenBy(taking) : joined(fitting(job, guest, what), guest, context, what);
  }
  const enabled = jobs.filter((job) => job.enabled);
  const [only] = enabled;
  const isUsual = only && enabled.length === 1 && !only.pool && (only.node ?? guest.node) === guest.node;
  if (taking.length > 0 || wanted === false || !isUsual) return takenBy(taking);
  try {
    return await joined(only, guest, context, what);
  } catch (error) {
    if (error instanceof Failed) return takenBy([]);
    throw error;
  }
}

function fitting(job: BackupJob, { node }: Newcomer, what: string): BackupJob {
  const why = !job.enabled
    ? 'is disabled: it backs up nobody'
    : job.pool
      ? `takes the guests of pool ${job.pool} only`
      : job.node && job.node !== node
        ? `only takes guests on ${job.node}`
        : undefined;
  if (why === undefined) return job;
  return fail('conflict', { what, why: `Backup job ${job.id} ${why}`, next: 'choose another job, or backup:no' });
}

/**
 * The last step, since a job fails over a number without a guest. When it fails, the container is finished all the same
 * and stays; when the container is undone, Proxmox takes it out of the job as well.
 */
async function joined(
  job: BackupJob,
  { vmid }: Newcomer,
  context: PlanContext<CreateIntent>,
  what: string,
): Promise<NewBackup> {
  const { undo: _, ...step } = await joinStep(job, [vmid], context, what);
  const through = isNodeCall(step.call) ? step.call.node : null;
  const last: PlannedStep = { ...step, alone: true, goesWith: 'create', own: true };
  return { intent: { backupJobs: [job.id], backupJob: job.id, through }, steps: [last] };
}
