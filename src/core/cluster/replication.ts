export interface ReplicationJob {
  /** The vmid and a number: `103-0`. */
  readonly id: string;
  readonly guest: number;
  readonly source?: string;
  readonly target: string;
  readonly schedule: string;
  readonly disabled: boolean;
  readonly comment: string;
  /** The limit in megabytes a second, if there is one. */
  readonly rate?: number;
  /** The guest's file systems are not frozen for a run. Nodes before Proxmox VE 9.3 may refuse that option. */
  readonly skipsFreeze?: boolean;
  /** The names of its options that this release does not know. */
  readonly unknownOptions?: readonly string[];
  /** The job is marked for removal. Its id stays taken until the next round of Proxmox's scheduler. */
  readonly removing: boolean;
  /**
   * Monitoring has seen no copy since the guest was overwritten. This is for when the guest's node is down: otherwise the
   * state of the job knows better.
   */
  readonly lastSeenWithReplacedDisks?: true;
}

export interface ReplicationState {
  readonly id: string;
  readonly guest: number;
  readonly source?: string;
  readonly target: string;
  /** These four are epoch seconds, and 0 means never. This one says only that the job has run from this node. */
  readonly lastGoodRun: number;
  /** The time of the target's copy of the guest's present disks. After an overwrite it is 0, although the job has run. */
  readonly replicaAt: number;
  readonly lastTry: number;
  readonly nextSync: number;
  readonly failCount: number;
  readonly error?: string;
  /** Seconds. */
  readonly duration?: number;
  readonly running: boolean;
}
