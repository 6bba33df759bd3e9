import type { GuestChange } from '../core/changes/change.ts';
import type { GuestSettings } from '../core/guest-settings.ts';
import { volidOfLine } from '../core/pve/guest-config.ts';

/**
 * Proxmox knows a disk only by its key, and gives a free key to the next disk. So after a pause of the bot, the approved
 * call could replace or delete a disk that nobody has seen. The result completes a sentence that begins with the guest.
 */
export function whyAnotherDisk(change: GuestChange, settings: GuestSettings): string | undefined {
  if (change.kind === 'add-disk')
    return settings.has(change.disk)
      ? `has got a ${change.disk} meanwhile, which the new disk would replace`
      : undefined;
  if (change.kind !== 'move-disk' && change.kind !== 'remove-disk') return undefined;
  const volid = volidOfLine(settings.get(change.disk)?.now ?? '');
  return volid === change.volid ? undefined : `no longer has ${change.volid} as ${change.disk}`;
}
