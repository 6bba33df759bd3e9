import type { ProbeAnswer, Trace } from '../../../src/core/cluster.ts';
import { fillHoles, MARKER, type Probe } from '../../../src/core/plan.ts';
import { hasMarker } from '../../../src/core/pve/guest-config.ts';
import { answer, type OurTask } from './lookups.ts';

/** Several probes judge and word what they find in the same way. */

export type ProbeOfKind<K extends Probe['kind']> = Extract<Probe, { readonly kind: K }>;

export const stillRunning = ({ upid }: OurTask): ProbeAnswer => answer('running', `task ${upid} still runs`, upid);

export const describeTaskEnd = (task: OurTask): string => `its task ended: ${task.exit}`;

/** This adds to the evidence how our task ended, if there was one. */
export function withTaskEnd(evidence: string, task: OurTask | undefined): string {
  return task ? `${evidence}; ${describeTaskEnd(task)}` : evidence;
}

/** A run leaves its mark in the notes or the comment of what it creates. */
export function hasMarkOfRun(notes: string | undefined, trace: Trace): boolean {
  return hasMarker(notes, fillHoles(MARKER, trace));
}

/** An identity may be the mark of this run, or that of an earlier one. The result is undefined when it is neither. */
export function matchesMark(notes: string | undefined, identity: string, trace: Trace): boolean | undefined {
  if (identity.includes('{run}')) return hasMarker(notes, fillHoles(identity, trace));
  if (identity.startsWith('bascule:')) return hasMarker(notes, identity);
  return undefined;
}
