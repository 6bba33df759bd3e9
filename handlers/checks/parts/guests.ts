import type { GuestChange } from '../../../src/core/changes/change.ts';
import type { CheckContext } from '../../../src/core/changes/check.ts';
import type { Guest } from '../../../src/core/cluster.ts';
import type { Risk } from '../../../src/core/plan.ts';

/** The guests of these changes, each once. Those that the run makes do not exist yet, and are left out. */
export function guestsOf(changes: readonly GuestChange[], context: CheckContext): readonly Guest[] {
  const vmids = new Set(changes.map(({ vmid }) => vmid));
  return [...vmids].flatMap((vmid) => context.guest(vmid) ?? []);
}

/** The same without those that the plan recovers: what their dead node last said of them no longer counts. */
export function guestsAtHome(changes: readonly GuestChange[], context: CheckContext): readonly Guest[] {
  const recovered = new Set(context.changes.flatMap((change) => (change.kind === 'recover' ? [change.vmid] : [])));
  return guestsOf(changes, context).filter(({ vmid }) => !recovered.has(vmid));
}

/** How a refusal begins. Where the plan is not about this guest alone, it names the guest. */
export function refusalFor(guest: Guest, { label, plan, what }: CheckContext): string {
  return plan.target.vmid === guest.vmid ? what : `${what}, because of ${label(guest)}`;
}

/** Dangers for one guest. Where the plan is not about it alone they name it, and of a hidden one they tell no details. */
export function risksOfGuest(
  guest: Guest,
  risks: readonly Risk[],
  isVisible: boolean,
  { label, plan }: CheckContext,
): readonly Risk[] {
  const { vmid } = guest;
  return risks.map(({ code, says }) => {
    if (!isVisible) return { code, vmid, says: 'A guest that you may not see may not run as before on its new node.' };
    return { code, vmid, says: plan.target.vmid === vmid ? says : `${label(guest)}: ${says}` };
  });
}
