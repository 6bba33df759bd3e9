import type { Change, ChangeKind } from '../core/changes/change.ts';
import { changesOf } from '../core/changes/of-step.ts';
import { Failed } from '../core/failure.ts';
import type { RequestRecord, RequestState } from '../core/request.ts';

/** Which approved request may begin, and what the card of one that may not says. */

/** Runs of each lane at the same time; each holds connections and polls. */
const MOST_RUNS = 8;
/** A short run that takes longer than this, like a shutdown that hangs, leaves its place to the next. Milliseconds. */
const SHORT = 30_000;

/** These work on disks or wait for a node, which can take hours. */
const LONG: ReadonlySet<ChangeKind> = new Set([
  'create',
  'replace',
  'destroy',
  'move',
  'rollback',
  'snapshot',
  'back-up',
  'delete-backup',
  'restore-file',
  'run-script',
  'download-template',
  'maintenance',
  'node-off',
]);

/** States in which a request has begun and holds its locks. */
export const HOLDING: readonly RequestState[] = ['running', 'undoing', 'in-doubt'];

export type Lane = 'emergency' | 'short' | 'long';

type Planned = Pick<RequestRecord, 'plan'>;

/** A stored plan may hold a call that this version does not know. That is for its run to say, and stops no other. */
function changes({ plan }: Planned): readonly Change[] {
  try {
    return changesOf(plan);
  } catch (error) {
    if (error instanceof Failed) return [];
    throw error;
  }
}

const recoveries = (request: Planned) => changes(request).filter((change) => change.kind === 'recover');

const isLong = (change: Change): boolean =>
  LONG.has(change.kind) || (change.kind === 'replication' && change.how === 'run');

export function laneOf(request: Planned): Lane {
  if (recoveries(request).length > 0) return 'emergency';
  return changes(request).some(isLong) ? 'long' : 'short';
}

/** A run that this process works on. */
export interface Admitted {
  readonly lane: Lane;
  /** Epoch milliseconds. */
  readonly since: number;
}

/** The note of a request whose lane is full. */
export function waitsForPlace(lane: Lane, runs: readonly Admitted[], now: number): string | undefined {
  if (lane === 'emergency') return undefined;
  const ahead = runs.filter((run) => run.lane === lane && (lane === 'long' || now - run.since < SHORT));
  if (ahead.length < MOST_RUNS) return undefined;
  return `waits for one of ${MOST_RUNS} other ${lane === 'long' ? 'long runs' : 'runs'} to end: no more run at once`;
}

/** The note of a request that needs a lock of this one. */
export function waitsForRun(request: Planned, holder: RequestRecord): string {
  const where = sharedLocks(request, holder).some((lock) => lock.startsWith('guest/'))
    ? 'on the same guest'
    : 'that may not run at the same time';
  const waits = `waits for run ${holder.id} ${where} (${holder.command})`;
  if (holder.state !== 'in-doubt') return waits;
  return `${waits}, whose result is UNKNOWN\nNext: check that run, then close it: {root}run cancel id:${holder.id}`;
}

/** Such a note for when the approval has run out meanwhile. */
export const waitedInVain = (note: string): string =>
  `it was approved too long ago, and could not start within 5 min\n${note.replace(/^waits/, 'it waited')}`;

const sharedLocks = (a: Planned, b: Planned): readonly string[] =>
  a.plan.locks.filter((lock) => b.plan.locks.includes(lock));

/** The others that want or hold a lock of this request. */
export const rivalsOf = (request: RequestRecord, others: readonly RequestRecord[]): readonly RequestRecord[] =>
  others.filter((other) => other.id !== request.id && sharedLocks(request, other).length > 0);

/**
 * A recovery has proved that the guest's node is off, so whatever a run did with the guest there has ended. It waits only
 * for another recovery, which may be starting the same guest on a node that is up.
 */
export function overtakes(request: Planned, holder: Planned): boolean {
  const off = recoveries(request).map(({ from }) => from);
  return off.length > 0 && recoveries(holder).every(({ target }) => off.includes(target));
}

/** For the card that asks for the approval of a recovery. */
export function rivalLine(request: Planned, rival: RequestRecord): string {
  const run = `Run ${rival.id} (${rival.command})`;
  const state = rival.state === 'in-doubt' ? 'ended with its result UNKNOWN' : 'has not ended';
  return overtakes(request, rival)
    ? `${run} on this guest ${state}. This does not wait for it, and that run changes the guest no more.`
    : `${run} on this guest ${state}. This waits for it, so that the guest does not run twice.`;
}
