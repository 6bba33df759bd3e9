import type { Guest } from '../../../src/core/cluster/cluster.ts';
import type { PlanContext } from '../../../src/core/commands/command.ts';
import { nodeProgramStep } from '../../../src/core/operations/node-verb.ts';
import type { PlannedStep } from '../../../src/core/plans/plan.ts';
import type { GuestRef } from '../../../src/core/pve/guest-label.ts';
import { nodeCall } from '../../../src/core/verbs/call.ts';
import { attempt } from '../../cluster/reading/attempt.ts';
import { whyNodeWouldRefuse } from '../../guest/restore/detach.ts';

/** In a `backup test`, the same ports must be open in the temporary copy as in the original. */

export interface PortComparison {
  /** The open ports of the original. The list is empty where there is nothing to compare. */
  readonly ports: readonly number[];
  readonly steps: readonly PlannedStep[];
  /** Why they are not compared. */
  readonly why?: string;
}

const NOT_COMPARED: PortComparison = { ports: [], steps: [] };

/** Only the newest backup is compared: in an older one a service may not have been there yet. */
export async function planPortComparison(
  guest: Guest,
  copy: GuestRef,
  isNewest: boolean,
  context: PlanContext<{ readonly ports?: readonly number[] }>,
): Promise<PortComparison> {
  const approved = context.previous?.intent.ports;
  if (!isNewest) return { ...NOT_COMPARED, why: 'it is not the newest backup' };
  let ports = approved;
  if (!ports) {
    if (guest.status !== 'running') return { ...NOT_COMPARED, why: 'the original does not run' };
    const answer = await attempt(() => context.nodes.ports(guest.node, guest.vmid));
    if ('failed' in answer) return { ...NOT_COMPARED, why: explainFailure(answer.failed) };
    ports = answer.value;
  }
  if (ports.length === 0) return NOT_COMPARED;
  const { node, vmid } = copy;
  const args = { vmid, wanted: [...ports] };
  const call = nodeCall({ cluster: context.reader.name, node }, 'ct.ports', args);
  const why = await whyNodeWouldRefuse(call, context);
  if (why !== undefined) return { ...NOT_COMPARED, why: explainFailure(why) };
  const step = nodeProgramStep(call, { name: 'ports', says: `Comparing the open ports of the copy ${vmid}` });
  return { ports, steps: [{ ...step, goesWith: 'restore' }] };
}

/** A node that does not allow the verb names it in its refusal. */
function explainFailure(failed: string): string {
  if (failed.includes('ct.ports')) return 'the node must list ct.ports in its verbs';
  return failed.replace(/\.$/, '');
}
