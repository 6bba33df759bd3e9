import type { ArchiveSource, FilePath } from '../backups/archive-source.ts';
import type { GuestLabels, GuestType } from '../cluster/guests.ts';
import type { HaRule } from '../ha/ha.ts';
import type { PveIdentity } from '../pve/guest-identity.ts';
import type { ChangeEffects } from './change-effects.ts';

/**
 * One thing that a plan does. Checks and policies decide by changes, and by nothing that a command says about itself,
 * so two commands with the same effect meet the same guards. Changes follow from the steps: see `changesOfStep`.
 */
export type PlanChange = GuestChange | (OtherChange & ChangeEffects);

export type GuestChange = GuestFacts &
  ChangeEffects & {
    /** The single commands that do the same to the guest. Their policies hold too. */
    readonly countsAs: readonly EquivalentAction[];
  };

/** `{guest}` in the name of the action stands for `ct` or `vm`. */
export interface EquivalentAction extends GuestAction {
  /** The action does not count for a guest in this state. */
  readonly unlessAlready?: 'running' | 'stopped';
}

/** What Proxmox does by itself because of a call. It is stored with the step, without its effects. */
export type CausedChange = Extract<GuestFacts, { readonly kind: 'start' | 'move' | 'ha' | 'access' }>;

export type FactsOf<K extends GuestFacts['kind']> = Omit<Extract<GuestFacts, { readonly kind: K }>, 'kind'>;

type GuestFacts = ChangeSubject &
  (LifecycleChange | PowerChange | LocationChange | DataChange | SettingsChange | InsideChange | GeneralChange);

/** An operation needs a kind of its own only if a check reads its details. Otherwise its effects say all. */
interface GeneralChange {
  readonly kind: 'other';
  /** What the guest has afterwards. A change that adds size without saying so is above every cap. */
  readonly sizes?: PlannedSizes;
  /** The guest goes back to the disks that this node has kept with the config of this digest. */
  readonly backTo?: { readonly node: string; readonly digest: string };
}

interface ChangeSubject {
  readonly vmid: number;
  /** The bot's name of the cluster, if the step names one. Otherwise the guest is in the cluster of the plan. */
  readonly cluster?: string;
}

type LifecycleChange =
  /** The guest takes a vmid and is put on a node. With `backup`, it is restored from that volume. */
  | (Creation & { readonly kind: 'create'; readonly backup?: string })
  /** The disks of the backup take the place of the guest's own. Those are deleted, unless its node has failed. */
  | (Creation & { readonly kind: 'replace'; readonly backup: string })
  | { readonly kind: 'destroy' };

interface Creation {
  /** The vmid of the guest that it is a clone of. */
  readonly original?: number;
  readonly node: string;
  readonly type: GuestType;
  /** The parameters of the call, as Proxmox names them. Each wins over the setting of that name in a backup. */
  readonly given: Readonly<Record<string, string>>;
}

type PowerChange =
  | { readonly kind: 'start'; readonly node: string }
  /** `with-node` means that the guest goes down because its node shuts down or reboots. */
  | { readonly kind: 'stop'; readonly how: 'shutdown' | 'force' | 'reboot' | 'with-node' };

type LocationChange =
  /** Without a target, HA chooses one. */
  | { readonly kind: 'move'; readonly target?: string; readonly running: boolean }
  /** The guest's configuration is taken from a node that is off, so that it runs on the target's replica. */
  | { readonly kind: 'recover'; readonly from: string; readonly target: string };

type DataChange =
  | { readonly kind: 'rollback'; readonly snapshot: string }
  | { readonly kind: 'snapshot'; readonly how: 'create' | 'delete'; readonly snapshot: string }
  | {
      readonly kind: 'back-up';
      readonly storage: string;
      /** Older backups are then pruned as by that job, or without one by the rule of the storage. */
      readonly prunes?: { readonly job?: string; readonly given: Readonly<Record<string, string>> };
    }
  | { readonly kind: 'delete-backup'; readonly node: string; readonly backup: string }
  /** From its next run on, the job also prunes the backups that the guest has on its storage. */
  | {
      readonly kind: 'join-backup-job';
      readonly job: string;
      readonly pool?: string;
      /** The plan creates the job, with these settings as Proxmox writes them. */
      readonly newJob?: { readonly schedule: string; readonly storage: string; readonly keep: string };
    }
  /**
   * `add`, `enable` and `run` overwrite the replica on the target, and `remove` deletes it. `target` is known only for
   * a new job.
   */
  | {
      readonly kind: 'replication';
      readonly how: 'add' | 'change' | 'enable' | 'run' | 'disable' | 'remove';
      readonly job: string;
      readonly target?: string;
    };

type SettingsChange =
  /** The values are keyed as Proxmox names the settings. An empty text restores the default. */
  | { readonly kind: 'configure'; readonly values: Readonly<Record<string, string>> }
  /** An empty text takes the guest out of its pool. */
  | { readonly kind: 'pool'; readonly pool: string }
  /** `disk` is the key in the configuration: `rootfs`, `scsi0`. */
  | { readonly kind: 'resize-disk'; readonly disk: string; readonly bytes: number }
  /** `path` is the mount point in a container. */
  | {
      readonly kind: 'add-disk';
      readonly disk: string;
      readonly storage: string;
      readonly bytes: number;
      readonly path?: string;
      readonly replicate: boolean;
    }
  /** The unused disk `from` gets the key `disk`. The volume that had this key, `replaces`, becomes an unused one. */
  | {
      readonly kind: 'attach-disk';
      readonly disk: string;
      readonly volid: string;
      readonly storage: string;
      readonly from: string;
      readonly replaces?: string;
      readonly path?: string;
      readonly replicate: boolean;
    }
  /** The old volume, `volid`, stays as an unused disk. */
  | { readonly kind: 'move-disk'; readonly disk: string; readonly volid: string; readonly storage: string }
  | { readonly kind: 'remove-disk'; readonly disk: string; readonly volid: string }
  | { readonly kind: 'unlock' }
  | { readonly kind: 'stop-task' }
  /** A setting is present only if it changes. `state` is the requested state, and an empty `group` means none. */
  | {
      readonly kind: 'ha';
      readonly how: 'add' | 'set' | 'remove';
      readonly state?: string;
      readonly failback?: boolean;
      readonly rebalance?: boolean;
      readonly group?: string;
    };

type InsideChange =
  /** Of the steps that give somebody access, at least one names that person as `givenTo`. */
  | { readonly kind: 'access'; readonly how: 'give' | 'end'; readonly givenTo?: string }
  /**
   * With `inPlace` the file is restored under its own name, and otherwise as a copy beside it. `from` is a snapshot on
   * the guest's own node, or an archive.
   */
  | {
      readonly kind: 'restore-file';
      readonly path: FilePath;
      readonly inPlace: boolean;
      /** The name of the version that stays beside the other begins with a dot. */
      readonly hidesCopy?: boolean;
      readonly from: string | ArchiveSource;
    }
  /** `run` is the id of the restore that is undone. */
  | { readonly kind: 'undo-file'; readonly run: string; readonly hidesCopy?: boolean }
  | { readonly kind: 'run-script' }
  | { readonly kind: 'restart-unit'; readonly unit: string }
  /** As `site`, a domain leads to this guest from now on. As `proxy`, this guest is the proxy and its files change. */
  | { readonly kind: 'web'; readonly as: 'site' | 'proxy' };

type OtherChange =
  /** Every guest of the job may lose backups through this. `keep` is written as Proxmox writes it. */
  | { readonly kind: 'set-retention'; readonly job: string; readonly keep: string }
  /** Each run prunes, so a job that runs more often can delete backups sooner. */
  | { readonly kind: 'set-backup-schedule'; readonly job: string; readonly schedule: string }
  /** The backups that the job has made stay. */
  | { readonly kind: 'remove-backup-job'; readonly job: string }
  /** A vzdump task ends at the guest `current`, and never reaches the guests after it. */
  | { readonly kind: 'stop-backup'; readonly upid: string; readonly current: number }
  | { readonly kind: 'node-off'; readonly node: string; readonly reboot: boolean }
  /** The node's packages are upgraded. That restarts Proxmox's services there, also HA's, but no guest. */
  | { readonly kind: 'node-update'; readonly node: string }
  /** The node is recorded as drained, so that people may switch it off. */
  | { readonly kind: 'node-emptied'; readonly node: string }
  /** The node no longer counts as drained. */
  | { readonly kind: 'node-returned'; readonly node: string }
  | { readonly kind: 'maintenance'; readonly node: string; readonly enable: boolean }
  /**
   * An HA rule or group is set, or removed if `home` is missing. `vmids` are all guests of a rule. A group has none,
   * because each guest names its group itself.
   */
  | {
      readonly kind: 'ha-rule';
      readonly name: string;
      readonly home?: Pick<HaRule, 'nodes' | 'strict'>;
      readonly vmids?: readonly number[];
    }
  | { readonly kind: 'ceph-noout'; readonly enable: boolean }
  /** A script of the site runs as root on the node itself. */
  | { readonly kind: 'node-script'; readonly node: string }
  | { readonly kind: 'download-template'; readonly node: string }
  /** The keys of the jump account change. The guest that they lead to has a change of its own. */
  | { readonly kind: 'jump-keys'; readonly node: string }
  /** One of the bot's own records changes. A link to GitHub has `givenTo`. */
  | { readonly kind: 'record'; readonly shelf: string; readonly givenTo?: string }
  /** The step only reads. */
  | { readonly kind: 'look' };

export type ChangeKind = PlanChange['kind'];
export type ChangeOf<K extends ChangeKind> = Extract<PlanChange, { readonly kind: K }>;

export const isGuestChange = (change: PlanChange): change is GuestChange => 'vmid' in change;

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
  /** Its tags and its pool afterwards, if the plan sets one of them. Its name is there if a policy reads the change. */
  readonly becomes?: GuestLabels;
  /** The labels of a clone or restored copy, if a policy reads their difference, or the copy escapes one. */
  readonly restoredAs?: GuestLabels;
  /**
   * If the guest shows no pool, these are the pools that policies name and the bot's token cannot read. The guest may be
   * in one of them, so their rules hold for it too.
   */
  readonly mayBeIn?: readonly string[];
  /** It is `unknown` where the configuration cannot be read, as on a node that is off. */
  readonly protected: boolean | 'unknown';
  /** Usually the MAC address of net0 (`guestIdentityOf`). A later guest with the same vmid has another. */
  readonly identity?: string;
  /** It is not part of the fingerprint, since a guest may gain or lose it. `isAsApproved` compares it. */
  readonly pveIdentity?: PveIdentity;
  /** The requester may not see the guest, so the cards of their request do not name it. */
  readonly isHidden?: true;
  /** Only its alerts change. Rules that forbid hold for it, but it needs no permit of its own. */
  readonly isUnchanged?: true;
  /** The run itself creates the guest. */
  readonly isNew?: true;
  /** The single commands that have the same effects on it. */
  readonly actions: readonly GuestAction[];
  readonly sizes?: PlannedSizes;
}

/** The sizes that a guest gets when it is created, restored or resized. A size that the plan does not set is missing. */
export interface PlannedSizes {
  readonly cores?: number;
  readonly memoryMiB?: number;
  /** All disks of the guest together. */
  readonly diskGiB?: number;
  /** How long SSH access lasts. Only the questions to policies have it, and no plan stores it. */
  readonly accessMinutes?: number;
}

export interface GuestAction {
  /** The name that policies use: `ct.migrate`. */
  readonly action: string;
  readonly risk: 'routine' | 'disruptive' | 'destructive';
  /** The guest is changed in the same way as the plan's target, so a permit for the target alone is not enough. */
  readonly needsPermit?: true;
}
