import { toSeconds } from '../../../src/core/basics/time-units.ts';
import type { Guest, ReplicationJob, ReplicationState } from '../../../src/core/cluster/cluster.ts';
import type { PlanBody, PlanContext } from '../../../src/core/commands/command.ts';
import { fail, unlessFailed } from '../../../src/core/failure.ts';
import { otherNodeOfJob } from '../../../src/core/ha/old-copies.ts';
import { guestLock } from '../../../src/core/plans/lock-names.ts';
import type { Plan, PlanDanger, PlanGuard, PlannedStep, PlanTarget } from '../../../src/core/plans/plan.ts';
import { describeMissingSystemDisk } from '../../../src/core/pve/copied-disks.ts';
import { guestLabel } from '../../../src/core/pve/guest-label.ts';
import { isRestoredSinceRun } from '../../../src/core/pve/replication-health.ts';
import { asCode, cardText, commandText } from '../../../src/core/text/card-text.ts';
import { formatAge } from '../../../src/core/text/format.ts';

/** The commands that change an existing replication job share this file, since they differ mainly in their step. */

export type ReplicationJobIntent = {
  readonly job: string;
  readonly target: string;
  readonly guest: number;
  readonly missingDisk?: string;
};

export const missingDiskLines = ({ missingDisk }: Pick<ReplicationJobIntent, 'missingDisk'>) =>
  missingDisk ? [describeMissingSystemDisk('replica', missingDisk)] : [];

export interface FoundReplicationJob {
  readonly job: ReplicationJob;
  readonly guest: Guest;
  readonly guards: readonly PlanGuard[];
  /** Its target was removed from the cluster. */
  readonly hasTargetLeft?: boolean;
  /** How a refusal begins. */
  readonly what: string;
}

/** Finds a job by its id, `103-0`, or by its guest where that has only one. `participle` ends a refusal: `removed`. */
export async function requireReplicationJob(
  wanted: string,
  context: PlanContext,
  participle: string,
  { evenIfTargetLeft = false } = {},
): Promise<FoundReplicationJob> {
  const { reader, root } = context;
  const what = `Replication job ${wanted} was not ${participle}`;
  const jobs = await reader.replicationJobs();
  // A vmid is not looked up, since one without a guest may still have a job.
  let idOrVmid = wanted;
  if (!/^\d+(-\d+)?$/.test(wanted)) idOrVmid = String((await reader.findGuest(wanted)).vmid);
  const matches = jobs.filter((job) => job.id === idOrVmid || String(job.guest) === idOrVmid);
  const job = matches[0];
  if (!job) {
    return fail('not-found', {
      what,
      why: 'No such replication job was found',
      next: cardText`${asCode(`${root}replication list`)} shows them`,
    });
  }
  if (matches.length > 1) {
    return fail('bad-input', {
      what,
      why: `${wanted} has ${matches.length} jobs`,
      next: `name one: ${matches.map((match) => `job:${match.id}`).join(', ')}`,
    });
  }
  const members = (await reader.nodes()).map(({ name }) => name);
  if (job.removing && [job.target, job.source ?? job.target].every((name) => members.includes(name))) {
    return fail('conflict', {
      what,
      why: 'The job is already being removed',
      next: 'nothing to do: it is gone within a minute',
    });
  }
  const guest = await reader.findGuest(String(job.guest));
  const target = otherNodeOfJob(job, guest);
  const hasTargetLeft = !members.includes(target);
  if (hasTargetLeft && !evenIfTargetLeft) {
    const next = cardText`remove the job: ${commandText('replication remove', { job: job.id })}`;
    fail('conflict', { what, why: `${target} is no longer a member of the cluster`, next });
  }
  return {
    job: { ...job, target },
    guest,
    what,
    hasTargetLeft,
    guards: [`replication:${job.id}`],
  };
}

/** Reads the state of a job from its source node. Returns undefined when that node does not answer. */
export async function readStateOfJob(
  job: ReplicationJob,
  guest: Guest,
  { reader }: PlanContext,
): Promise<ReplicationState | undefined> {
  // Lost changes are saved while nodes are down; not knowing the age must not prevent it.
  const states = await unlessFailed(() => reader.replicationState(guest.node));
  return states?.find((state) => state.id === job.id);
}

export function describeLastSync(state: ReplicationState | undefined, context: PlanContext): string {
  if (!state) return 'unknown';
  if (isRestoredSinceRun(state)) return 'none since the guest was restored';
  if (state.replicaAt > 0) return `${formatAge(toSeconds(context.clock.now()) - state.replicaAt)} ago`;
  return 'never in this direction';
}

/** The job's id identifies the target. The guest's tags and pool are there for the policies. */
function jobTarget(job: ReplicationJob, guest: Guest): PlanTarget {
  const target: PlanTarget = {
    kind: 'replication',
    id: job.id,
    name: guest.name,
    node: guest.node,
    identity: `${job.id} to ${job.target}`,
    vmid: guest.vmid,
    tags: [...guest.tags].sort(),
  };
  if (!guest.pool) return target;
  return { ...target, pool: guest.pool };
}

export function replicationJobPlan(
  verb: string,
  { job, guest, guards, what }: FoundReplicationJob,
  context: PlanContext,
  change: {
    readonly step: PlannedStep;
    readonly risks: readonly PlanDanger[];
    readonly observations: Plan['observations'];
  },
): PlanBody<ReplicationJobIntent> {
  const { reader } = context;
  return {
    refusal: what,
    target: jobTarget(job, guest),
    title: `${verb} replication ${job.id}: ${guestLabel(guest)} to ${job.target}`,
    intent: { job: job.id, target: job.target, guest: guest.vmid },
    guards,
    observations: change.observations,
    risks: change.risks,
    steps: [change.step],
    locks: [guestLock(reader.name, guest.vmid)],
  };
}
