import type { ChangeOf, GuestChange } from '../core/changes/change.ts';
import type { CurrentGuest } from '../core/guest-lookup.ts';
import type { GuestSettings } from '../core/guest-settings.ts';
import { volidOfLine } from '../core/pve/guest-config.ts';

/**
 * Proxmox knows a disk only by its key, and gives a free key to the next disk. So after a pause of the bot, the approved
 * call could replace or delete a disk that nobody has seen. The result completes a sentence that begins with the guest.
 */
export function whyAnotherDisk(change: GuestChange, guest: CurrentGuest): string | undefined {
  if (change.kind === 'add-disk') return whyNotFree(change.disk, guest.settings);
  if (change.kind === 'attach-disk') return whyNotAttachable(change, guest);
  if (change.kind !== 'move-disk' && change.kind !== 'remove-disk') return undefined;
  return whyAnotherVolume(change.disk, change.volid, guest.settings);
}

const whyNotFree = (key: string, settings: GuestSettings): string | undefined =>
  settings.has(key) ? `has got a ${key} meanwhile, which the new disk would replace` : undefined;

function whyAnotherVolume(key: string, volid: string, settings: GuestSettings): string | undefined {
  return volidOfLine(settings.get(key)?.now ?? '') === volid ? undefined : `no longer has ${volid} as ${key}`;
}

function whyNotAttachable(
  { disk, from, replaces, volid }: ChangeOf<'attach-disk'>,
  { settings, status }: CurrentGuest,
): string | undefined {
  const notUnused = whyAnotherVolume(from, volid, settings);
  if (replaces === undefined) return notUnused ?? whyNotFree(disk, settings);
  // Proxmox would unplug the disk from the running VM (qemu-server 9.2, source).
  if (status !== 'stopped') return `was started meanwhile, and its ${disk} is exchanged only while it is off`;
  return notUnused ?? whyAnotherVolume(disk, replaces, settings);
}
