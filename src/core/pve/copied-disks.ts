import type { GuestSetup, Volume } from '../cluster/guests.ts';
import { isCdOrCloudInit } from './volumes.ts';

/** Says which disks a backup or a replica holds, and whether the guest can start from it, for commands and alerts alike. */

/** As a replication job treats a disk, also an unused one. With `fails-job`, it copies none of the guest's disks. */
export type DiskReplication = 'copied' | 'shared' | 'left-out' | 'fails-job';

type DiskStorage = { readonly shared: boolean; readonly type?: string };

/** `storage` is undefined for a folder or device of the node (pve-container 6.1, qemu-server 9.2, source). */
export function judgeDiskReplication(
  { replicate }: Pick<Volume, 'replicate'>,
  storage: DiskStorage | undefined,
): DiskReplication {
  if (storage?.shared) return 'shared';
  if (!replicate) return 'left-out';
  return storage?.type === 'zfspool' ? 'copied' : 'fails-job';
}

export type CopyKind = 'backup' | 'replica';
type Setup = Pick<GuestSetup, 'volumes' | 'bootOrder'> & { readonly vmid?: number };

/** Only a replica depends on the storages. The guest cannot start from a copy that has a `missingDisk`. */
export function disksOfCopy(copy: CopyKind, setup: Setup, storageOf?: (id: string) => DiskStorage | undefined) {
  const disks = setup.volumes.filter(({ volid }) => !isCdOrCloudInit(volid));
  const leftOut = disks.filter(({ notBackedUp, everywhere, replicate, storage = '', owner = setup.vmid }) => {
    if (copy === 'backup') return notBackedUp;
    // A job skips a disk that has the number of another guest.
    const isTaken = replicate && owner === (setup.vmid ?? owner);
    return !everywhere && judgeDiskReplication({ replicate: isTaken }, storageOf?.(storage)) === 'left-out';
  });
  const system = systemDiskAmong(disks, setup.bootOrder);
  return { leftOut, missingDisk: leftOut.find((disk) => disk === system)?.key };
}

/** Without a boot order, Proxmox proposes the first disk on these buses. A VM whose order names no disk needs none. */
function systemDiskAmong(disks: readonly Volume[], order: readonly string[] | undefined): Volume | undefined {
  const bootable = ['rootfs', 'ide', 'scsi', 'virtio', 'sata'].flatMap((bus) =>
    disks.filter(({ key }) => key.startsWith(bus)),
  );
  return order ? order.flatMap((key) => bootable.filter((disk) => disk.key === key))[0] : bootable[0];
}

export const describeMissingSystemDisk = (copy: CopyKind, disk: string): string =>
  `The ${copy} lacks the system disk ${disk}, so the guest cannot start from it.`;
