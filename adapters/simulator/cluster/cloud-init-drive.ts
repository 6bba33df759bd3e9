import { MIB } from '../../../src/core/basics/byte-units.ts';
import { nowInSeconds } from './clock.ts';
import type { SimulatedGuest } from './state.ts';
import type { World } from './world.ts';

/** Replication leaves a cloud-init drive out, so after a failover both nodes have one of their own. */

export const cloudInitDriveOf = ({ config }: SimulatedGuest): string | undefined =>
  /[\w.-]+:(?:\d+\/)?vm-\d+-cloudinit[.\w]*/.exec(Object.values(config).join())?.[0];

/** A start makes the drive where it is missing. */
export function generateCloudInitDrive(world: World, guest: SimulatedGuest): void {
  const volid = cloudInitDriveOf(guest);
  const storage = world.state.storages.get(volid?.split(':')[0] ?? '');
  if (!volid || !storage || world.volumeOn(guest.node, volid)) return;
  const place = { storage: storage.id, node: storage.shared ? undefined : guest.node, vmid: guest.vmid };
  const sizes = { size: 4 * MIB, used: 0, ctime: nowInSeconds(world.clock) };
  world.volumes.push({ volid, content: 'images', format: 'raw', ...place, ...sizes });
}
