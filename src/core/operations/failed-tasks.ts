import { toMs } from '../basics/time-units.ts';
import type { GuestLocation } from '../cluster/guest-lookup.ts';
import { unlessFailed } from '../failure.ts';
import type { TimedTrace } from '../plans/probe.ts';
import { shortenQuotedCommand } from '../pve/error-lines.ts';
import { readUpid, taskBeganBefore, taskSucceeded } from '../pve/upid.ts';
import { guestTaskType, stepStartOnNodeMs } from './lookups.ts';
import type { ProbedCluster } from './operation.ts';

/** HA carries out an order with tasks of its own, and only those say why it failed (PVE 9.2, source). */

export interface FailedTasks {
  /** The status of the newest one and the error lines of its log. */
  readonly why: string;
  /** So many failed in a row, as far as they were looked at. */
  readonly count: number;
}

/**
 * Looks at the `newest` tasks of a guest on that node since the step began, whoever began them. The result is undefined
 * when the last of them that has ended worked, when none has ended, and when they cannot be read: no failure is known then.
 */
export function findFailedTasks(
  cluster: ProbedCluster,
  guest: GuestLocation,
  actions: readonly string[],
  trace: TimedTrace,
  newest = 1,
): Promise<FailedTasks | undefined> {
  const find = async () => {
    const failed: { upid: string; exit: string }[] = [];
    for (const upid of (await listTasksOfStep(cluster, guest, actions, trace)).slice(0, newest)) {
      const { exit, running } = await cluster.taskState(upid, guest.node);
      if (running) continue;
      if (taskSucceeded(exit)) break;
      failed.push({ upid, exit });
    }
    const [last] = failed;
    if (!last) return undefined;
    const { cause = [] } = await cluster.taskEnd(last.upid, last.exit);
    return { why: [shortenQuotedCommand(last.exit), ...cause].join('\n'), count: failed.length };
  };
  return unlessFailed(find);
}

/** On its own node, the task of the step shows exactly which tasks are older. */
async function listTasksOfStep(
  cluster: ProbedCluster,
  { node, type, vmid }: GuestLocation,
  actions: readonly string[],
  trace: TimedTrace,
): Promise<readonly string[]> {
  const types = actions.map((action) => guestTaskType(type, action));
  const { upid: own = '' } = trace;
  const order = readUpid(own);
  if (order?.node !== node) return cluster.guestTasks(node, vmid, types, await stepStartOnNodeMs(cluster, node, trace));
  const listed = await cluster.guestTasks(node, vmid, types, toMs(order.start));
  return listed.filter((upid) => !taskBeganBefore(upid, own));
}
