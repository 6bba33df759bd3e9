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
  const system = systemDiskOf(setup);
  return { leftOut, missingDisk: leftOut.find((disk) => disk === system)?.key };
}

/** They come in the order of buses that Proxmox proposes for a VM without a boot order. */
export const bootableDisks = (volumes: readonly Volume[]): readonly Volume[] =>
  ['rootfs', 'ide', 'scsi', 'virtio', 'sata'].flatMap((bus) =>
    volumes.filter(({ key, volid }) => key.startsWith(bus) && !isCdOrCloudInit(volid)),
  );

/** The disk that the guest starts from. A VM whose boot order names no disk needs none. */
export function systemDiskOf({ volumes, bootOrder }: Setup): Volume | undefined {
  const disks = bootableDisks(volumes);
  return bootOrder ? bootOrder.flatMap((key) => disks.filter((disk) => disk.key === key))[0] : disks[0];
}

/** Defaults follow the system disk. If a VM starts from the network or a device, they follow its first disk on a storage. */
export const diskForDefaults = (setup: Setup): Volume | undefined =>
  [systemDiskOf(setup), ...bootableDisks(setup.volumes)].find((disk) => disk?.storage);

export const describeMissingSystemDisk = (copy: CopyKind, disk: string): string =>
  `The ${copy} lacks the system disk ${disk}, so the guest cannot start from it.`;

/**
 * The mount points that are in no backup although nobody has decided that. One that belongs to another guest is judged
 * by that guest's config.
 */
export const forgottenMountPoints = ({ volumes, vmid }: Setup, isGuest: (vmid: number) => boolean): readonly Volume[] =>
  volumes.filter(
    ({ isLeftOutByDefault, owner }) => isLeftOutByDefault && (owner === undefined || owner === vmid || !isGuest(owner)),
  );
