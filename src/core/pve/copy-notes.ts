import type { Guest, GuestSetup } from '../cluster/guests.ts';

export type OriginalOfCopy = Pick<Guest, 'type' | 'vmid' | 'name'>;

/** Guests keep these lines in their notes for years, so their words never change. People may add lines around them. */
export const MADE_LINE = /^Made for \S+ by Bascule\b/;
export const RESTORED_LINE = /^Restored from its backup .+ by Bascule$/;
export const COPY_LINE =
  /^(CT|VM) (\d+) (?:(\S+|VM \d+) )?(?:as of .+, (?<restored>restored)|cloned) for .+ by Bascule/m;

/** The addresses of such a container belong to its original. */
export const TEST_COPY_LINE =
  'Temporary copy of a backup test. Never connect it: it has the addresses of its original.';

export const isTestCopy = ({ description }: Pick<GuestSetup, 'description'>): boolean =>
  description.split('\n').includes(TEST_COPY_LINE);

/** A restored copy likely has its original's address inside. A clone gets its own. */
export const originalOfRestoredCopy = (description = ''): number | undefined =>
  COPY_LINE.exec(description)?.groups?.['restored'] ? readOriginalOfCopy(description)?.vmid : undefined;

export function readOriginalOfCopy(description = ''): OriginalOfCopy | undefined {
  const found = COPY_LINE.exec(description);
  if (!found) return undefined;
  const [, noun, vmid, name = ''] = found;
  return { type: noun === 'CT' ? 'lxc' : 'qemu', vmid: Number(vmid), name };
}

/** `names` are a guest's own and, for a copy, the one that its original had. */
export type Lineage = { readonly names: readonly string[]; readonly createdAt?: number | undefined };

export function lineageOf(name: string, setup: Pick<GuestSetup, 'description' | 'createdAt'>): Lineage {
  const original = originalOfRestoredCopy(setup.description) && readOriginalOfCopy(setup.description);
  return { names: original ? [name, original.name] : [name], createdAt: setup.createdAt };
}

/**
 * Proxmox proposes the number of a destroyed original for the next guest, so the number in the notes proves nothing.
 * The same creation time under another name is a renamed original, or only another clone of its template.
 */
export function judgeKinship(one: Lineage, other: Lineage): 'related' | 'unsure' | 'unrelated' {
  if (one.createdAt !== other.createdAt) return 'unrelated';
  const isNameUnknown = [...one.names, ...other.names].includes('');
  if (isNameUnknown || one.names.some((name) => other.names.includes(name))) return 'related';
  return one.createdAt === undefined ? 'unrelated' : 'unsure';
}
