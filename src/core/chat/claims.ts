/**
 * What a card states about an outage or a backup, as data. People act on these statements, so the stories in the tests
 * compare each with what the simulated cluster holds and later does. `stated` in core/text prints their words. Times are
 * epoch seconds.
 */
export type Claim =
  | CopyClaim
  | RejoinClaim
  | HaClaim
  | LossClaim
  | DowntimeClaim
  | EventClaim
  | BackupClaim
  | SoleCopyClaim;

/** The state of a guest's old disks on the node that it lost, which may hold changes that no replica got. */
export interface CopyClaim {
  readonly kind: 'copy';
  readonly vmid: number;
  readonly node: string;
  /**
   * - `kept`: the changes are there, and nothing deletes them unless a person asks for it.
   * - `to-be-overwritten`: they are there until `at`, or without it at least until the node rejoins the cluster.
   * - `overwritten`: they are gone.
   */
  readonly state: 'kept' | 'to-be-overwritten' | 'overwritten' | 'unknown';
  readonly at?: number;
}

/** Whether a node can be started or reconnected without the loss of changes that only it has. */
export interface RejoinClaim {
  readonly kind: 'rejoin';
  readonly node: string;
  readonly isSafe: boolean;
}

/** What HA will do with a guest if nobody intervenes. With `nodes`, the guest ends on one of them. */
export interface HaClaim {
  readonly kind: 'ha';
  readonly vmid: number;
  readonly will: 'start-elsewhere' | 'not-start' | 'move-back';
  readonly nodes?: readonly string[];
}

/** The running guest lacks, or would lack, at most this many seconds of its changes. */
export interface LossClaim {
  readonly kind: 'loss';
  readonly vmid: number;
  readonly atMost: number;
  /** A smaller figure, which holds if the node was off rather than cut off. */
  readonly ifOff?: number;
  /** Set where the guest's disks differ. */
  readonly disk?: string;
}

export interface DowntimeClaim {
  readonly kind: 'downtime';
  readonly vmid: number;
  readonly seconds: number;
  readonly is: 'at-most';
}

type NodeEvent = 'lost' | 'fenced' | 'booted' | 'rejoined';

/** When something happened to a node. With `isLatest`, it may have happened earlier. */
export interface EventClaim<E extends NodeEvent = NodeEvent> {
  readonly kind: 'event';
  readonly node: string;
  readonly event: E;
  readonly at: number;
  readonly isLatest?: true;
}

/** The guest can be restored from its backup of this time: it is finished, the guest's own and not known to be damaged. */
export interface BackupClaim {
  readonly kind: 'usable-backup';
  readonly vmid: number;
  readonly at: number;
  /** Without a storage, the claim is about any that has such a backup. */
  readonly storage?: string;
}

/** A part of what a guest has written. */
export interface WrittenData {
  readonly vmid: number;
  /** The key or the volid of one disk. Without it, all disks are meant. */
  readonly disk?: string;
  /** All on that disk is meant, however old. Otherwise only its last changes are. */
  readonly isWhole?: true;
  /** The last changes were written in this period. The bot does not always know its ends. */
  readonly since?: number | undefined;
  readonly until?: number | undefined;
}

/** What becomes of data that exists only once, and that the guest does not have, or will not have after a run. */
export interface SoleCopyClaim extends WrittenData {
  readonly kind: 'sole-copy';
  /**
   * - `kept`: it stays on a disk, which is on `node` if that is given.
   * - `backed-up`: a backup holds it.
   * - `deleted`: the run deletes it.
   * - `lacking`: nothing is said of that.
   */
  readonly fate: 'kept' | 'backed-up' | 'deleted' | 'lacking';
  readonly node?: string;
}
