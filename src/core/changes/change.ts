import type { ArchiveSource, FilePath } from '../effects.ts';
import type { GuestType } from '../guests.ts';
import type { HaRule } from '../ha.ts';

/**
 * What a plan does to whom. Checks and policies decide by these and by nothing that a command says of itself, so two
 * commands with the same effect meet the same guards. They follow from the steps (of-step.ts).
 */
export type Change = GuestChange | OtherChange;

export type GuestChange = OfGuest & (Life | Power | Place | Data | Setup | Inside);

interface OfGuest {
  readonly vmid: number;
  /** Our name of the cluster, where a step says it. Without it the guest is in the cluster of the plan. */
  readonly cluster?: string;
}

type Life =
  /** It takes a number and is put on a node. `backup`: it is restored from that volume. */
  | (Made & { readonly kind: 'create'; readonly backup?: string })
  /** Its disks are deleted, and those of that backup take their place. */
  | (Made & { readonly kind: 'replace'; readonly backup: string })
  | { readonly kind: 'destroy' };

interface Made {
  readonly node: string;
  readonly type: GuestType;
  /** The parameters of the call, as Proxmox names them. Each wins over the setting of that name in a backup. */
  readonly given: Readonly<Record<string, string>>;
}

type Power =
  | { readonly kind: 'start'; readonly node: string }
  /** `with-node`: its node goes off or reboots, and takes it down. */
  | { readonly kind: 'stop'; readonly how: 'shutdown' | 'force' | 'reboot' | 'with-node' };

type Place =
  /** Without a target, HA chooses one. */
  | { readonly kind: 'move'; readonly target?: string; readonly running: boolean }
  /** Its configuration is taken from a node that is off, to run on the copy that the target has. */
  | { readonly kind: 'recover'; readonly from: string; readonly target: string };

type Data =
  | { readonly kind: 'rollback'; readonly snapshot: string }
  | { readonly kind: 'snapshot'; readonly how: 'create' | 'delete'; readonly snapshot: string }
  | { readonly kind: 'back-up'; readonly storage: string }
  | { readonly kind: 'delete-backup'; readonly backup: string }
  /** From its next run on, the job also prunes the backups that the guest has on its storage. */
  | { readonly kind: 'join-backup-job'; readonly job: string; readonly pool?: string }
  /** `add`, `enable` and `run` write over what the target has; `remove` deletes it. `target` is known of a new job only. */
  | {
      readonly kind: 'replication';
      readonly how: 'add' | 'enable' | 'run' | 'disable' | 'remove';
      readonly job: string;
      readonly target?: string;
    };

type Setup =
  /** By key, as Proxmox names them; an empty text is the default. */
  | { readonly kind: 'configure'; readonly values: Readonly<Record<string, string>> }
  /** `disk` is its key: `rootfs`, `scsi0`. */
  | { readonly kind: 'resize-disk'; readonly disk: string; readonly bytes: number }
  | { readonly kind: 'unlock' }
  /** Each setting is there where it changes. `state`: what HA is to keep it in; `group`: empty for none. */
  | {
      readonly kind: 'ha';
      readonly how: 'add' | 'set' | 'remove';
      readonly state?: string;
      readonly failback?: boolean;
      readonly group?: string;
    };

type Inside =
  | { readonly kind: 'access'; readonly how: 'give' | 'end' }
  /** `inPlace`: under its own name; otherwise as a copy beside it. `from`: a snapshot on its own node, or an archive. */
  | {
      readonly kind: 'restore-file';
      readonly path: FilePath;
      readonly inPlace: boolean;
      readonly from: string | ArchiveSource;
    }
  /** `run`: the id of the restore that it takes back. */
  | { readonly kind: 'undo-file'; readonly run: string }
  | { readonly kind: 'run-script' }
  /** `site`: a name leads to this guest from now on. `proxy`: this guest is the proxy, and its files change. */
  | { readonly kind: 'web'; readonly as: 'site' | 'proxy' };

export type OtherChange =
  /** Every guest of the job may lose backups by it; `keep` is as Proxmox writes it. */
  | { readonly kind: 'set-retention'; readonly job: string; readonly keep: string }
  | { readonly kind: 'node-off'; readonly node: string; readonly reboot: boolean }
  /** It is called empty, so that people may switch it off. */
  | { readonly kind: 'node-emptied'; readonly node: string }
  /** It counts as emptied no longer. */
  | { readonly kind: 'node-returned'; readonly node: string }
  | { readonly kind: 'maintenance'; readonly node: string; readonly enable: boolean }
  /** A rule or a group. Without `home` it is removed. `vmids` are all guests of a rule; a group is named by its guests. */
  | {
      readonly kind: 'ha-rule';
      readonly name: string;
      readonly home?: Pick<HaRule, 'nodes' | 'strict'>;
      readonly vmids?: readonly number[];
    }
  | { readonly kind: 'ceph-noout'; readonly enable: boolean }
  | { readonly kind: 'download-template'; readonly node: string }
  /** Keys of the jump account. The guest that they lead to has a change of its own. */
  | { readonly kind: 'jump-keys'; readonly node: string }
  /** One of the bot's own records. */
  | { readonly kind: 'record'; readonly shelf: string }
  /** The step only looks. */
  | { readonly kind: 'look' };

export type ChangeKind = Change['kind'];
export type ChangeOf<K extends ChangeKind> = Extract<Change, { readonly kind: K }>;

export const isGuestChange = (change: Change): change is GuestChange => 'vmid' in change;

/** A guest that a plan changes, with what was true of it when the plan was made. Policies are asked about each. */
export interface ChangedGuest {
  readonly cluster: string;
  readonly vmid: number;
  readonly type: GuestType;
  readonly name: string;
  readonly node: string;
  readonly tags: readonly string[];
  readonly pool?: string;
  /** The pool that the plan puts it into. */
  readonly joins?: string;
  /** Pools that policies name and our token cannot look at, where it shows none. Their rules hold for it too. */
  readonly mayBeIn?: readonly string[];
  /** It is `unknown` where the configuration cannot be read, as on a node that is off. */
  readonly protected: boolean | 'unknown';
  /** Mostly the MAC address of net0 (`identityOf`): another guest under the same number has another one. */
  readonly identity?: string;
  /** Who asked may not see it, so the cards of their request do not name it. */
  readonly isHidden?: true;
  /** The run itself makes it. */
  readonly isNew?: true;
  /** The single commands that have the same effects on it. */
  readonly actions: readonly GuestAction[];
  readonly sizes?: Sizes;
}

/** What a guest is to get when it is made, restored or resized. What the plan does not set is missing. */
export interface Sizes {
  readonly cores?: number;
  readonly memoryMiB?: number;
  readonly diskGiB?: number;
}

export interface GuestAction {
  /** As policies name it: `ct.migrate`. */
  readonly action: string;
  readonly risk: 'routine' | 'disruptive' | 'destructive';
  /** It is changed just as the target is, so a permit for the target alone does not do. */
  readonly needsPermit?: true;
}
