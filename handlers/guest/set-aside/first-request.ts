import type { Guest } from '../../../src/core/cluster/cluster.ts';
import type { PlanContext } from '../../../src/core/commands/command.ts';
import { unlessFailed } from '../../../src/core/failure.ts';
import { membersOfPlan } from '../../../src/core/plans/members.ts';
import { GUEST_NOUN } from '../../../src/core/pve/type-words.ts';
import { isSetAsidePlan } from './intent.ts';

const MOST_REQUESTS = 50;

/**
 * A move may take two requests, of which only the first backs the guest up. Resolves the time that this one has noted for
 * its disks, unless the guest has been started since.
 */
export async function findBackedUpShutdown(
  { node, status, type, vmid }: Guest,
  { everything, records }: Pick<PlanContext, 'everything' | 'records'>,
): Promise<number | undefined> {
  if (status !== 'stopped') return undefined;
  const commands = Object.values(GUEST_NOUN).map((noun) => `${noun} shutdown`);
  const done = await records.requests({ cluster: everything.name, commands, states: ['done'], limit: MOST_REQUESTS });
  const last = done
    .toSorted((a, b) => b.createdAt - a.createdAt)
    .flatMap(({ plan }) => membersOfPlan(plan).map((member) => member.plan))
    .find(({ target }) => target.vmid === vmid);
  if (!last || !isSetAsidePlan(last)) return undefined;
  const { asideBy, storage, until, ...place } = last.intent;
  if (asideBy === 'bot' || storage === undefined || place.node !== node || place.type !== type) return undefined;
  const list = await unlessFailed(() => everything.tasks(node, { since: until, vmid, checksReach: true }));
  if (!list || list.cutAt !== undefined || list.keptSince !== undefined) return undefined;
  return list.tasks.some((task) => /^(qm|vz)(start|restore|rollback)$/.test(task.type)) ? undefined : until;
}
