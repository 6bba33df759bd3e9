/** Commands and alerts both judge a replica here, by the age of its copy, so that they agree. */

import { MINUTE } from '../basics/time-units.ts';
import type { Guest, ReplicationJob, ReplicationState } from '../cluster/cluster.ts';
import { longestPauseBetweenRuns, nextScheduledRun } from './calendar-event.ts';

/** Only `ok` and `running` say that the copy is as recent as its schedule promises. */
export type ReplicationHealth =
  | 'ok'
  | 'running'
  | 'failing'
  | 'overdue'
  | 'never-synced'
  | 'disabled'
  | 'being-removed';

/** A node runs its jobs one after the other, so each depends on all. Times are by that node's clock. */
export interface ReplicationQueue {
  /** How many seconds the last runs of all jobs took together. */
  readonly roundSeconds: number;
  readonly running?: ReplicationState;
  /** When a run last ended, in epoch seconds. */
  readonly lastEnd: number;
}

export type QueuedReplicationState = ReplicationState & { readonly queue: ReplicationQueue };
export type ReplicationRow = QueuedReplicationState & Pick<ReplicationJob, 'removing' | 'disabled' | 'schedule'>;

/**
 * A smaller value is not the time of a run. `next_sync` is 0 while the target is offline, 1 while the job is being removed,
 * and counted from 1970 before the first run and after a run was requested (PVE 9.2).
 */
const EARLIEST_REAL_TIME = 1_000_000_000;
const TOLERATED_DELAY = 5 * MINUTE;
/** One very long run must not excuse the next ones, so the time for a round is limited to this, or to one interval. */
const LONGEST_ROUND = 15 * MINUTE;

export const isRealSyncTime = (epoch: number): boolean => epoch >= EARLIEST_REAL_TIME;

/** Whether the job's target has a copy of the disks that the guest has now, however old. */
export const hasMadeReplica = ({ replicaAt }: Pick<ReplicationState, 'replicaAt'>): boolean =>
  isRealSyncTime(replicaAt);

/** Why a job that has run has no replica: its guest was overwritten since. */
export const isRestoredSinceRun = ({
  lastGoodRun,
  replicaAt,
}: Pick<ReplicationState, 'lastGoodRun' | 'replicaAt'>): boolean => lastGoodRun > 0 && replicaAt === 0;

/** A restored VM's disks keep their names, but share no snapshot with the copy. A container's get new names. */
export const needsRenewal = ({ type }: Pick<Guest, 'type'>, state: ReplicationState | undefined): boolean =>
  type === 'qemu' && state !== undefined && isRestoredSinceRun(state);

export const NOT_COPIED_SINCE_RESTORE = 'not copied since its restore';

export const isReplicaCurrent = (health: ReplicationHealth): boolean => health === 'ok' || health === 'running';

/** Takes the states of all jobs of one node. */
export function replicationQueueOf(states: readonly ReplicationState[]): ReplicationQueue {
  const running = states.filter((state) => state.running && isRealSyncTime(state.lastTry));
  return {
    roundSeconds: states.reduce((sum, { duration = 0 }) => sum + duration, 0),
    running: running.toSorted((a, b) => a.lastTry - b.lastTry)[0],
    lastEnd: Math.max(0, ...states.map(({ lastTry, duration = 0 }) => lastTry + duration)),
  };
}

export function withReplicationQueue(states: readonly ReplicationState[]): readonly QueuedReplicationState[] {
  const queue = replicationQueueOf(states);
  return states.map((state) => ({ ...state, queue }));
}

/** Returns the job that has been running for so long that the others of its node notice. */
export const findLongRun = ({ running }: ReplicationQueue, now: number): ReplicationState | undefined =>
  running && now - running.lastTry >= TOLERATED_DELAY ? running : undefined;

/** Returns when the copy should have been replaced. `next_sync` counts from the last try, which may have copied nothing. */
export function replicationDueAt(row: ReplicationRow, zone: string): number {
  const { running, lastGoodRun, lastTry, nextSync } = row;
  const wasTried = isRealSyncTime(lastTry);
  if (!running && wasTried && lastTry <= lastGoodRun && isRealSyncTime(nextSync)) return nextSync;
  const scheduled = firstRunAfterCopy(row, zone);
  return running && wasTried ? Math.min(scheduled, lastTry) : scheduled;
}

/** The config may name another zone than the node has. That shows where Proxmox expects another next run than we do. */
function firstRunAfterCopy({ schedule, lastGoodRun, lastTry, nextSync }: ReplicationRow, zone: string): number {
  const isZoneRight = nextScheduledRun(schedule, lastTry, zone) === nextSync;
  const next = isZoneRight ? nextScheduledRun(schedule, lastGoodRun, zone) : undefined;
  return next ?? lastGoodRun + longestPauseBetweenRuns(schedule);
}

/** Returns until when the copy counts as current. */
export function replicationDeadline(row: ReplicationRow, zone: string): number {
  const due = replicationDueAt(row, zone);
  return due + TOLERATED_DELAY + Math.min(2 * row.queue.roundSeconds, Math.max(LONGEST_ROUND, due - row.lastGoodRun));
}

/**
 * A run that is under way or requested makes no copy newer. A disabled job is not tried, so its old failures no longer
 * count. `now` is in epoch seconds, by the same clock as the row.
 */
export function replicationHealth(row: ReplicationRow, now: number, zone: string): ReplicationHealth {
  if (row.removing) return 'being-removed';
  if (row.disabled) return 'disabled';
  if (row.failCount > 0) return 'failing';
  if (!hasMadeReplica(row)) return 'never-synced';
  if (now > replicationDeadline(row, zone)) return 'overdue';
  return row.running ? 'running' : 'ok';
}
