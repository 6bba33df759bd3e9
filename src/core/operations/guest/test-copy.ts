import { toMs } from '../../basics/time-units.ts';
import type { GuestLocation } from '../../cluster/guest-lookup.ts';
import { NodeStatusAnswer } from '../../pve/answers/for-commands.ts';
import { apiReads } from '../../pve/api-reads.ts';
import { describeSpot } from '../evidence.ts';
import { probeAnswer, stepStartOnNodeMs } from '../lookups.ts';
import type { Condition } from '../operation.ts';

declare module '../../plans/probe.ts' {
  interface Probes {
    /** Since the step in question, its node has not booted, and nobody has stopped the guest. */
    'guest-undisturbed': GuestLocation;
  }
}

const TASKS_THAT_STOP = {
  lxc: ['vzstop', 'vzshutdown', 'vzreboot'],
  qemu: ['qmstop', 'qmshutdown', 'qmreboot', 'qmreset', 'qmpause', 'qmsuspend'],
} as const;

export const GUEST_UNDISTURBED = {
  onlyWaits: true,
  /** A guest that switches itself off leaves no task. A node that shuts down leaves one for each guest. */
  async probe(cluster, wanted, trace) {
    const { node, type, vmid } = wanted;
    const { uptime } = await cluster.read(apiReads.nodeStatus(node), NodeStatusAnswer);
    if (uptime !== undefined && toMs(uptime + 1) < trace.now - trace.intentAt)
      return probeAnswer('absent', `${node} has been restarted`);
    const sinceMs = await stepStartOnNodeMs(cluster, node, trace);
    const [stops, ownStops] = await Promise.all([
      cluster.guestTasks(node, vmid, TASKS_THAT_STOP[type], sinceMs),
      // The test before may have had the same number.
      cluster.guestTasks(node, vmid, TASKS_THAT_STOP[type], sinceMs, cluster.tokenId),
    ]);
    const upid = stops.find((one) => !ownStops.includes(one));
    if (upid === undefined) return probeAnswer('done', `${describeSpot(wanted)} was left alone`);
    return probeAnswer('absent', `somebody else has stopped ${describeSpot(wanted)}`, upid);
  },
} satisfies Condition<'guest-undisturbed'>;
