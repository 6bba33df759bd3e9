import type { KeepRecord, NodeCall } from './effects.ts';
import type { GuestType } from './guests.ts';
import type { Filling } from './holes.ts';
import type { Json } from './json.ts';

/**
 * How to find out, after a lost answer or a crash, what became of a call: one kind per operation.
 */
export type Probe =
  | { readonly kind: 'ct-created'; readonly node: string; readonly vmid: number }
  /** A new guest out of a backup. */
  | { readonly kind: 'guest-restored'; readonly node: string; readonly type: GuestType; readonly vmid: number }
  /** A guest was restored over itself. `identity`: as of `guest-gone`. */
  | {
      readonly kind: 'guest-replaced';
      readonly node: string;
      readonly type: GuestType;
      readonly vmid: number;
      readonly identity: string;
    }
  /** It has not been started since the step in question: a backup of then holds all that it has. */
  | { readonly kind: 'guest-unused'; readonly node: string; readonly type: GuestType; readonly vmid: number }
  | {
      readonly kind: 'guest-running';
      readonly node: string;
      readonly type: GuestType;
      readonly vmid: number;
      readonly want: boolean;
    }
  /** A reboot has no state of its own: only the task with our token, started after the intent, tells. */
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
  /** On the target, and running there if it ran; `node` is the source. */
  | {
      readonly kind: 'guest-moved';
      readonly node: string;
      readonly type: GuestType;
      readonly vmid: number;
      readonly target: string;
      readonly running: boolean;
    }
  /** By key, set now or from the next start on; an empty text is the default. */
  | {
      readonly kind: 'guest-settings';
      readonly node: string;
      readonly type: GuestType;
      readonly vmid: number;
      readonly values: { readonly [key: string]: string };
    }
  /** At least as large as that. */
  | {
      readonly kind: 'disk-size';
      readonly node: string;
      readonly type: GuestType;
      readonly vmid: number;
      readonly volid: string;
      readonly bytes: number;
    }
  /**
   * Off; booted since the intent, and then also until the guests that it starts by itself run or have had three minutes;
   * or not in maintenance.
   */
  | {
      readonly kind: 'node-power';
      readonly node: string;
      readonly want: 'off' | 'rebooted' | 'ready';
      readonly starts: readonly number[];
      /** Guests that are known to go down with it; others that do are counted in the result. */
      readonly goes?: readonly number[];
      /** Of `ready`: guests that HA brings home. Those that it leaves where they are come as `stayed` in the result. */
      readonly arrive?: readonly number[];
      /** The cluster has no other node, so that nobody can be asked once it is off. */
      readonly sole?: true;
    }
  /**
   * `spare`: no guest runs or is worked on there, and quorum and Ceph hold without it. Else: HA keeps it in maintenance,
   * and has taken its own guests away. `arrive`: guests that HA moves, and that must run again elsewhere.
   */
  | { readonly kind: 'node-empty'; readonly node: string; readonly spare: boolean; readonly arrive?: readonly number[] }
  /** A whole file: one that is still being downloaded has another name. */
  | { readonly kind: 'template-there'; readonly node: string; readonly volid: string }
  | { readonly kind: 'replication-exists'; readonly id: string; readonly target: string }
  | { readonly kind: 'replication-gone'; readonly id: string }
  /** Unlike `replication-gone`, a job that is only marked for removal still counts: its copy is gone when it is. */
  | { readonly kind: 'replication-removed'; readonly id: string }
  /** Not marked for removal; with `target`: and there, copying to that node. */
  | { readonly kind: 'replication-stays'; readonly id: string; readonly target?: string }
  | { readonly kind: 'replication-disabled'; readonly id: string; readonly want: boolean }
  /** There, finished, and with this run's marker in its description. */
  | {
      readonly kind: 'snapshot-exists';
      readonly node: string;
      readonly type: GuestType;
      readonly vmid: number;
      readonly snapshot: string;
    }
  /** `identity`: the marker for an undo, else `at <epoch seconds>`; a namesake made since is somebody else's. */
  | {
      readonly kind: 'snapshot-gone';
      readonly node: string;
      readonly type: GuestType;
      readonly vmid: number;
      readonly snapshot: string;
      readonly identity: string;
    }
  /** Only the task tells that it was done; a lock tells that it stopped half way. */
  | {
      readonly kind: 'snapshot-rolled-back';
      readonly node: string;
      readonly type: GuestType;
      readonly vmid: number;
      readonly snapshot: string;
    }
  /** The task tells, or a finished backup with this run's marker in its notes. With `holds`: one with all these disks. */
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
  /** Whether a backup job takes all of these guests, or none of them. */
  | {
      readonly kind: 'backup-job-takes';
      readonly job: string;
      readonly vmids: readonly number[];
      readonly want: boolean;
    }
  /** `keep`: as Proxmox writes it, `keep-daily=7`; empty: as its storage says. */
  | { readonly kind: 'backup-job-keeps'; readonly job: string; readonly keep: string }
  /** Only a copy that began after the intent counts; `node` is the source. */
  | { readonly kind: 'replication-ran'; readonly node: string; readonly id: string }
  /** An entry of HA's configuration, with at least these settings; null: gone. */
  | {
      readonly kind: 'ha-entry';
      readonly of: 'resources' | 'rules' | 'groups';
      /** `ct:103`, or the name of a rule or group. */
      readonly id: string;
      readonly want: { readonly [setting: string]: string } | null;
    }
  | { readonly kind: 'ceph-noout'; readonly want: boolean }
  /** The helper's own probe of that very call. */
  | { readonly kind: 'node-verb'; readonly call: NodeCall }
  /** The entry is there, as this run wrote it; removed entries are gone. */
  | { readonly kind: 'book'; readonly call: KeepRecord };

/** What a probe needs to know about the step it asks for. */
export interface Trace extends Filling {
  /** When the intent was committed, epoch milliseconds. */
  readonly intentAt: number;
  readonly upid?: string;
}

export interface ProbeAnswer {
  /**
   * done: so, and by this run. already: so, but not by us or not provably. absent: not so.
   * running: a task of ours is still at it (`upid`). partial: ours, half made. unknown: nobody can say now.
   */
  readonly state: 'done' | 'already' | 'absent' | 'running' | 'partial' | 'unknown';
  /** What was looked at and seen, one short line for people. */
  readonly evidence: string;
  /** What a person does about what is left half done. It may name a command as `{root}ct list`. */
  readonly next?: string;
  readonly upid?: string;
  /** Of a call that changes nothing when it is repeated: asking again makes sure, or brings it to its end. */
  readonly again?: boolean;
  /** Small facts for the result card, kept with the step. */
  readonly result?: Json;
  /** Unknown since nobody answered, not since what was seen is unclear. */
  readonly silent?: boolean;
  /** Not so yet, but Proxmox is still at it: HA has the order, or the copy runs. */
  readonly underWay?: boolean;
  /** It is so, but not quite as people expect: this goes on the result card. */
  readonly warning?: string;
  /** Proxmox took the order and has given up; this is what its own attempt ended with. */
  readonly gaveUp?: string;
}
