import type { Guest, ReplicationJob, ReplicationState } from '../../../src/core/cluster.ts';
import type { PlanBody, PlanContext } from '../../../src/core/command.ts';
import { Failed, fail } from '../../../src/core/failure.ts';
import type { Guard, Plan, PlannedStep, Risk, Target } from '../../../src/core/plan.ts';
import { guestLabel } from '../../../src/core/pve/operations.ts';
import { span } from '../../../src/core/text/format.ts';

/** Changing a replication job that exists: removing, disabling and enabling differ only in their step. */

export type JobIntent = { readonly job: string; readonly target: string; readonly guest: number };

export interface KnownJob {
  readonly job: ReplicationJob;
  readonly guest: Guest;
  readonly guards: readonly Guard[];
  /** How a refusal begins. */
  readonly what: string;
}

/** `103-0`, or `103` when it has only one job. */
export async function findJob(wanted: string, context: PlanContext, done: string): Promise<KnownJob> {
  const { reader, root } = context;
  const what = `Replication job ${wanted} was not ${done}`;
  const jobs = await reader.replicationJobs();
  // A guest is found by whatever names it; a number without a guest may still have a job.
  const guestOf = async () => (/^\d+(-\d+)?$/.test(wanted) ? wanted : String((await reader.findGuest(wanted)).vmid));
  const named = await guestOf();
  const matches = jobs.filter((job) => job.id === named || String(job.guest) === named);
  const job = matches[0];
  if (!job) {
    return fail('not-found', {
      what,
      why: 'There is no such job that you may see',
      next: `${root}replication list shows them`,
    });
  }
  if (matches.length > 1) {
    return fail('bad-input', {
      what,
      why: `${wanted} has ${matches.length} jobs`,
      next: `name one: ${matches.map((each) => `job:${each.id}`).join(', ')}`,
    });
  }
  if (job.removing) {
    return fail('conflict', {
      what,
      why: 'It is being removed already',
      next: 'nothing to do: it is gone within a minute',
    });
  }
  const guest = await reader.findGuest(String(job.guest));
  return {
    job,
    guest,
    what,
    guards: [{ code: `replication:${job.id}`, says: `job ${job.id} to ${job.target} exists` }],
  };
}

/** When the copy was made, as its source reports; undefined when that node does not answer. */
export async function stateOf(
  job: ReplicationJob,
  guest: Guest,
  { reader }: PlanContext,
): Promise<ReplicationState | undefined> {
  try {
    return (await reader.replicationState(guest.node)).find((state) => state.id === job.id);
  } catch (error) {
    // Lost changes are saved while nodes are down; not knowing the age must not prevent it.
    if (!(error instanceof Failed)) throw error;
    return undefined;
  }
}

export function ageOf(state: ReplicationState | undefined, context: PlanContext): string {
  if (!state) return 'unknown';
  return state.lastSync > 0 ? `${span(context.clock.now() / 1000 - state.lastSync)} ago` : 'never in this direction';
}

/** The job as a target: its id identifies it, the guest's tags and pool are for policy. */
function jobTarget(job: ReplicationJob, guest: Guest): Target {
  return {
    kind: 'replication',
    id: job.id,
    name: guest.name,
    node: guest.node,
    identity: `${job.id} to ${job.target}`,
    vmid: guest.vmid,
    tags: [...guest.tags].sort(),
    ...(guest.pool ? { pool: guest.pool } : {}),
  };
}

export function jobPlan(
  verb: string,
  { job, guest, guards, what }: KnownJob,
  context: PlanContext,
  more: { readonly step: PlannedStep; readonly risks: readonly Risk[]; readonly observations: Plan['observations'] },
): PlanBody<JobIntent> {
  const { reader } = context;
  return {
    refusal: what,
    target: jobTarget(job, guest),
    title: `${verb} replication ${job.id}: ${guestLabel(guest)} to ${job.target}`,
    intent: { job: job.id, target: job.target, guest: guest.vmid },
    guards,
    observations: more.observations,
    risks: more.risks,
    steps: [more.step],
    reserves: [],
    locks: [`guest/${reader.name}/${guest.vmid}`],
  };
}
