import type { PlanContext } from '../../../src/core/commands/command.ts';
import { Failed } from '../../../src/core/failure.ts';
import { nodeProgramStep } from '../../../src/core/operations/node-verb.ts';
import { type NodeCall, type PlannedStep, RUN_MARKER } from '../../../src/core/plans/plan.ts';
import { type GuestRef, guestLabel } from '../../../src/core/pve/guest-label.ts';
import { nodeCall } from '../../../src/core/verbs/call.ts';

/** This file plans what the node program does to a copy that does not exist yet. */

export type StepOrReason = { readonly step: PlannedStep } | { readonly why: string };

/** Says why the node would refuse the call. That the copy does not exist yet is no reason. */
export async function whyNodeWouldRefuse(call: NodeCall, { nodes }: PlanContext): Promise<string | undefined> {
  if (!nodes.has(call.node)) return `the bot has no node account on ${call.node}`;
  try {
    await nodes.dryRun(call);
  } catch (error) {
    if (!(error instanceof Failed)) throw error;
    if (error.failure.kind !== 'not-found') return `${call.node}: ${error.why}`;
  }
  return undefined;
}

/** Takes the hook script and the node's devices from a restored container; the API lets only root do that. */
export async function planDetachStep(
  copy: GuestRef,
  tied: readonly string[],
  context: PlanContext,
): Promise<StepOrReason> {
  const { node, type, vmid } = copy;
  if (type === 'qemu') return { why: 'only root can take it from a VM' };
  const args = { vmid, marker: RUN_MARKER };
  const call = nodeCall({ cluster: context.reader.name, node }, 'ct.detach', args);
  const why = await whyNodeWouldRefuse(call, context);
  if (why !== undefined) return { why };
  const step = nodeProgramStep(call, { name: 'detach', says: `Removing ${tied.join(', ')} from ${guestLabel(copy)}` });
  return { step: { ...step, goesWith: 'restore' } };
}
