import type { CephDaemonCounts } from './ceph.ts';
import type { NodeCall, RecordWrite } from './effects.ts';
import type { GuestType } from './guests.ts';
import type { PlaceholderValues } from './placeholders.ts';

/**
 * The state that a call brings about. After a lost answer or a crash, the bot checks it to find out what became of the
 * call. There is one kind for each operation.
 */
export type Probe =
  | { readonly kind: 'ct-created'; readonly node: string; readonly vmid: number }
  /**
   * A VM was made, from nothing or as a clone of `template`. Its call does not show what the VM will be, so `settings`
   * holds those that it has once the plan is through, with each new disk as `storage:GiB`.
   */
  | {
      readonly kind: 'vm-created';
      readonly node: string;
      readonly vmid: number;
      readonly settings: { readonly [key: string]: string };
      readonly template?: { readonly node: string; readonly vmid: number };
    }
  /** The task of this step has found the checksum of the file right. */
  | { readonly kind: 'image-verified'; readonly node: string; readonly volid: string }
  /** Nothing shows that the disk in this image is larger than that. */
  | {
      readonly kind: 'image-fits';
      readonly node: string;
      readonly storage: string;
      readonly volid: string;
      readonly gib: number;
    }
  /** The disk with the key `disk` of a guest that this run has made has this size. */
  | {
      readonly kind: 'new-disk-size';
      readonly node: string;
      readonly type: GuestType;
      readonly vmid: number;
      readonly disk: string;
      readonly bytes: number;
    }
  /** The VM runs, and answers a ping of its node or has had `seconds` for that. The result is a {@link VmPingResult}. */
  | {
      readonly kind: 'vm-answers';
      readonly node: string;
      readonly vmid: number;
      readonly address: string;
      readonly seconds: number;
    }
  /** A new guest was restored from a backup. */
  | { readonly kind: 'guest-restored'; readonly node: string; readonly type: GuestType; readonly vmid: number }
  /** A guest was restored over itself. `identity` means the same as in `guest-gone`. */
  | {
      readonly kind: 'guest-replaced';
      readonly node: string;
      readonly type: GuestType;
      readonly vmid: number;
      readonly identity: string;
    }
  /** The guest has not been started since the step in question, so a backup from then holds all its data. */
  | { readonly kind: 'guest-unused'; readonly node: string; readonly type: GuestType; readonly vmid: number }
  | {
      readonly kind: 'guest-running';
      readonly node: string;
      readonly type: GuestType;
      readonly vmid: number;
      readonly want: boolean;
    }
  /**
   * The container runs, and its card has an address of each of `families`, or `seconds` have passed since the step
   * began. The result has the addresses.
   */
  | {
      readonly kind: 'ct-addressed';
      readonly node: string;
      readonly vmid: number;
      readonly card: string;
      readonly families: readonly (4 | 6)[];
      readonly seconds: number;
    }
  /** A reboot leaves no state to check. The only proof is a task of the bot's token that started after the step did. */
  | {
      readonly kind: 'guest-task';
      readonly node: string;
      readonly type: GuestType;
      readonly vmid: number;
      readonly task: string;
    }
  | {
      readonly kind: 'guest-gone';
      readonly node: string;
      readonly type: GuestType;
      readonly vmid: number;
      readonly identity: string;
    }
  | {
      readonly kind: 'guest-config';
      readonly node: string;
      readonly type: GuestType;
      readonly vmid: number;
      readonly key: string;
      readonly value: string;
    }
  /** The guest is on `target`, and runs there if it ran before. `node` is the source. */
  | {
      readonly kind: 'guest-moved';
      readonly node: string;
      readonly type: GuestType;
      readonly vmid: number;
      readonly target: string;
      readonly running: boolean;
    }
  /** Each key has its value, now or from the next start on. An empty text stands for the default. */
  | {
      readonly kind: 'guest-settings';
      readonly node: string;
      readonly type: GuestType;
      readonly vmid: number;
      readonly values: { readonly [key: string]: string };
    }
  /** The guest has a disk on this storage under a key that was free, now or from its next start on. */
  | {
      readonly kind: 'disk-added';
      readonly node: string;
      readonly type: GuestType;
      readonly vmid: number;
      readonly key: string;
      readonly storage: string;
    }
  /** The volume that was the unused disk `from` has this key, now or from the next start on. */
  | {
      readonly kind: 'disk-attached';
      readonly node: string;
      readonly type: GuestType;
      readonly vmid: number;
      readonly key: string;
      readonly volid: string;
      readonly from: string;
      /** The volume that had the key before. */
      readonly replaces?: string;
    }
  /** The disk that was `volid` is on this storage. */
  | {
      readonly kind: 'disk-moved';
      readonly node: string;
      readonly type: GuestType;
      readonly vmid: number;
      readonly key: string;
      readonly volid: string;
      readonly storage: string;
    }
  /** The configuration no longer names this unused disk. */
  | {
      readonly kind: 'disk-removed';
      readonly node: string;
      readonly type: GuestType;
      readonly vmid: number;
      readonly key: string;
      readonly volid: string;
    }
  /** The disk has at least this size. */
  | {
      readonly kind: 'disk-size';
      readonly node: string;
      readonly type: GuestType;
      readonly vmid: number;
      readonly volid: string;
      readonly bytes: number;
    }
  /**
   * The node is in the state `want`.
   * - `off`: it is switched off.
   * - `rebooted`: it has booted since the step began, and the guests in `starts`, which it starts by itself, run or
   *   have had three minutes.
   * - `ready`: it is not in maintenance.
   */
  | {
      readonly kind: 'node-power';
      readonly node: string;
      readonly want: 'off' | 'rebooted' | 'ready';
      readonly starts: readonly number[];
      /** The guests that are known to go down with the node. Any others that do are counted in the result. */
      readonly goes?: readonly number[];
      /**
       * For `ready`, the guests that HA moves back. Those that it leaves where they are appear as `stayed` in the
       * result.
       */
      readonly arrive?: readonly number[];
      /** The cluster has no other node, so nobody can be asked once this one is off. */
      readonly sole?: true;
    }
  /**
   * With `spare`, no guest runs or is worked on there, and quorum and Ceph hold without the node. Without it, HA has
   * the node in maintenance and has moved its own guests away. `arrive` lists the guests that HA moves, which must run
   * again elsewhere.
   */
  | {
      readonly kind: 'node-empty';
      readonly node: string;
      readonly spare: boolean;
      readonly arrive?: readonly number[];
      /** These guests may still run there. */
      readonly except?: readonly number[];
      /** People have approved that the cluster has no quorum without the node. */
      readonly losesQuorum?: true;
    }
  /** The node has rebooted, and all that is named here is up again. */
  | {
      readonly kind: 'node-back';
      readonly node: string;
      readonly interfaces?: readonly string[];
      readonly storages?: readonly string[];
      readonly cephDaemons?: CephDaemonCounts;
      /** It runs this kernel. Where that is not required, another one is only warned of. */
      readonly kernel?: { readonly release: string; readonly isRequired: boolean };
    }
  /** There is quorum, these nodes are online, HA and Ceph are at rest, and none of these replication jobs fails. */
  | {
      readonly kind: 'cluster-settled';
      readonly nodes: readonly string[];
      readonly jobs: readonly string[];
      /** The cluster had Ceph when the plan was made. */
      readonly hasCeph?: true;
      /** So many were up then. */
      readonly cephDaemons?: CephDaemonCounts;
    }
  /** The complete file exists. One that is still being downloaded has another name. */
  | { readonly kind: 'template-there'; readonly node: string; readonly volid: string }
  | { readonly kind: 'replication-exists'; readonly id: string; readonly target: string }
  | { readonly kind: 'replication-gone'; readonly id: string }
  /**
   * Unlike with `replication-gone`, a job that is only marked for removal still counts: its copy goes only when the job
   * does.
   */
  | { readonly kind: 'replication-removed'; readonly id: string }
  /** The job is not marked for removal. With `target`, it must also exist and copy to that node. */
  | { readonly kind: 'replication-stays'; readonly id: string; readonly target?: string }
  | { readonly kind: 'replication-disabled'; readonly id: string; readonly want: boolean }
  /** The snapshot is finished, and has this run's marker in its description. */
  | {
      readonly kind: 'snapshot-exists';
      readonly node: string;
      readonly type: GuestType;
      readonly vmid: number;
      readonly snapshot: string;
    }
  /**
   * `identity` is the marker in an undo, and otherwise `at <epoch seconds>`. A later snapshot with the same name is
   * somebody else's.
   */
  | {
      readonly kind: 'snapshot-gone';
      readonly node: string;
      readonly type: GuestType;
      readonly vmid: number;
      readonly snapshot: string;
      readonly identity: string;
    }
  /** Only the task proves that the rollback was done. A lock shows that it stopped halfway. */
  | {
      readonly kind: 'snapshot-rolled-back';
      readonly node: string;
      readonly type: GuestType;
      readonly vmid: number;
      readonly snapshot: string;
    }
  /**
   * The proof is the task, or a finished backup with this run's marker in its notes. It must contain all disks in
   * `holds`.
   */
  | {
      readonly kind: 'backup-made';
      readonly node: string;
      readonly type: GuestType;
      readonly vmid: number;
      readonly storage: string;
      readonly holds?: readonly string[];
    }
  | {
      readonly kind: 'backup-gone';
      readonly node: string;
      readonly vmid: number;
      readonly storage: string;
      readonly volid: string;
    }
  /** The backup job takes all of these guests if `want` is true, and otherwise none of them. */
  | {
      readonly kind: 'backup-job-takes';
      readonly job: string;
      readonly vmids: readonly number[];
      readonly want: boolean;
    }
  /** `keep` is the retention as Proxmox writes it: `keep-daily=7`. If it is empty, that of the storage applies. */
  | { readonly kind: 'backup-job-keeps'; readonly job: string; readonly keep: string }
  /** The backup job exists, and its comment has the marker of this run. The settings are those that it is made with. */
  | {
      readonly kind: 'backup-job-made';
      readonly job: string;
      readonly schedule: string;
      readonly storage: string;
      readonly keep: string;
      readonly vmids: readonly number[];
    }
  /** A job of that name without `marker` in its comment may be somebody else's, so nothing is sent again. */
  | { readonly kind: 'backup-job-gone'; readonly job: string; readonly marker?: string }
  | { readonly kind: 'backup-job-runs'; readonly job: string; readonly schedule: string }
  /** Only a sync that began after the step did counts. `node` is the source. */
  | { readonly kind: 'replication-ran'; readonly node: string; readonly id: string }
  /** An entry of HA's configuration has at least the settings in `want`, or is gone if that is null. */
  | {
      readonly kind: 'ha-entry';
      readonly of: 'resources' | 'rules' | 'groups';
      /** `ct:103`, or the name of a rule or group. */
      readonly id: string;
      readonly want: { readonly [setting: string]: string } | null;
    }
  | { readonly kind: 'ceph-noout'; readonly want: boolean }
  /** The node program probes exactly that call itself. */
  | { readonly kind: 'node-verb'; readonly call: NodeCall }
  /** The kept record is as this run wrote it, or is gone if the run removed it. */
  | { readonly kind: 'book'; readonly call: RecordWrite };

export type VmPingResult =
  | { readonly ping: 'answered' | 'silent' }
  | { readonly ping: 'not-asked'; readonly why: string };

/** What a probe needs to know about its step. */
export interface StepTrace extends PlaceholderValues {
  /** When the journal recorded that the step was about to make its call, in epoch milliseconds. */
  readonly intentAt: number;
  readonly upid?: string;
}

export type { ProbeAnswer } from './call-result.ts';
