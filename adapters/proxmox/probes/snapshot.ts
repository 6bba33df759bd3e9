import type { z } from 'zod';
import type { ProbeAnswer } from '../../../src/core/cluster.ts';
import { succeeded, wasKilled } from '../../../src/core/pve/upid.ts';
import type { Asker } from '../client.ts';
import { guestWord, reads } from '../endpoints.ts';
import { fetchAnswer } from '../fetch-answer.ts';
import { SnapshotRows } from '../schema.ts';
import { describeTaskEnd, hasMarkOfRun, matchesMark, type ProbeOfKind, stillRunning, withTaskEnd } from './evidence.ts';
import {
  answer,
  configOf,
  guestTaskType,
  type OurTask,
  ourTask,
  type Spot,
  type Timed,
  unlessMissing,
  wherever,
} from './lookups.ts';

type Row = z.output<typeof SnapshotRows>[number];

/** This holds the row of a snapshot, if there is one, and the guest's lock, which a task that was cut off leaves. */
interface SnapshotState {
  readonly row?: Row;
  readonly lock?: string;
}

/** The result is undefined when the guest is not there. */
async function readSnapshot(client: Asker, spot: Spot, snapshot: string): Promise<SnapshotState | undefined> {
  const read = reads.snapshots(spot.node, spot.type, spot.vmid);
  const rows = await unlessMissing(fetchAnswer(client, read, SnapshotRows));
  if (!rows) return undefined;
  const config = await configOf(client, spot);
  return { row: rows.find((row) => row.name === snapshot && row.name !== 'current'), lock: config?.['lock'] };
}

/**
 * The entry is there with its description before the disks are snapshotted (`snapstate: prepare`) and usable before
 * the lock is gone (PVE 8.4).
 */
export async function snapshotExists(
  client: Asker,
  wanted: ProbeOfKind<'snapshot-exists'>,
  trace: Timed,
): Promise<ProbeAnswer> {
  const task = await ourTask(client, wanted, [guestTaskType(wanted.type, 'snapshot')], trace);
  if (task?.running) return stillRunning(task);
  const name = `snapshot ${wanted.snapshot} of ${guestWord(wanted.type, wanted.vmid)}`;
  const found = await wherever(client, wanted, (asker, spot) => readSnapshot(asker, spot, wanted.snapshot));
  if (!found)
    return answer('unknown', withTaskEnd(`${guestWord(wanted.type, wanted.vmid)} is not there`, task), task?.upid);
  const { row, lock } = found.seen;
  if (!row) return answerWithoutSnapshot(name, task);
  if (!hasMarkOfRun(row.description, trace))
    return answer('already', withTaskEnd(`${name} exists without our mark`, task), task?.upid);
  const isComplete = !row.snapstate && (lock !== 'snapshot' || (task && succeeded(task.exit)));
  if (isComplete) return answer('done', `${name} is there and carries our mark`, task?.upid);
  const state = row.snapstate ? `half made (${row.snapstate})` : 'under the lock snapshot';
  const evidence = withTaskEnd(`${name} carries our mark, but is ${state}`, task);
  // An ordinary failure cleans up after itself, so unless ours was killed an earlier call of ours is still at it.
  return answer(task && wasKilled(task.exit) ? 'partial' : 'unknown', evidence, task?.upid);
}

/** An ordinary failure cleans up after itself; one that ended OK does not just vanish. */
function answerWithoutSnapshot(name: string, task: OurTask | undefined): ProbeAnswer {
  if (task && succeeded(task.exit))
    return answer('unknown', `there is no ${name}, yet ${describeTaskEnd(task)}: somebody has deleted it`, task.upid);
  return answer('absent', withTaskEnd(`there is no ${name}`, task), task?.upid);
}

/** It does not matter who deleted it. The answer is `already` only when another snapshot has got its name since. */
export async function snapshotGone(
  client: Asker,
  wanted: ProbeOfKind<'snapshot-gone'>,
  trace: Timed,
): Promise<ProbeAnswer> {
  const task = await ourTask(client, wanted, [guestTaskType(wanted.type, 'delsnapshot')], trace);
  if (task?.running) return stillRunning(task);
  const guest = guestWord(wanted.type, wanted.vmid);
  const found = await wherever(client, wanted, (asker, spot) => readSnapshot(asker, spot, wanted.snapshot));
  if (!found) return answer('unknown', withTaskEnd(`${guest} is not there`, task), task?.upid);
  const { row, lock } = found.seen;
  const name = `snapshot ${wanted.snapshot} of ${guest}`;
  if (!row) return answer('done', withTaskEnd(`there is no ${name}`, task), task?.upid);
  if (!isSameSnapshot(row, wanted.identity, trace))
    return answer('already', `${name} is another one than it was: somebody made it since`, task?.upid);
  if (row.snapstate === 'delete' || lock === 'snapshot-delete')
    return answer(task ? 'partial' : 'unknown', withTaskEnd(`${name} is half deleted`, task), task?.upid);
  return answer('absent', withTaskEnd(`${name} is still there`, task), task?.upid);
}

function isSameSnapshot(row: Row, identity: string, trace: Timed): boolean {
  const hasMark = matchesMark(row.description, identity, trace);
  if (hasMark !== undefined) return hasMark;
  return `at ${row.snaptime ?? 0}` === identity;
}

/** A rollback that failed on its way leaves the guest stopped and locked (PVE::AbstractConfig, snapshot_rollback). */
export async function rolledBack(
  client: Asker,
  wanted: ProbeOfKind<'snapshot-rolled-back'>,
  trace: Timed,
): Promise<ProbeAnswer> {
  const type = guestTaskType(wanted.type, 'rollback');
  const task = await ourTask(client, wanted, [type], trace);
  const guest = guestWord(wanted.type, wanted.vmid);
  if (!task) return answer('absent', `no ${type} task of ours for ${guest}`);
  if (task.running) return stillRunning(task);
  if (succeeded(task.exit)) return answer('done', describeTaskEnd(task), task.upid);
  const found = await wherever(client, wanted, configOf);
  if (found?.seen['lock'] === 'rollback')
    return answer(
      'partial',
      `${guest} is stopped and locked (rollback), half rolled back; ${describeTaskEnd(task)}`,
      task.upid,
    );
  return answer(wasKilled(task.exit) ? 'unknown' : 'absent', describeTaskEnd(task), task.upid);
}
