/**
 * Proxmox lists a guest by the last report of its number, from whichever node. After a restore that has failed elsewhere,
 * that is the restore's blank guest, for five minutes (PVE 9.3, recorded).
 */
export const hasNameOfBlankGuest = ({ name, vmid }: { readonly name?: string | undefined; readonly vmid: number }) =>
  name === `CT${vmid}` || name === `VM ${vmid}`;
