import type { GuestChange } from '../../../src/core/changes/change.ts';
import type { CheckContext } from '../../../src/core/changes/check.ts';
import type { Guest } from '../../../src/core/cluster/cluster.ts';
import type { PlanDanger } from '../../../src/core/plans/plan.ts';

/** Returns the guests of these changes, each once. Those that the run makes do not exist yet, and are left out. */
export function guestsOfChanges(changes: readonly GuestChange[], context: CheckContext): readonly Guest[] {
  const vmids = new Set(changes.map(({ vmid }) => vmid));
  return [...vmids].flatMap((vmid) => context.guest(vmid) ?? []);
}

/** Leaves out those that the plan recovers as well: what their failed node last reported of them no longer counts. */
export function guestsNotRecovered(changes: readonly GuestChange[], context: CheckContext): readonly Guest[] {
  const recovered = new Set(context.changes.filter((change) => change.kind === 'recover').map(({ vmid }) => vmid));
  return guestsOfChanges(changes, context).filter(({ vmid }) => !recovered.has(vmid));
}

/** Returns the first part of a refusal. Where the plan is not about this guest alone, it names the guest. */
export function refusalTitleFor(guest: Guest, { label, plan, what }: CheckContext): string {
  if (plan.target.vmid === guest.vmid) return what;
  return `${what}, because of ${label(guest)}`;
}

/** Ties risks to a guest. Where the plan is not about it alone they name it, and of a hidden one they show no details. */
export function attributeDangersToGuest(
  guest: Guest,
  risks: readonly PlanDanger[],
  isVisible: boolean,
  { label, plan }: CheckContext,
): readonly PlanDanger[] {
  const { vmid } = guest;
  return risks.map(({ code, says }) => {
    if (!isVisible) return { code, vmid, says: 'A guest that you may not see may not run as before on its new node.' };
    if (plan.target.vmid === vmid) return { code, vmid, says };
    return { code, vmid, says: `${label(guest)}: ${says}` };
  });
}
