import { DAY, toMs } from '../core/basics/time-units.ts';
import type { PlanUnderWay } from '../core/commands/command-contexts.ts';
import { currentPart, isNodeMaintenance } from '../core/plans/locks.ts';
import { busyMembers, currentMember } from '../core/plans/members.ts';
import type { Plan, PlannedStep } from '../core/plans/plan.ts';
import type { RequestRecord } from '../core/plans/request.ts';
import { MAX_DAYS_AHEAD } from '../core/plans/set-time.ts';
import type { Store } from '../core/store/store.ts';
import { isRecovery } from '../runs/queue.ts';

/** Reads the plans of the approved and running requests of a cluster, and how far each has got. Those for a later time are left out. */
export async function readPlansUnderWay(
  store: Store,
  cluster: string,
  except: readonly (string | undefined)[],
  now: number,
): Promise<readonly PlanUnderWay[]> {
  const requests = await store.requests({ cluster, states: ['approved', 'running'], dueBy: now });
  const others = requests.filter(({ id }) => !except.includes(id));
  return Promise.all(
    others.map(async (other) => ({ ...other.plan, current: { steps: await readCurrentSteps(other, store) } })),
  );
}

export async function readSetEarlier(store: Store, cluster: string, at: Plan['at'], haveBegun: boolean) {
  if (!at) return [];
  const filter = haveBegun ? { since: at.epochMs - toMs(2 * MAX_DAYS_AHEAD * DAY) } : { states: ['approved' as const] };
  const requests = await store.requests({ ...filter, cluster, limit: 5000 });
  return requests.filter(
    ({ plan, startedAt }) => plan.at && plan.at.epochMs <= at.epochMs && (!haveBegun || startedAt),
  );
}

async function readCurrentSteps(
  { id, note, plan, state }: RequestRecord,
  store: Store,
): Promise<readonly PlannedStep[]> {
  // An approved request has a note only while it waits for another run. It is checked again before it begins.
  if (state === 'approved' && note !== '') return [];
  // A recovery works on several guests at a time.
  if (plan.members && !isRecovery({ plan })) return plan.steps.slice(currentMember(plan, await store.steps(id)).first);
  if (!isNodeMaintenance(plan)) return plan.steps;
  return currentPart(plan, await store.steps(id))?.steps ?? [];
}

/** Schedules keep off the guests that a request locks. One unknown result must not stop the snapshots of 99 others. */
export function withHeldLocksOnly(requests: readonly RequestRecord[], store: Store): Promise<readonly RequestRecord[]> {
  const narrow = async (request: RequestRecord) => {
    const { id, plan, startedAt } = request;
    if (!plan.members || startedAt === undefined) return request;
    const locks = busyMembers(plan, await store.steps(id)).flatMap((member) => member.plan.locks);
    return { ...request, plan: { ...plan, locks } };
  };
  return Promise.all(requests.map(narrow));
}
