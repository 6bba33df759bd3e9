import type { ProbeAnswer, StepTrace } from '../cluster/cluster.ts';
import type { GuestLocation } from '../cluster/guest-lookup.ts';
import { fillPlaceholders, RUN_MARKER } from '../plans/plan.ts';
import { guestTypeAndVmid } from '../pve/api-reads.ts';
import { hasMarker } from '../pve/guest-config.ts';
import { type OurTask, probeAnswer } from './lookups.ts';
import type { ProbedCluster } from './operation.ts';

/** Several probes judge and word what they find in the same way. */

export const stillRunning = ({ upid }: OurTask): ProbeAnswer => probeAnswer('running', `task ${upid} still runs`, upid);

export const describeTaskEnd = (task: OurTask): string => `its task ended: ${task.exit}`;

export function withTaskEnd(evidence: string, task: OurTask | undefined): string {
  return task ? `${evidence}; ${describeTaskEnd(task)}` : evidence;
}

export const answerAfterTask = (state: ProbeAnswer['state'], evidence: string, task: OurTask | undefined) =>
  probeAnswer(state, withTaskEnd(evidence, task), task?.upid);

/** A run leaves its mark in the notes or the comment of what it creates. */
export function hasMarkOfRun(notes: string | undefined, trace: StepTrace): boolean {
  return hasMarker(notes, fillPlaceholders(RUN_MARKER, trace));
}

/** An identity may be the mark of this run, or that of an earlier one. The result is undefined when it is neither. */
export function matchesMark(notes: string | undefined, identity: string, trace: StepTrace): boolean | undefined {
  if (identity.includes('{run}')) return hasMarker(notes, fillPlaceholders(identity, trace));
  if (identity.startsWith('bascule:')) return hasMarker(notes, identity);
  return undefined;
}

export const describeSpot = (spot: GuestLocation) => `${guestTypeAndVmid(spot.type, spot.vmid)} on ${spot.node}`;

/** Absence is only said of a vmid that nobody has: a guest may be hidden from our token. */
export async function answerWithoutGuest(
  cluster: ProbedCluster,
  spot: GuestLocation,
  state: ProbeAnswer['state'],
): Promise<ProbeAnswer> {
  if (!(await cluster.freshReader().vmidFree(spot.vmid)))
    return probeAnswer('unknown', `${describeSpot(spot)} is not there, but some guest has vmid ${spot.vmid}`);
  return probeAnswer(state, `there is no guest ${spot.vmid}`);
}
