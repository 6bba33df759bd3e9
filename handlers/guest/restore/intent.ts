import type { OwnNumberIntent } from '../../../src/core/plans/shared-intents.ts';

/** People rely on these values when they approve a restore. Keys that plans of earlier versions lack are optional. */

export type BaseRestoreIntent = {
  /** The guest in the backup: `CT 103 robotoff`. */
  readonly guest: string;
  /** The node, vmid and name of the guest that the run makes of it. */
  readonly node: string;
  readonly vmid: number;
  readonly name: string;
  readonly backup: string;
  /** When the backup was made; epoch seconds. */
  readonly at: number;
  readonly start: boolean;
  /** Raw `lxc.*` lines of the backup, without their secrets. Proxmox does not restore them. */
  readonly rawLines?: readonly string[];
  /** Its program cannot do without some of them, so it is not started. */
  readonly needsRawLines?: true;
  /** Disks whose data the backup does not hold. */
  readonly empty?: readonly string[];
  readonly missingDisk?: string;
  /** The options of a request for the newer backup of the guest's twin. */
  readonly twinRestore?: Readonly<Record<string, string>>;
};

export type CopyIntent = BaseRestoreIntent & {
  readonly storage: string;
  /** Whether it is connected. */
  readonly network: boolean;
  readonly address: string | null;
  /** Bind mounts, and disks of the node, that it lacks. */
  readonly folders: readonly string[];
  /** Settings that tie it to its node: those that it keeps, and those that the run takes away. */
  readonly tied: readonly string[];
  readonly removed?: readonly string[];
  /** Backup jobs that take it too. */
  readonly jobs?: readonly string[];
  /** Its original was destroyed. */
  readonly gone?: boolean;
};

export type InPlaceIntent = BaseRestoreIntent &
  OldCopiesIntent &
  OwnNumberIntent & {
    /** The pool that a destroyed guest gets back. */
    readonly pool?: string;
    /** The guest runs, so the plan begins with its shutdown. */
    readonly shutsDown?: true;
    /** The backup names an ISO image that the node lacks, so the VM is not started. */
    readonly lacksImage?: true;
    /** `recover` has kept the guest off for a disk that this backup lacks too, so it does not start at boot. */
    readonly staysOff?: true;
    /** The storage of the safety backup; null where there are no disks to back up. */
    readonly safety?: string | null;
    readonly keptDisks?: readonly KeptDisk[];
    /** The VM has left these disks behind, and does not get them back by itself. So it is not started. */
    readonly detached?: readonly DetachedDisk[];
    /** For that reason, its start at boot is switched off. */
    readonly bootsNoMore?: true;
    /** The volids of the disks that the guest has left in the cluster that it comes from. */
    readonly keptElsewhere?: readonly string[];
    /** No record names them there, so the bot cannot delete them. */
    readonly isLeftByRoot?: true;
    /** Raw lines that the guest has now and the backup has not. */
    readonly newerLines?: readonly string[];
  };

/** A VM's disk with `backup=0`, which an overwrite does not delete. */
export type KeptDisk = {
  readonly key: string;
  /** Its whole setting. */
  readonly line: string;
  /** The backup has another drive under that key, so the disk is not attached again. */
  readonly isKeyTaken?: true;
};

/** `outOfReachOn` is the node that has it, if that is another one or its storage does not answer. */
export type DetachedDisk = { readonly volid: string; readonly outOfReachOn?: string };

export type OldCopiesIntent = {
  /** Replication jobs that must be made anew. */
  readonly renew?: readonly { readonly id: string; readonly target: string }[];
  /** Old disks on other nodes that no replication job maintains. */
  readonly copies?: readonly { readonly node: string; readonly storage: string }[];
  /** No other node has a copy, though it could. */
  readonly alone?: boolean;
};

export type GuestRestoreIntent = CopyIntent | InPlaceIntent;

export const isCopyIntent = (intent: GuestRestoreIntent): intent is CopyIntent => 'network' in intent;
