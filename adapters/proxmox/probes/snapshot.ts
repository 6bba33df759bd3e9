import type { z } from 'zod';
import type { ProbeAnswer } from '../../../src/core/cluster.ts';
import { taskSucceeded, taskWasKilled } from '../../../src/core/pve/upid.ts';
import type { ReadOnlyClient } from '../client.ts';
import { apiReads, guestTypeAndVmid } from '../endpoints.ts';
import { fetchAnswer } from '../fetch-answer.ts';
import { SnapshotsAnswer } from '../schema.ts';
import { describeTaskEnd, hasMarkOfRun, matchesMark, type ProbeOfKind, stillRunning, withTaskEnd } from './evidence.ts';
import {
  fetchGuestConfig,
  findOurTask,
  guestTaskType,
  type OurTask,
  type ProbedGuest,
  probeAnswer,
  readWhereGuestIs,
  type TimedTrace,
  unlessNotFound,
} from './lookups.ts';

type Row = z.output<typeof SnapshotsAnswer>[number];

/** This holds the row of a snapshot, if there is one, and the guest's lock, which a task that was cut off leaves. */
interface SnapshotState {
  readonly row?: Row;
  readonly lock?: string;
}

/** The result is undefined when the guest is not there. */
async function readSnapshot(
  client: ReadOnlyClient,
  spot: ProbedGuest,
  snapshot: string,
): Promise<SnapshotState | undefined> {
  const read = apiReads.snapshots(spot.node, spot.type, spot.vmid);
  const rows = await unlessNotFound(fetchAnswer(client, read, SnapshotsAnswer));
  if (!rows) return undefined;
  const config = await fetchGuestConfig(client, spot);
  return { row: rows.find((row) => row.name === snapshot && row.name !== 'current'), lock: config?.['lock'] };
}

/**
 * The entry is there with its description before the disks are snapshotted (`snapstate: prepare`) and usable before
 * the lock is gone (PVE 8.4).
 */
export async function probeSnapshotExists(
  client: ReadOnlyClient,
  wanted: ProbeOfKind<'snapshot-exists'>,
  trace: TimedTrace,
): Promise<ProbeAnswer> {
  const task = await findOurTask(client, wanted, [guestTaskType(wanted.type, 'snapshot')], trace);
  if (task?.running) return stillRunning(task);
  const name = `snapshot ${wanted.snapshot} of ${guestTypeAndVmid(wanted.type, wanted.vmid)}`;
  const found = await readWhereGuestIs(client, wanted, (asker, spot) => readSnapshot(asker, spot, wanted.snapshot));
  if (!found)
    return probeAnswer(
      'unknown',
      withTaskEnd(`${guestTypeAndVmid(wanted.type, wanted.vmid)} is not there`, task),
      task?.upid,
    );
  const { row, lock } = found.seen;
  if (!row) return answerWithoutSnapshot(name, task);
  if (!hasMarkOfRun(row.description, trace))
    return probeAnswer('already', withTaskEnd(`${name} exists without our mark`, task), task?.upid);
  const isComplete = !row.snapstate && (lock !== 'snapshot' || (task && taskSucceeded(task.exit)));
  if (isComplete) return probeAnswer('done', `${name} is there and carries our mark`, task?.upid);
  const state = row.snapstate ? `half made (${row.snapstate})` : 'under the lock snapshot';
  const evidence = withTaskEnd(`${name} carries our mark, but is ${state}`, task);
  // An ordinary failure cleans up after itself, so unless ours was killed an earlier call of ours is still at it.
  return probeAnswer(task && taskWasKilled(task.exit) ? 'partial' : 'unknown', evidence, task?.upid);
}

/** An ordinary failure cleans up after itself; one that ended OK does not just vanish. */
function answerWithoutSnapshot(name: string, task: OurTask | undefined): ProbeAnswer {
  if (task && taskSucceeded(task.exit))
    return probeAnswer(
      'unknown',
      `there is no ${name}, yet ${describeTaskEnd(task)}: somebody has deleted it`,
      task.upid,
    );
  return probeAnswer('absent', withTaskEnd(`there is no ${name}`, task), task?.upid);
}

/** It does not matter who deleted it. The answer is `already` only when another snapshot has got its name since. */
export async function probeSnapshotGone(
  client: ReadOnlyClient,
  wanted: ProbeOfKind<'snapshot-gone'>,
  trace: TimedTrace,
): Promise<ProbeAnswer> {
  const task = await findOurTask(client, wanted, [guestTaskType(wanted.type, 'delsnapshot')], trace);
  if (task?.running) return stillRunning(task);
  const guest = guestTypeAndVmid(wanted.type, wanted.vmid);
  const found = await readWhereGuestIs(client, wanted, (asker, spot) => readSnapshot(asker, spot, wanted.snapshot));
  if (!found) return probeAnswer('unknown', withTaskEnd(`${guest} is not there`, task), task?.upid);
  const { row, lock } = found.seen;
  const name = `snapshot ${wanted.snapshot} of ${guest}`;
  if (!row) return probeAnswer('done', withTaskEnd(`there is no ${name}`, task), task?.upid);
  if (!isSameSnapshot(row, wanted.identity, trace))
    return probeAnswer('already', `${name} is another one than it was: somebody made it since`, task?.upid);
  if (row.snapstate === 'delete' || lock === 'snapshot-delete')
    return probeAnswer(task ? 'partial' : 'unknown', withTaskEnd(`${name} is half deleted`, task), task?.upid);
  return probeAnswer('absent', withTaskEnd(`${name} is still there`, task), task?.upid);
}

function isSameSnapshot(row: Row, identity: string, trace: TimedTrace): boolean {
  const hasMark = matchesMark(row.description, identity, trace);
  if (hasMark !== undefined) return hasMark;
  return `at ${row.snaptime ?? 0}` === identity;
}

/** A rollback that failed on its way leaves the guest stopped and locked (PVE::AbstractConfig, snapshot_rollback). */
export async function probeSnapshotRolledBack(
  client: ReadOnlyClient,
  wanted: ProbeOfKind<'snapshot-rolled-back'>,
  trace: TimedTrace,
): Promise<ProbeAnswer> {
  const type = guestTaskType(wanted.type, 'rollback');
  const task = await findOurTask(client, wanted, [type], trace);
  const guest = guestTypeAndVmid(wanted.type, wanted.vmid);
  if (!task) return probeAnswer('absent', `no ${type} task of ours for ${guest}`);
  if (task.running) return stillRunning(task);
  if (taskSucceeded(task.exit)) return probeAnswer('done', describeTaskEnd(task), task.upid);
  const found = await readWhereGuestIs(client, wanted, fetchGuestConfig);
  if (found?.seen['lock'] === 'rollback')
    return probeAnswer(
      'partial',
      `${guest} is stopped and locked (rollback), half rolled back; ${describeTaskEnd(task)}`,
      task.upid,
    );
  return probeAnswer(taskWasKilled(task.exit) ? 'unknown' : 'absent', describeTaskEnd(task), task.upid);
}
