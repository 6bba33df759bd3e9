import type { ProbeAnswer, StepTrace } from '../../../src/core/cluster.ts';
import { fillPlaceholders, type Probe, RUN_MARKER } from '../../../src/core/plan.ts';
import { hasMarker } from '../../../src/core/pve/guest-config.ts';
import { type OurTask, probeAnswer } from './lookups.ts';

/** Several probes judge and word what they find in the same way. */

export type ProbeOfKind<K extends Probe['kind']> = Extract<Probe, { readonly kind: K }>;

export const stillRunning = ({ upid }: OurTask): ProbeAnswer => probeAnswer('running', `task ${upid} still runs`, upid);

export const describeTaskEnd = (task: OurTask): string => `its task ended: ${task.exit}`;

/** This adds to the evidence how our task ended, if there was one. */
export function withTaskEnd(evidence: string, task: OurTask | undefined): string {
  return task ? `${evidence}; ${describeTaskEnd(task)}` : evidence;
}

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
