import type { GuestSetup } from '../cluster/guests.ts';
import type { BackupRetention } from '../pve/retention.ts';
import type { TwinMark } from '../twins/backup-maker.ts';
import type { ArchiveGap } from './archive-source.ts';
import type { OtherOwner } from './backup-owner.ts';

export interface Backup {
  readonly volid: string;
  readonly storage: string;
  /** The time of the backup, in epoch seconds. */
  readonly at: number;
  readonly size: number;
  readonly vmid: number;
  /** No retention rule deletes a protected backup. */
  readonly protected: boolean;
  readonly isEncrypted?: true;
  /** The result of the last verification on PBS. It is undefined if there was none, or the storage is not PBS. */
  readonly verified?: 'ok' | 'failed' | 'unknown';
  /** When that verification began, in epoch seconds by the server's clock. */
  readonly verifiedAt?: number | undefined;
  /** It may need chunks that are lost or damaged, however new it is, and has passed no verification or test since. */
  readonly isUnproven?: true;
  /** The Backup Server has reported lost data, as after a garbage collection. Its last verification may still say `ok`. */
  readonly lacksChunks?: true;
  /** A test or a restore found the archive corrupt, and it has not been read in full since. */
  readonly failedToUnpack?: true;
  /** Its copy has failed a test, although it may unpack. Only the plans that delete something look that up. */
  readonly hasFailedTest?: true;
  /** When the bot last saw it read in full, as by a test or a restore, in epoch seconds. */
  readonly readAt?: number;
  /** Its log names these as unreadable, mostly without their folder. The rest of it can be restored. */
  readonly skipped?: readonly string[];
  /** It lacks this system disk, so only its other disks can be restored. */
  readonly missingDisk?: string | undefined;
  /** Its disks were read from the archive. */
  readonly isOpened?: true;
  /** Backup jobs usually write the name of the guest here. */
  readonly notes?: string;
  /** It is set where the backup is, or may be, of another cluster's guest with the same vmid. */
  readonly owner?: OtherOwner | undefined;
  /** It is set where the guest has or had a twin in another cluster. */
  readonly twin?: TwinMark | undefined;
}

/** Whether a backup could be read in full, as by a test or a restore. */
export interface ReadResult {
  readonly volid: string;
  readonly passed: boolean;
  /** Epoch seconds. */
  readonly at: number;
  /** Release 0.10.0 kept no times, so `at` is the time of the upgrade. */
  readonly isUndated?: boolean | undefined;
  /** It is a verification that failed on the Backup Server, and `at` is when that began. */
  readonly isVerification?: boolean | undefined;
}

/** What garbage collection has found missing in the datastore behind a storage. */
export interface LostChunks {
  /** When it last found a chunk missing that it had not missed before, in epoch seconds by the server's clock. */
  readonly foundAt: number;
  /** The backups that it named. It names only the first that needs a chunk. */
  readonly volids: readonly string[];
}

/** `storage` is Proxmox's own list. The others stand in where the bot's token may not read that. */
export type BackupListSource = 'storage' | 'prune-preview' | 'backup-server' | 'node' | 'logs';

export interface KnownBackups {
  /** With `logs`, the backups were made but may be gone, and older ones may exist. */
  readonly source: BackupListSource;
  /** A size is 0 where the source knows none. */
  readonly backups: readonly Backup[];
  /** It says why even a recent backup may be missing from the list. */
  readonly gap?: string | undefined;
  /** It is set where Proxmox has listed some guests itself. `source` and `gap` then concern only the others. */
  readonly isListed?: ((vmid: number) => boolean) | undefined;
}

/** The configuration of a backup storage, which is enough to find it again without this cluster. */
export interface BackupStorage {
  readonly id: string;
  /** The storage type of Proxmox: `dir`, `nfs`, `cifs`, `pbs` … */
  readonly type: string;
  /** The keys are those that `pvesm add` takes: `server`, `export`, `datastore` … No secret is among them. */
  readonly settings: Readonly<Record<string, string>>;
  /** All nodes see the same content. */
  readonly shared: boolean;
  /** The backups on this PBS cannot be read without the key of the storage. */
  readonly encrypted: boolean;
  /** How many protected backups a guest may have there, if the storage sets that. -1 means any number. */
  readonly maxProtected?: number;
  /** Only these nodes have it, and none if it is disabled. Without a list, all have it. */
  readonly nodes?: readonly string[];
}

/** A storage on a server, which other clusters may use too. */
export type RemoteStorage = Pick<BackupStorage, 'id' | 'type' | 'settings'> & { readonly takesBackups?: boolean };

export const BACKUP_MODES = ['snapshot', 'suspend', 'stop'] as const;
export type BackupMode = (typeof BACKUP_MODES)[number];

export interface BackupJob {
  readonly id: string;
  readonly enabled: boolean;
  /** A calendar event of Proxmox, in the time zone of the node. */
  readonly schedule: string;
  readonly storage?: string;
  readonly compress?: string;
  /** The job takes all guests except `exclude`, or the guests of `pool`, or those in `vmids`. */
  readonly all: boolean;
  readonly pool?: string;
  readonly vmids: readonly number[];
  readonly exclude: readonly number[];
  /** A person's view has only their guests in `vmids`. These numbers belong to no guest that the token sees. */
  readonly unknownVmids?: readonly number[];
  /** The job takes only guests that are on this node when it runs. */
  readonly node?: string;
  readonly comment?: string;
  /** The retention for each guest. If it is undefined, that of the storage applies. */
  readonly keep?: BackupRetention;
  /** The job has `remove: 0`, so it deletes nothing, whatever its retention says. */
  readonly neverPrunes?: true;
  /** The job writes notes, but without the guest's name. */
  readonly hasNamelessNotes?: true;
  /** Its other parameters for vzdump, such as `mode`, as they are sent. */
  readonly settings?: Readonly<Record<string, string>>;
  /** When Proxmox expects the next run, in epoch seconds. */
  readonly nextRun?: number;
}

/** A job by which a Backup Server itself deletes backups of one datastore. */
export interface ServerPruneJob {
  readonly id: string;
  readonly enabled: boolean;
  /** A calendar event, in the time zone of that server. */
  readonly schedule: string;
  readonly keep: BackupRetention;
  /** It is empty for the root of the datastore. */
  readonly namespace: string;
  /** How many levels of namespaces below that one it prunes too. Undefined means all. */
  readonly depth?: number | undefined;
  /** The namespace of the storage that was asked about is among those that it prunes. */
  readonly reachesStorage: boolean;
}

export interface RunningBackup {
  readonly upid: string;
  /** It is undefined when the task backs up several guests. */
  readonly vmid?: number;
  readonly ours: boolean;
}

export interface BackupArchiveSummary {
  readonly bytes: number;
  readonly sha256: string;
  readonly entries: number;
  /** The names inside a folder. They are left out when there are too many. */
  readonly below?: readonly string[];
  /** The owner and mode of the file or folder itself. */
  readonly owner: { readonly uid: number; readonly gid: number; readonly mode: number };
  /** It is set unless the archive has a proper end and holds all that Proxmox lists. */
  readonly gap?: ArchiveGap | undefined;
}

/** A guest as it was when it was backed up. */
export interface ArchivedGuest {
  readonly notes?: string;
  readonly name?: string;
  /** The MAC address of net0. */
  readonly mac?: string;
  readonly tags?: readonly string[];
  readonly setup: GuestSetup;
  /**
   * The `args` of a VM give QEMU a file, device, port or network of the node. They may hold secrets, so only this flag
   * is kept.
   */
  readonly argsUseNode?: true;
  /** The VM draws random numbers from the hardware of its node. */
  readonly hardwareRandom?: true;
  /** These repeat the network cards and disks of `setup`, in the form in which a restore has to send them. */
  readonly cards: readonly ArchivedCard[];
  readonly disks: readonly ArchivedDisk[];
}

export interface ArchivedCard {
  /** The key in the configuration, such as `net0`. */
  readonly key: string;
  /** A CIDR, `dhcp` or `manual`. A VM has none here. */
  readonly ip?: string;
  readonly gateway?: string;
  /** A CIDR, `auto`, `dhcp` or `manual`. */
  readonly ip6?: string;
  /** All other settings, as Proxmox takes them: `name=eth0,bridge=vmbr0`. Addresses and the MAC are not among them. */
  readonly rest: string;
}

export interface ArchivedDisk {
  /** The key in the configuration: `rootfs`, `mp0`, `scsi0` … */
  readonly key: string;
  /** It is undefined for a folder or device of the node. */
  readonly storage?: string;
  readonly mountpoint?: string;
  /** The size in bytes. It is 0 if there is no limit or none is written, and a restore asks for no limit with 0 too. */
  readonly size: number;
  /** The backup contains the data of this disk. */
  readonly held: boolean;
  /** All settings except volume and size, as Proxmox takes them: `mp=/srv,backup=1`. */
  readonly rest: string;
}

export interface BackupFile {
  readonly name: string;
  /** `file`, `directory`, `symlink` … */
  readonly type: string;
  /** The size in bytes. Only files have one. */
  readonly size?: number;
  /** Epoch seconds. */
  readonly mtime?: number;
}
