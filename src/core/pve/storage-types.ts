/** What each of Proxmox's storage types does (pve-storage 8 and 9, pve-container 6.1, qemu-server 9.2, source). */

export type StorageTrait =
  | 'ceph' // It is a pool or a file system of Ceph.
  | 'copyable' // A migration can copy its disks to another node.
  | 'image-files' // Its disks are files, which can have snapshots only as qcow2 images.
  | 'lists-at-once' // It lists all its volumes, even when it is asked for those of one guest.
  | 'local-folder' // It is a folder of the node, and may lie on the root disk.
  | 'nas' // It is an export of a file server.
  | 'network-mount' // The node mounts it over the network, so a read of it can hang.
  | 'root-reserve' // Its file system may keep blocks for root, as ext4 does with 5 %.
  | 'shared' // Proxmox takes it for shared, whatever its settings say.
  | 'snapshots' // It takes snapshots itself, of any disk.
  | 'subvolumes' // A container's disk can be a subvolume with a quota, and snapshots move along with a disk.
  | 'thick' // A disk takes its whole size at once. So does each snapshot, which needs volume chains.
  | 'thin-pool' // It is a thin pool of LVM. Deleted files keep their space, and a failed one reports 0 bytes used.
  | 'zfs'; // It is ZFS, on the node or over iSCSI, and so rolls back only to the newest snapshot.

const STORAGE_TYPES = new Map<string | undefined, readonly StorageTrait[]>([
  ['btrfs', ['snapshots', 'subvolumes', 'copyable', 'local-folder']],
  ['cephfs', ['shared', 'ceph', 'network-mount']],
  ['cifs', ['shared', 'image-files', 'nas', 'network-mount', 'root-reserve']],
  ['dir', ['image-files', 'copyable', 'local-folder', 'root-reserve']],
  ['glusterfs', ['shared', 'image-files', 'network-mount']],
  ['iscsi', ['shared']],
  ['iscsidirect', ['shared']],
  ['lvm', ['thick', 'copyable', 'lists-at-once']],
  ['lvmthin', ['thin-pool', 'snapshots', 'copyable', 'lists-at-once']],
  ['nfs', ['shared', 'image-files', 'nas', 'network-mount', 'root-reserve']],
  ['nvmeof', ['shared']],
  ['pbs', ['shared', 'root-reserve']],
  ['rbd', ['shared', 'snapshots', 'ceph']],
  ['zfs', ['shared', 'snapshots', 'zfs']],
  ['zfspool', ['snapshots', 'subvolumes', 'copyable', 'lists-at-once', 'zfs']],
]);

export const isKnownStorageType = (type: string): boolean => STORAGE_TYPES.has(type);

/** A vendor's own type has no trait. So `false` means "not known to", and never proves the opposite. */
export const hasTrait = (type: string | undefined, trait: StorageTrait): boolean =>
  STORAGE_TYPES.get(type)?.includes(trait) ?? false;
