import type { Guest, GuestDetail } from '../../../src/core/cluster/cluster.ts';
import { RUN_MARKER } from '../../../src/core/plans/plan.ts';
import { guestLabel } from '../../../src/core/pve/guest-label.ts';
import { readVmOwnerNote, vmOwnerNote } from '../../vm/create/owner.ts';

/** The first line of a copy's notes names its original, so that plans can warn before both run with the same address. */

export type OriginalOfCopy = Pick<Guest, 'type' | 'vmid' | 'name'>;

export const copyDescription = (original: OriginalOfCopy, asOf: string, asker: string): string =>
  `${guestLabel(original)} as of ${asOf}, restored for ${asker} by Bascule\n${RUN_MARKER}`;

/** The keys of a VM's owner come along, so the line by which `person remove` finds them does too. */
export function cloneDescription(original: GuestDetail, asker: string): string {
  const owner = readVmOwnerNote(original.description);
  return `${guestLabel(original)} cloned for ${asker} by Bascule\n${owner ? `${vmOwnerNote(owner)}\n` : ''}${RUN_MARKER}`;
}

export const withAddressWarning = (description: string): string =>
  `${description}\nDo not start it yet: it still has the addresses of its original.`;

/** A restored copy is short-lived, and likely has its original's address inside. A clone stays, and gets its own. */
export const originalOfRestoredCopy = (description = ''): number | undefined =>
  /, restored for .+ by Bascule/.test(description) ? readOriginalOfCopy(description)?.vmid : undefined;

/** The line counts wherever it stands, since people add notes of their own. */
export function readOriginalOfCopy(description = ''): OriginalOfCopy | undefined {
  const found = /^(CT|VM) (\d+) (?:(\S+|VM \d+) )?(?:as of .+, restored|cloned) for .+ by Bascule/m.exec(description);
  if (!found) return undefined;
  const [, noun, vmid, name = ''] = found;
  return { type: noun === 'CT' ? 'lxc' : 'qemu', vmid: Number(vmid), name };
}
