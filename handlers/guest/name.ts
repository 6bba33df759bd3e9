import { truncate } from '../../src/core/text/untrusted.ts';

/** A name comes from outside, and must not push the rest of a plan off its card. */
const LONGEST_NAME = 64;

/** The subject of a sentence about a guest. Proxmox reports no name while the statistics of its node hang. */
export const guestName = ({ name, vmid }: { readonly name: string; readonly vmid?: number }): string =>
  truncate(name, LONGEST_NAME) || String(vmid);
