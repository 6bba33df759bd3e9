import type { PlanContext } from '../../../src/core/command.ts';
import { Failed } from '../../../src/core/failure.ts';
import type { GuestAddress } from '../address.ts';
import { chooseFreeVmid, reservedVmids } from '../hostname-and-vmid.ts';
import type { BaseRestoreIntent } from './intent.ts';

/**
 * Chooses the vmid of a copy that is never connected and is removed again. So no guest is asked for its address, and
 * where all vmids that give an address are taken, any other will do, unless the config names a range.
 */
export async function chooseTemporaryVmid(
  avoid: ReadonlySet<number>,
  context: PlanContext<BaseRestoreIntent>,
  what: string,
): Promise<{ readonly vmid: number; readonly address?: GuestAddress }> {
  const { defaults, everything, previous } = context;
  try {
    return await chooseFreeVmid(undefined, { byIp: new Map(), unread: [] }, context, what, avoid);
  } catch (error) {
    if (!(error instanceof Failed) || error.failure.kind !== 'conflict' || defaults.ct.range) throw error;
  }
  const reserved = reservedVmids(context);
  const planned = previous?.intent.vmid;
  if (planned !== undefined && !reserved.has(planned) && (await everything.vmidFree(planned))) return { vmid: planned };
  return { vmid: await everything.nextVmid(reserved.union(avoid)) };
}
