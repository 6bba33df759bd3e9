import type { GuestSetup } from './guests.ts';
import type { Keep } from './pve/retention.ts';

export interface Backup {
  readonly volid: string;
  readonly storage: string;
  /** Epoch seconds. */
  readonly at: number;
  readonly size: number;
  readonly vmid: number;
  /** No retention deletes it. */
  readonly protected: boolean;
  /** What the last verify on PBS said; undefined: none, or no PBS. */
  readonly verified?: 'ok' | 'failed';
  /** Mostly the name of the guest, as its job writes it. */
  readonly notes?: string;
}

/** A storage for backups, as it is configured: how to find it again without this cluster. */
export interface BackupPlace {
  readonly id: string;
  /** `dir`, `nfs`, `cifs`, `pbs` … */
  readonly type: string;
  /** By the names that `pvesm add` takes: `server`, `export`, `datastore` … No secret is among them. */
  readonly settings: Readonly<Record<string, string>>;
  /** All nodes see the same there. */
  readonly shared: boolean;
  /** Backups on PBS that nobody can read without the key of this storage. */
  readonly encrypted: boolean;
}

export interface BackupJob {
  readonly id: string;
  readonly enabled: boolean;
  /** Calendar event, in the time of the node. */
  readonly schedule: string;
  readonly storage?: string;
  readonly compress?: string;
  /** Which guests: all (but `exclude`), those of a pool, or these. */
  readonly all: boolean;
  readonly pool?: string;
  readonly vmids: readonly number[];
  readonly exclude: readonly number[];
  /** Only guests that are on this node when it runs. */
  readonly node?: string;
  readonly comment?: string;
  /** What it keeps of each guest; undefined: as its storage says. */
  readonly keep?: Keep;
  /** It has `remove: 0`, and then deletes nothing, whatever its rule says. */
  readonly neverPrunes?: true;
  /** Epoch seconds, as Proxmox reckons it. */
  readonly nextRun?: number;
}

export interface RunningBackup {
  readonly upid: string;
  /** Undefined: of several guests. */
  readonly vmid?: number;
  readonly ours: boolean;
}

export interface BackupWeight {
  readonly bytes: number;
  readonly sha256: string;
  readonly entries: number;
  /** Files without content. */
  readonly empty: number;
  /** The names below a folder. They are missing where they are too many. */
  readonly below?: readonly string[];
  /** Of the file or folder itself. */
  readonly owner: { readonly uid: number; readonly gid: number; readonly mode: number };
  /** It ends as archives do: Proxmox breaks off without a word. */
  readonly whole: boolean;
}

/** A guest as it was when it was backed up. */
export interface ArchivedGuest {
  readonly name?: string;
  /** Of net0. */
  readonly mac?: string;
  readonly tags?: readonly string[];
  readonly setup: GuestSetup;
  /** The `args` of a VM give QEMU a file, device, port or network of the node. They may hold secrets, so only this is kept. */
  readonly argsUseNode?: true;
  /** A VM draws random numbers from the hardware of its node. */
  readonly hardwareRandom?: true;
  /** Its network cards and disks once more, as a restore has to send them. */
  readonly cards: readonly ArchivedCard[];
  readonly disks: readonly ArchivedDisk[];
}

export interface ArchivedCard {
  /** `net0` */
  readonly key: string;
  /** CIDR, `dhcp` or `manual`; VMs have none here. */
  readonly ip?: string;
  readonly gateway?: string;
  /** All the rest, as Proxmox takes it: `name=eth0,bridge=vmbr0`. Neither addresses nor MAC are in it. */
  readonly rest: string;
}

export interface ArchivedDisk {
  /** `rootfs`, `mp0`, `scsi0` … */
  readonly key: string;
  /** Undefined: a folder or device of the node. */
  readonly storage?: string;
  readonly mountpoint?: string;
  /** Bytes; 0 where it has no limit or none is said, which is also how a restore asks for no limit. */
  readonly size: number;
  /** The backup holds its data. */
  readonly held: boolean;
  /** All but volume and size, as Proxmox takes it: `mp=/srv,backup=1`. */
  readonly rest: string;
}

export interface BackupFile {
  readonly name: string;
  /** `file`, `directory`, `symlink` … */
  readonly type: string;
  /** Bytes; only of files. */
  readonly size?: number;
  /** Epoch seconds. */
  readonly mtime?: number;
}
