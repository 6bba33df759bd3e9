import type { Guest } from '../cluster/guests.ts';

export type OriginalOfCopy = Pick<Guest, 'type' | 'vmid' | 'name'>;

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
