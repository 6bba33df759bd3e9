import type { DataLoss } from '../../../core/alerts/news.ts';
import { GUEST_CONFIG_PATH } from '../../detection/guest-configs.ts';
import { refineLossByDisk } from './data-loss.ts';
import { readFailoverDisks } from './failover-disks.ts';
import type { HaContext, HaMemory } from './memory.ts';

/**
 * A guest with all its disks on shared storage loses nothing when a person starts it elsewhere. That must be known
 * beforehand: a dead node shows no config, and the one on the new node may have come from a backup.
 */

export function noteSharedDisks({ memory, world }: HaContext, path: string, data: unknown): void {
  const vmid = Number(GUEST_CONFIG_PATH.exec(path)?.[3]);
  const isInOutage = Object.values(memory.nodes).some(({ open }) => open?.guests.some((guest) => guest.vmid === vmid));
  if (isInOutage || Object.keys(memory.nodes).length < 2) return;
  const disks = readFailoverDisks(data, world.storages);
  if (!disks?.every(({ shared }) => shared)) {
    delete memory.sharedDisks?.[vmid];
    return;
  }
  memory.sharedDisks ??= {};
  memory.sharedDisks[vmid] = disks;
}

export function forgetDisksOfRemovedGuests({ memory: { sharedDisks = {} }, world }: HaContext): void {
  for (const vmid of Object.keys(sharedDisks).map(Number)) if (!(vmid in world.guests)) delete sharedDisks[vmid];
}

/** Returns `loss` itself unless the guest is known to have had all its disks on shared storage. */
export function lossOnSharedDisks({ sharedDisks }: HaMemory, vmid: number, to: string, loss: DataLoss): DataLoss {
  const disks = sharedDisks?.[vmid];
  return disks ? refineLossByDisk(loss, disks, to, false) : loss;
}
