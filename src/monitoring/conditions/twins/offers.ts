import type { CommandOffer } from '../../../core/chat/card.ts';
import { MAX_GUESTS_PER_REQUEST } from '../../../core/commands/guest-selection.ts';

/** A shutdown alone would not do: a stopped copy starts at the next boot, and its backup would become the newest. */
export function setAsideOffers(vmids: readonly number[], label: string, cluster: string): CommandOffer[] {
  if (vmids.length === 0) return [];
  const options = { vmid: vmids.slice(0, MAX_GUESTS_PER_REQUEST).join(), aside: 'yes', cluster };
  return [{ label, command: 'shutdown', options, plansSlowly: true }];
}
