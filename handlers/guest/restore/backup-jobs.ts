import type { Card, Fact } from '../../../src/core/chat/card.ts';
import type { BackupJob } from '../../../src/core/cluster/cluster.ts';
import type { PlanBody, PlanContext } from '../../../src/core/commands/command.ts';
import { unlessFailed } from '../../../src/core/failure.ts';
import type { Plan } from '../../../src/core/plans/plan.ts';
import { backupJobIncludes } from '../../../src/core/pve/backup-jobs.ts';
import type { GuestRef } from '../../../src/core/pve/guest-label.ts';
import { aside, cardText, commandText } from '../../../src/core/text/card-text.ts';
import { type GuestRestoreIntent, isCopyIntent } from './intent.ts';

/**
 * Returns the enabled jobs that would back the copy up. A job takes the guests that exist when it begins (Proxmox VE
 * 9.2, source).
 */
export async function backupJobsCoveringCopy(
  copy: Pick<GuestRef, 'vmid' | 'node'> & { readonly pool?: string | undefined },
  { everything }: PlanContext,
): Promise<readonly BackupJob[]> {
  const { vmid, node, pool } = copy;
  const jobs = await unlessFailed(() => everything.backupJobs(), 'no-privilege');
  const guest = pool ? { vmid, node, pool } : { vmid, node };
  return (jobs ?? []).filter((job) => job.enabled && backupJobIncludes(job, guest));
}

const NO_JOB: Fact = { label: 'Later backups', value: 'no backup job covers this guest', code: 'backups-end' };

/** Destroying a guest takes it out of its jobs and its pool. A disconnected copy beside its original needs no job. */
export async function withMissingJob(plan: PlanBody<GuestRestoreIntent>, { everything }: PlanContext) {
  const { intent, observations = [], target } = plan;
  if (isCopyIntent(intent) && !intent.gone && !intent.network) return plan;
  const jobs = await unlessFailed(() => everything.backupJobs(), 'no-privilege');
  const isCovered = isCopyIntent(intent)
    ? intent.jobs?.length
    : jobs?.some(
        (job) => job.enabled && backupJobIncludes(job, { ...intent, pool: intent.back ? intent.pool : target.pool }),
      );
  return !jobs || isCovered ? plan : { ...plan, observations: [...observations, NO_JOB] };
}

export function withMissingJobLine<C extends Card>(
  card: C,
  { observations }: Pick<Plan, 'observations'>,
  vmid: number,
): C {
  if (!observations.some(({ code }) => code === NO_JOB.code)) return card;
  const line = cardText`No backup job covers this guest${aside`: ${commandText('backup cover', { vmid })} adds it to one`}.`;
  return { ...card, lines: (card.lines ?? []).toSpliced(1, 0, line) };
}
