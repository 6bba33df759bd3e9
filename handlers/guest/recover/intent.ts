import type { ReplicationJob } from '../../../src/core/cluster/cluster.ts';
import type { OffNode, PlannedStep } from '../../../src/core/plans/plan.ts';
import type { HaHold } from '../../replication/lost-changes/keep-steps.ts';
import type { NodeSeenOff } from './proof.ts';
import type { StartObstacles } from './start-obstacles.ts';
import type { CopiesIntent } from './zfs-copies/newer-copy.ts';

/** What people ask of `recover`, and what its plan keeps for its cards. */

export interface RecoveryRequest {
  readonly vmid: string;
  readonly seen?: string;
  readonly target?: string;
  readonly from?: string;
}

export type RecoverIntent = NodeSeenOff &
  CopiesIntent &
  RestoreIntent & {
    readonly to: string;
    /** The guest is on this node, which lacks its disks. `from` then names the nodes that may have newer data. */
    readonly noDisksOn?: string;
    /** The line of the card that says why the old node is surely off. */
    readonly proof: string;
    /** When its disks were replicated there, in epoch seconds. It is null when they are on shared storage. */
    readonly copy: number | null;
    /** The ids of its replication jobs, all of which are disabled afterwards. */
    readonly replication: readonly string[];
    /** The settings of HA that would take the guest to its newer data. It is missing if there are none. */
    readonly holds?: readonly HaHold[];
    /** The lock that the guest had when its node failed. A locked guest is not started. */
    readonly lock: string | null;
    /** The guest serves a storage. These are the other guests of its node, which may wait for it. */
    readonly mayWait?: readonly number[];
    /** With these, a guest whose start fails stays on its new node, since only there can its settings be changed. */
    readonly obstacles?: StartObstacles;
  };

/** What the intent of a recovery has besides, if it restores the guest. */
type RestoreIntent = {
  readonly backup?: string;
  /** The time of that backup, and the last at which the guest ran on its own disks, in epoch seconds. */
  readonly at?: number;
  readonly until?: number;
  /** The backup to try if this one fails. */
  readonly older?: string;
  /** The guest's node is up. Its pool has failed, or no longer has the disks. */
  readonly lostPool?: 'failed' | 'empty';
  /** HA has moved the guest's config to this node, which lacks its disks. */
  readonly movedTo?: string;
  /** HA had the guest, and ignores it from now on. */
  readonly ignoredInHa?: true;
  /** What the restored guest lacks. It is then not started. */
  readonly lacks?: readonly string[];
};

/** What the plan of a guest is built into, whatever its source. */
export interface RecoveryFrame {
  readonly jobs: readonly ReplicationJob[];
  /** These steps come first. They disable the jobs, and take the guest from HA. */
  readonly pauses: readonly PlannedStep[];
  /** It is undefined if no node is off. */
  readonly whileOff?: OffNode;
  readonly proven: Pick<RecoverIntent, 'proof' | 'seenAt'>;
  /** It is there if the node that has the guest's config is up. */
  readonly runningNode?: RunningNode;
}

interface RunningNode {
  /** The config is kept under this node. */
  readonly home: string;
  readonly lostPool: RecoverIntent['lostPool'];
  readonly isManaged: boolean;
  readonly staysIgnored: boolean;
  readonly beforeStart: readonly PlannedStep[] | undefined;
}
