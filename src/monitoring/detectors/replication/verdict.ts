import type { DetectorWorld } from '../../../core/alerts/news.ts';
import type { Verdict } from '../../../core/alerts/outcome.ts';
import { DAY, HOUR, MINUTE } from '../../../core/basics/time-units.ts';
import { longestGapBetweenRuns } from '../../../core/pve/calendar-event.ts';
import { findReplicationCause, type ReplicationCause } from '../../../core/pve/replication-cause.ts';
import {
  findLongRun,
  hasMadeReplica,
  isRealSyncTime,
  isReplicaCurrent,
  isRestoredSinceRun,
  type ReplicationHealth,
  type ReplicationQueue,
  type ReplicationRow,
  replicationDeadline,
  replicationDueAt,
  replicationHealth,
} from '../../../core/pve/replication-health.ts';
import { replicationJobFrom } from '../../../core/pve/replication-jobs.ts';
import {
  isReplicationNodeAway,
  isTargetUnreachable,
  lastSyncOfJob,
  type ReplicationJobMemory,
  skewOfReplicationSource,
  stateOfJob,
} from './job.ts';
import { GRACE_AFTER_TARGET_RETURNS, isNodeJustBack, patienceWith } from './patience.ts';
import { isRunHanging } from './progress.ts';

/** `replicationHealth` says whether a replica is current. This file says how long one that is not may go unreported. */

/** The scheduler looks for due jobs once a minute. */
const WAIT_FOR_SCHEDULER = 2 * MINUTE;
/** After a first failure, a job is due again this long after the start of that run. */
const FIRST_RETRY_AFTER = 5 * MINUTE;
const MIN_WAIT_FOR_FIRST_RUN = 2 * HOUR;
/** Changes are at risk while a copy ages, however busy its node is. */
const LONGEST_WAIT_FOR_PROGRESS = HOUR;
/** A first run copies whole disks. */
const LONGEST_FIRST_RUN = 7 * DAY;

export interface ReplicaScene {
  readonly queue: ReplicationQueue;
  /** The job that runs on the node, which may be the one that is judged. */
  readonly runner: ReplicationJobMemory | undefined;
  readonly at: number;
  readonly world: DetectorWorld;
}

type Excuse = Extract<Verdict, { state: 'excused' }>;
const excuse = (by: string, until: number): Excuse => ({ state: 'excused', by, until });

export interface ReplicaJudgement {
  readonly health: ReplicationHealth;
  readonly row: ReplicationRow;
  readonly verdict: Verdict | undefined;
  /** It also holds back the changes of an alert that is open. */
  readonly isExcused: boolean;
  readonly cause: ReplicationCause | undefined;
  /** The job has failed only because a failover has reversed it. */
  readonly isJustReversed: boolean;
}

/** Judges the replica of a job, and notes in its memory what later judgements depend on. */
export function judgeReplica(job: ReplicationJobMemory, scene: ReplicaScene): ReplicaJudgement {
  const { at, queue, world } = scene;
  const row = { ...replicationJobFrom(job.row), ...stateOfJob(job.row, world), queue };
  const health = replicationHealth(row, at - skewOfReplicationSource(row.source, world), world.limits.zone);
  if (health === 'overdue' || health === 'never-synced') job.wasLate = true;
  if (isReplicationNodeAway(row.target, world)) job.heldUntil = at + GRACE_AFTER_TARGET_RETURNS;
  if (isReplicationNodeAway(row.source, world) || (health === 'never-synced' && isFirstRunMoving(scene)))
    job.resumedAt = at;

  const cause = health === 'failing' ? findReplicationCause(logOfFailure(job), job.row) : undefined;
  const found = { health, row, cause, isJustReversed: wasJustReversed(row, cause, world), isExcused: false };
  if (health === 'disabled' || health === 'being-removed') return { ...found, verdict: undefined };
  if (isReplicaCurrent(health) && (!job.open || row.lastGoodRun > (job.open.lastSync ?? 0)))
    return { ...found, verdict: { state: 'good' } };

  const [longest] = excusesOf(job, found, scene)
    .filter(({ until }) => until > at)
    .sort((a, b) => b.until - a.until);
  const bad = { state: 'bad', why: describeLack(health, row, scene) } as const;
  return { ...found, isExcused: longest !== undefined, verdict: longest && !job.open ? longest : bad };
}

/** Until the log of a new try is read, an open alert stays with what the last one said. */
const logOfFailure = ({ row, log = [], logTry, open }: ReplicationJobMemory): readonly string[] =>
  logTry === row.last_try || open?.kind === 'replication-failed' ? log : [];

/**
 * A job that a failover has reversed tries the dead node once. From then on its own node knows that one to be offline,
 * and tries no more (PVE 9.1).
 */
function wasJustReversed(row: ReplicationRow, cause: ReplicationCause | undefined, { syncs }: DetectorWorld): boolean {
  const ranFromTarget = syncs[row.id]?.source === row.target;
  const isFirstTry = row.lastGoodRun === 0 && row.failCount === 1;
  return isFirstTry && (ranFromTarget || row.nextSync === 0) && isTargetUnreachable(cause);
}

const isQueueHanging = ({ runner, at }: ReplicaScene): boolean =>
  runner?.run !== undefined && isRunHanging(runner.run, at);

function isFirstRunMoving(scene: ReplicaScene): boolean {
  const { running } = scene.queue;
  if (!running || hasMadeReplica(running) || isQueueHanging(scene)) return false;
  return scene.at - running.lastTry < LONGEST_FIRST_RUN;
}

type Finding = Pick<ReplicaJudgement, 'health' | 'row' | 'cause' | 'isJustReversed'>;

function excusesOf(job: ReplicationJobMemory, found: Finding, scene: ReplicaScene): Excuse[] {
  const { health, row, cause, isJustReversed } = found;
  const { world } = scene;
  // The alert of that node tells it, for as long as it lasts.
  if (isReplicationNodeAway(row.target, world)) return [];
  const { replicationMisses, replicationSeconds } = world.limits;
  const skew = skewOfReplicationSource(row.source, world);
  const excuses = [excuse('its next try', job.heldUntil ?? 0)];
  if (health === 'failing') {
    const lastSync = lastSyncOfJob(job.row, world);
    if (isJustReversed) excuses.push(excuse('its next try', row.lastTry + skew + replicationSeconds));
    const isJustBack = isNodeJustBack(job, scene.at, world);
    const failure = { cause, failCount: row.failCount, isLogDue: job.logTry !== row.lastTry, isJustBack };
    const patience = job.open ? 'none' : patienceWith(failure, world.limits);
    const retryAt = row.lastTry + skew + Math.max(FIRST_RETRY_AFTER, job.row.duration);
    if (patience === 'first-retry' && !row.running) excuses.push(excuse('its next try', retryAt + WAIT_FOR_SCHEDULER));
    if (patience !== 'none' && row.failCount < replicationMisses)
      excuses.push(excuse('its next try', (lastSync > 0 ? lastSync + skew : job.since) + replicationSeconds));
    if (!row.running) return excuses;
  }
  const due = isRealSyncTime(row.lastGoodRun)
    ? replicationDueAt(row, world.limits.zone) + skew
    : firstRunDueAt(job, skew);
  if (health === 'never-synced') {
    // An overwrite leaves the job's schedule as it was, so its next run is no later than any other.
    // That run fails for a VM, whose new disks share no snapshot with the replica.
    const awaited = world.guests[row.guest]?.type === 'qemu' ? 'its renewal' : 'its first run';
    const afterRestore = () => excuse(`${awaited} after a restore`, replicationDeadline(row, world.limits.zone) + skew);
    excuses.push(isRestoredSinceRun(row) ? afterRestore() : excuse('its first run', due));
  }
  if (isQueueHanging(scene)) return excuses;

  const { resumedAt = 0 } = job;
  const { running, roundSeconds, lastEnd } = row.queue;
  const waitsSince = Math.max(due, resumedAt, row.running ? row.lastTry + skew : 0);
  const limit = waitsSince + LONGEST_WAIT_FOR_PROGRESS + 2 * roundSeconds;
  if (!running) {
    const lastChance = Math.max(resumedAt, Math.min(limit, lastEnd + skew));
    return [...excuses, excuse('the scheduler of its node', lastChance + WAIT_FOR_SCHEDULER)];
  }
  if (!hasMadeReplica(row) && isFirstRunMoving(scene))
    return [...excuses, excuse('a first full copy', running.lastTry + skew + LONGEST_FIRST_RUN)];
  return [...excuses, excuse('a running replication', limit)];
}

function firstRunDueAt({ row, since, run }: ReplicationJobMemory, skew: number): number {
  if (run) return run.began + skew + MIN_WAIT_FOR_FIRST_RUN;
  const { schedule = '*/15' } = row;
  const runsEveryFewMinutes = /^\*\/\d+$/.test(schedule);
  return since + (runsEveryFewMinutes ? MIN_WAIT_FOR_FIRST_RUN : longestGapBetweenRuns(schedule) + HOUR);
}

function describeLack(health: ReplicationHealth, row: ReplicationRow, { at, world }: ReplicaScene): string {
  if (isReplicationNodeAway(row.target, world)) return 'its target is away';
  if (health === 'failing') return 'its job fails';
  const holder = findLongRun(row.queue, at - skewOfReplicationSource(row.source, world));
  if (holder) return holder.id === row.id ? 'its run has not ended' : 'another job of its node holds it up';
  if (isRestoredSinceRun(row)) return 'its job has not run since a restore';
  return health === 'never-synced' ? 'its job has never run' : 'its job is late';
}
