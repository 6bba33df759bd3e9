import type { PlanChange } from '../changes/change.ts';
import { disruptive } from '../changes/guest-actions.ts';
import type { NodeCall, PlannedStep, UndoCall } from '../plans/plan.ts';
import { changesOfNodeCall } from '../verbs/call.ts';
import type { ChangingVerbName, UndoVerb } from '../verbs/index.ts';
import type { Operation } from './operation.ts';

/** The node program does these steps. Each of its verbs has a definition of its own. */

declare module '../plans/probe.ts' {
  interface Probes {
    /**
     * The node program probes exactly that call itself. With `leaving`, the call sets that guest aside for another
     * cluster, while the same call is otherwise part of a recovery.
     */
    'node-verb': { readonly call: NodeCall; readonly leaving?: number };
  }
}

export interface StepDetails<Undo = never> {
  /** It is unique within the plan. */
  readonly name: string;
  readonly says: string;
  readonly undo?: readonly Undo[];
  readonly byHand?: readonly string[];
}

type UndoBy<E> = UndoCall & { readonly call: E };

export function nodeProgramUndo<C extends NodeCall>(call: C, says: string): UndoBy<C> {
  return { says, call, probe: { kind: 'node-verb', call }, needsMarker: false };
}

/** Has a node make the call of a step of the API, and its undo. The API is still asked what became of them. */
export function doneByNode(step: PlannedStep, call: NodeCall, undoCall?: NodeCall): PlannedStep {
  if (!undoCall) return { ...step, call };
  return { ...step, call, undo: step.undo?.map((undo) => ({ ...undo, call: undoCall })) };
}

/** A step takes only an undo that the definition of its verb names. */
type UndoOf<V extends ChangingVerbName> = 'api' extends UndoVerb<V> ? UndoCall : UndoBy<{ readonly verb: UndoVerb<V> }>;

export function nodeProgramStep<C extends NodeCall>(
  call: C,
  { name, says, undo, byHand }: StepDetails<NoInfer<UndoOf<C['verb']>>>,
): PlannedStep {
  let step: PlannedStep = { name, says, call, probe: { kind: 'node-verb', call }, repeat: 'refused' };
  if (undo) step = { ...step, undo };
  if (byHand) step = { ...step, byHand };
  return step;
}

/** Only a restore, or the way back to its kept disks, makes the guest run here again. */
function leavingChange(vmid: number): PlanChange {
  return { kind: 'other', vmid, does: [], countsAs: [disruptive('{guest}.shutdown'), disruptive('{guest}.restore')] };
}

export const NODE_VERB = {
  steps: { nodeProgramStep },
  undo: ['node-verb', 'disk-size'],
  privileges: [],
  byHand: { none: 'each verb has its own' },
  changes: ({ call, leaving }, { undoCall }) =>
    leaving === undefined ? changesOfNodeCall(call, undoCall) : [leavingChange(leaving)],
  guard: null,
  proof: 'state',
  probeInRun: ({ nodeWriterFor, run }, { call }) => nodeWriterFor(call).probe(call, run),
} satisfies Operation<'node-verb'>;
