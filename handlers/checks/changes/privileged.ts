import type { CheckContext } from '../../../src/core/changes/check.ts';
import type { Guest } from '../../../src/core/cluster/guests.ts';
import { unlessFailed } from '../../../src/core/failure.ts';
import { countsAsPrivileged } from '../../../src/core/node-program/privileged-containers.ts';
import type { PlanDanger } from '../../../src/core/plans/plan.ts';

export const ROOT_ON_NODE = 'root in it can become root on its node, and reach every guest there';

/** Gives the danger of root in this guest, unless it is a VM or known to be unprivileged. */
export async function privilegedRootDangers(guest: Guest, context: CheckContext): Promise<readonly PlanDanger[]> {
  const { type, vmid } = guest;
  if (type !== 'lxc') return [];
  // A guest that only shares a restored file has not been read yet.
  const setup = context.guest(vmid)
    ? context.configured(vmid)
    : await unlessFailed(() => context.everything.guestDetailFromConfig(guest));
  if (setup && !countsAsPrivileged(setup)) return [];
  const subject = context.sees(vmid) ? context.label(guest) : 'A guest that you may not see';
  let finding = 'is privileged:';
  if (!setup) finding = 'may be privileged, since its settings cannot be read. If so,';
  else if (setup.unprivileged) finding = 'counts as privileged, since its id map includes the node’s root:';
  return [{ code: 'privileged-root', vmid, says: `${subject} ${finding} ${ROOT_ON_NODE}.` }];
}
