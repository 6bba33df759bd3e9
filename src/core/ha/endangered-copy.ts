import type { HaMoveReason } from './ha.ts';

/**
 * After a failover, a guest's old disks on the failed node hold the changes that its replica never got. Monitoring and
 * runs both gather facts about that copy, `judgeCopy` decides its state, and cards only print it. Times are epoch seconds.
 */

export type CopyPlace = {
  readonly vmid: number;
  readonly type?: 'lxc' | 'qemu';
  readonly name?: string;
  readonly node: string;
  /** A node is `away` whether it is off or cut off. Nothing can overwrite its disks until it rejoins the cluster. */
  readonly nodeIs: 'away' | 'joined' | 'removed';
  /** While the node is away, these other absent nodes should return before it: see `findAwaitedNodes`. */
  readonly awaited?: readonly string[];
};

export type JudgedCopy = CopyPlace & {
  /** With `in-use`, the guest was put back on these disks without a replication, so it has the changes again. */
  readonly state: 'kept' | 'to-be-overwritten' | 'overwritten' | 'in-use' | 'gone' | 'unknown';
  /** These will or may overwrite the copy once its node has rejoined. */
  readonly threats: readonly CopyThreat[];
  readonly haReasons?: readonly HaMoveReason[];
  /** Nothing overwrites it before this time, at which the job is due. */
  readonly dueAt?: number;
  /** This clause says why the state is unknown. It names no guest. */
  readonly doubt?: string;
};

/** Monitoring follows a copy from its failover on, and stores this with alerts. */
export interface EndangeredCopy extends JudgedCopy {
  /** This replication job was reversed by the failover. */
  readonly job: string;
  /** These were switched off to keep the copy, and are still off. */
  readonly switchedOff: readonly CopySwitch[];
  /** Somebody kept the copy at first, and has since enabled its job again. */
  readonly isGivenUp?: true;
  /** Another copy still depends on what was switched off for this one. */
  readonly protectsAnother?: true;
  /** The guest runs elsewhere, HA will not bring it home, and a move there deletes nothing. */
  readonly mayMoveHome?: true;
}

/** `ha` stands for the moves that no setting of the guest prevents, and `removal` for the removal of the job. */
export type CopyThreat = CopySwitch | 'removal';

/** `ha` is switched off by taking the guest out of HA. */
export type CopySwitch = 'replication' | 'failback' | 'balancer' | 'ha';

export const isCopyAtRisk = ({ threats }: JudgedCopy): boolean => threats.length > 0;

export const forbidsRejoin = (copy: JudgedCopy): boolean => copy.nodeIs === 'away' && isCopyAtRisk(copy);

/** Whether the node may still have changes that the guest lacks. */
export const mayHoldChanges = ({ state }: JudgedCopy): boolean => !['overwritten', 'in-use', 'gone'].includes(state);

export const isCopyKept = ({ state }: JudgedCopy): boolean => state === 'kept';
