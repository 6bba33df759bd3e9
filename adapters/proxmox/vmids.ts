import { fail } from '../../src/core/failure.ts';
import { brokenNextIdRule } from '../../src/core/pve/next-id.ts';

/** At most this many numbers are asked for one by one, since each costs a call. */
const MAX_TRIES = 300;
const HIGHEST_VMID = 999_999_999;

export interface VmidSearch {
  readonly first: number;
  /** It is part of the range. Without it, the range goes as far as vmids do. */
  readonly last: number | undefined;
  /** Such a vmid is known to be taken or not wanted, so Proxmox is not asked about it. */
  readonly unwanted: (vmid: number) => boolean;
  readonly lowest: () => Promise<number>;
}

type AskRefusal = (vmid: number) => Promise<string | undefined>;

/**
 * This finds the smallest free vmid. Guests may be hidden from our token, so Proxmox has the last word. Its `nextid`
 * reserves nothing.
 */
export async function findFreeVmid(wanted: VmidSearch, refusalOf: AskRefusal): Promise<number> {
  const last = wanted.last ?? HIGHEST_VMID;
  let tries = 0;
  let byRule: string | undefined;
  for (let vmid = Math.max(100, wanted.first); vmid <= last; vmid++) {
    if (wanted.unwanted(vmid)) continue;
    if (++tries > MAX_TRIES) break;
    const refusal = await refusalOf(vmid);
    if (refusal === undefined) return vmid;
    const rule = brokenNextIdRule(refusal);
    if (rule) byRule = refusal;
    if (rule === 'too-high') break;
    // Thousands of numbers may be below the range or used before, and one call passes them all.
    if (rule) vmid = Math.max(vmid, (await wanted.lowest()) - 1);
  }
  const what = 'No free vmid was found';
  const next = 'an admin checks Next Free VMID Range under Datacenter → Options against the range in the config';
  if (byRule) return fail('conflict', { what, why: byRule, next });
  let why = `every number from ${wanted.first} to ${last} is taken or reserved`;
  if (tries > MAX_TRIES) why = `${MAX_TRIES} numbers from ${wanted.first} on are taken by guests the token cannot see`;
  return fail('conflict', { what, why, next: 'widen the range in the config, or name a vmid' });
}
