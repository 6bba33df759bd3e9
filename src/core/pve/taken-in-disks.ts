import type { GuestLocation } from '../cluster/guest-lookup.ts';
import type { Volume } from '../cluster/guests.ts';
import { guestTypeAndVmid } from './api-reads.ts';
import { guestConfigFolder } from './guest-config.ts';
import { isUnusedDisk } from './volumes.ts';

/**
 * A restore ends with a rescan, which enters every disk of that number as unused, and a destroy deletes those too. No
 * call and no `qm` line takes one out without deleting it (recorded on Proxmox VE 9.2). No run makes an unused disk.
 *
 * Says why a guest that a run has made must stay, if it has such a disk.
 */
export function describeTakenInDisks({ node, type, vmid }: GuestLocation, volumes: readonly Volume[]) {
  const disks = volumes.filter(isUnusedDisk);
  if (disks.length === 0) return undefined;
  const [volids, keys] = [disks.map(({ volid }) => volid).join(', '), disks.map(({ key }) => key).join(', ')];
  return {
    why: `${guestTypeAndVmid(type, vmid)} has taken in ${volids}, which the bot did not make and Proxmox would delete with it`,
    next: `as root on ${node}, take ${keys} out of ${guestConfigFolder(node, type)}/${vmid}.conf with an editor, since removing it in Proxmox deletes the disk. Only then can the guest go`,
  };
}
