import { LONGEST_REBOOT, type NodePresence } from '../../../core/alerts/exception-record.ts';
import { MINUTE } from '../../../core/basics/time-units.ts';
import type { HaContext, HaMemory, NodeMemory, NodeOutageMemory } from '../ha/memory.ts';
import type { StartedTask } from '../task-rows.ts';

/** Each orderly shutdown or reboot runs the task `stopall` while the API still answers. Times are epoch seconds. */

/** A node may still show signs of life this long after `stopall`, since what else has to end takes its time. */
export const SHUTDOWN_TAKES = 5 * MINUTE;
/** A `stopall` that runs for longer hangs, and explains no later absence. */
const LONGEST_STOP = 30 * MINUTE;

export function seeStopAll({ world }: HaContext, node: NodeMemory, task: StartedTask): void {
  const { starttime } = task;
  // The node may go off before the end of its task is read.
  const stoppedAt = task.endtime ?? Math.max(starttime, Math.min(node.lastOnline ?? 0, starttime + LONGEST_STOP));
  const { stoppedAll = 0 } = node;
  if (stoppedAt <= stoppedAll) return;
  node.stoppedAll = stoppedAt;
  if (starttime <= stoppedAll) return;
  const hasRun = (vmid: number) => (world.power.ran[vmid] ?? 0) > starttime - SHUTDOWN_TAKES;
  node.stoppedGuests = Object.values(world.guests)
    .filter((guest) => guest.node === task.node && (guest.status === 'running' || hasRun(guest.vmid)))
    .map(({ vmid }) => vmid);
}

/** A node that took no guest down with it may stay off for any time. */
export function noteOverdueShutdown(
  { at, world }: HaContext,
  name: string,
  node: NodeMemory,
  outage: NodeOutageMemory,
) {
  const { stoppedAll = 0, stoppedGuests = [], backAt = 0 } = node;
  if (stoppedAll <= backAt || at - Math.max(outage.startedAt, stoppedAll) <= LONGEST_REBOOT) return;
  for (const vmid of stoppedGuests) {
    const guest = world.guests[vmid];
    if (guest?.node !== name) continue;
    outage.isOverdue = true;
    if (!outage.guests.some((known) => known.vmid === vmid))
      outage.guests.push({ vmid, type: guest.type, name: guest.name });
  }
}

/** Without quorum or an answer the memory of HA stands still, so `isMissed` says which nodes are away then. */
export function nodePresence({ nodes }: HaMemory, isMissed: (node: string) => boolean): NodePresence[] {
  return Object.entries(nodes).map(([name, node]) => {
    const { stoppedAll, startedAll = 0, lastOnline = 0, online } = node;
    const backAt = Math.max(node.backAt ?? 0, startedAll);
    // Bulk Shutdown runs the same task, and leaves the node on.
    const wentDown = stoppedAll !== undefined && (backAt > stoppedAll || lastOnline - stoppedAll <= SHUTDOWN_TAKES);
    const isAway =
      online === false || (node.open?.wasAway === true && node.open.kind !== 'node-maintenance') || isMissed(name);
    const missedAt = online === false ? node.onlineAt : undefined;
    return { name, isAway, backAt, missedAt, shutDownAt: wentDown ? stoppedAll : undefined };
  });
}
