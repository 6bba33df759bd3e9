import type { PlanContext } from '../../../src/core/commands/command.ts';
import { unlessFailed } from '../../../src/core/failure.ts';
import { nodeProgramUndo } from '../../../src/core/operations/node-verb.ts';
import { RUN_MARKER, type UndoCall } from '../../../src/core/plans/plan.ts';
import { mayBeDisk } from '../../../src/core/pve/content-types.ts';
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
  const [refusal, volumes] = await Promise.all([
    whyNodeWouldRefuse(call, context),
    unlessFailed(() => context.everything.contents(node, storage)),
  ]);
  // The node deletes every disk with that number on the storage, also one that an earlier guest has left.
  const mayHaveOldDisks = volumes?.some((volume) => volume.vmid === vmid && mayBeDisk(volume)) ?? true;
  if (refusal !== undefined || mayHaveOldDisks) return undefined;
  return { ...nodeProgramUndo(call, `Removing the half-made VM ${vmid} from ${node}`), ifLocked: true };
}
