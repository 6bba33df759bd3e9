import type { PlanContext } from '../../../src/core/commands/command.ts';
import { nodeProgramUndo } from '../../../src/core/operations/node-verb.ts';
import { RUN_MARKER, type UndoCall } from '../../../src/core/plans/plan.ts';
import { nodeCall } from '../../../src/core/verbs/call.ts';
import { whyNodeWouldRefuse } from '../../guest/restore/detach.ts';
import type { NewVm } from './steps.ts';

/**
 * A create or clone whose task is killed leaves a locked VM, which only the node program can remove. Resolves undefined
 * where the node would refuse: the card then has the lines for root. A killed clone stays beside its template.
 */
export async function planDiscardUndo(
  { node, storage, vmid }: Pick<NewVm['intent'], 'node' | 'storage' | 'vmid'>,
  context: PlanContext,
): Promise<UndoCall | undefined> {
  const args = { vmid, marker: RUN_MARKER, storage };
  const call = nodeCall({ cluster: context.reader.name, node }, 'vm.discard', args);
  if ((await whyNodeWouldRefuse(call, context)) !== undefined) return undefined;
  return { ...nodeProgramUndo(call, `Removing the half-made VM ${vmid} from ${node}`), ifLocked: true };
}
