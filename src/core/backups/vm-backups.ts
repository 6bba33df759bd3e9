import { MIB } from '../basics/byte-units.ts';
import type { BackupFile } from './backups.ts';

/** The largest file that is written into a VM. The node program has the same limit. */
export const MAX_VM_FILE_BYTES = 8 * MIB;

/** A place on a VM's disks that may hold a file system. A backup does not say where the VM mounts it. */
export interface BackupFileSystem {
  /** The paths of its files begin with this: `/drive-scsi0.img.fidx/part/1`. */
  readonly path: string;
  /** The key in the VM's config: `scsi0`. */
  readonly disk: string;
  /** It is `part`, `lvm`, `zpool`, or `raw` for a whole disk. */
  readonly kind: string;
  /** The number of a partition, the volume group and logical volume, or the name of a pool. */
  readonly names: readonly string[];
  readonly bytes?: number | undefined;
}

export interface BackupFileOwner {
  readonly uid: number;
  readonly gid: number;
  readonly mode: number;
  /** Where it leads, if it is a symbolic link. */
  readonly target?: string | undefined;
}

/** A VM's backup that Proxmox has opened in a small VM of its own. Paths begin with that of a file system. */
export interface OpenVmBackup {
  readonly fileSystems: readonly BackupFileSystem[];
  /** Follows links, as Proxmox does. `unreadable` means that Proxmox cannot mount that file system. */
  find(path: string): Promise<BackupFile | 'absent' | 'unreadable'>;
  /** Lists a folder. It follows links too. */
  list(path: string): Promise<readonly BackupFile[]>;
  /** Does not follow a link at the end of the path. */
  owner(path: string): Promise<BackupFileOwner>;
  /** Throws unless all `size` bytes arrive. */
  read(path: string, size: number): Promise<Uint8Array>;
}

/** Where a running VM has a path, by its own word. */
export interface VmMount {
  /** The path from the root of its file system, which for a ZFS pool is the root of the VM. */
  readonly path: string;
  /** It is one of the kinds of {@link BackupFileSystem}, or `other`. */
  readonly kind: string;
  readonly names: readonly string[];
  /** The key in the VM's config. VirtIO block and SATA disks do not tell it. */
  readonly disk?: string | undefined;
  readonly bytes?: number | undefined;
}
