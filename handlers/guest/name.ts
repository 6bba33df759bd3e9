/** The subject of a sentence about a guest. Proxmox reports no name while the statistics of its node hang. */
export const guestName = ({ name, vmid }: { readonly name: string; readonly vmid?: number }): string =>
  name || String(vmid);
