import type { Json, NodeCall, PlannedStep, RecordWrite, UndoCall } from '../../src/core/plan.ts';
import type { ChangingVerbName, UndoVerb } from '../../src/core/verbs/index.ts';

/** These steps are done by the node program, or in the bot's own records. Repeating any of them changes nothing. */

type UndoBy<E> = UndoCall & { readonly call: E };

/** A step takes only an undo that the definition of its verb names. */
type UndoOf<V extends ChangingVerbName> = 'api' extends UndoVerb<V> ? UndoCall : UndoBy<{ readonly verb: UndoVerb<V> }>;

interface StepDetails<Undo = never> {
  /** It is unique within the plan. */
  readonly name: string;
  readonly says: string;
  readonly undo?: readonly Undo[];
  readonly byHand?: readonly string[];
}

export function nodeProgramStep<C extends NodeCall>(
  call: C,
  { name, says, undo, byHand }: StepDetails<NoInfer<UndoOf<C['verb']>>>,
): PlannedStep {
  let step: PlannedStep = { name, says, call, probe: { kind: 'node-verb', call }, repeat: 'refused' };
  if (undo) step = { ...step, undo };
  if (byHand) step = { ...step, byHand };
  return step;
}

export function nodeProgramUndo<C extends NodeCall>(call: C, says: string): UndoBy<C> {
  return { says, call, probe: { kind: 'node-verb', call }, needsMarker: false };
}

/** `before` is the value that the undo writes, and null if the record did not exist. */
export function recordStep(call: RecordWrite, before: Json, { name, says }: StepDetails): PlannedStep {
  const undoCall: RecordWrite = { ...call, value: before };
  return {
    name,
    says,
    call,
    probe: { kind: 'book', call },
    repeat: 'refused',
    undo: [
      {
        says: 'Restoring the record of the bot',
        call: undoCall,
        probe: { kind: 'book', call: undoCall },
        needsMarker: false,
      },
    ],
  };
}
