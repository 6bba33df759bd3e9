import type { Storage } from '../cluster/cluster.ts';
import type { GuestType } from '../cluster/guests.ts';
import { hasTrait } from './storage-types.ts';

/** On these storages only a qcow2 image can have snapshots (pve-storage 8 and 9, source). */
export const lacksOwnSnapshots = ({ type }: Storage): boolean =>
  hasTrait(type, 'thick') || hasTrait(type, 'image-files');

/**
 * Unless it is told otherwise the API makes raw images, and one of those ends the snapshots of its whole VM. The result
 * is empty where there is no choice.
 */
export function newDiskFormat(guest: GuestType, { type, hasVolumeChains }: Storage): { readonly format?: 'qcow2' } {
  const takesQcow2 = hasTrait(type, 'image-files') || (hasTrait(type, 'thick') && hasVolumeChains);
  return guest === 'qemu' && takesQcow2 ? { format: 'qcow2' } : {};
}
