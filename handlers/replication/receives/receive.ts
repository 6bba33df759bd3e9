import type { Card } from '../../../src/core/chat/card.ts';
import type { ClusterReader, Guest } from '../../../src/core/cluster/cluster.ts';
import type { PlanContext } from '../../../src/core/commands/command.ts';
import { unlessFailed } from '../../../src/core/failure.ts';
import { nodeProgramStep } from '../../../src/core/operations/node-verb.ts';
import { isNodeCall } from '../../../src/core/plans/effects.ts';
import type { Plan, PlannedStep } from '../../../src/core/plans/plan.ts';
import { guestLabel } from '../../../src/core/pve/guest-label.ts';
import { describeUncheckedReceive, endReceiveLine } from '../../../src/core/pve/unfinished-receive.ts';
import { nodeCall } from '../../../src/core/verbs/call.ts';
import { hasNothingToDo } from '../../operations/rehearse-on-node.ts';

/** The intent of `replication abort`. */
export type AbortIntent = { readonly node: string; readonly label: string };

export function endReceiveStep(guest: Guest, node: string, { reader }: PlanContext): PlannedStep {
  return nodeProgramStep(nodeCall({ cluster: reader.name, node }, 'receive.end', { vmid: guest.vmid }), {
    name: 'end-receive',
    says: `Ending any unfinished replication of ${guestLabel(guest)} on ${node}`,
  });
}

/**
 * The node looks when the step runs, so no approval depends on whether a receive waits. A node that cannot do this
 * gets no step: the guest is down, and the cards give the line.
 */
export async function planReceiveEnd(guest: Guest, node: string, context: PlanContext): Promise<PlannedStep[]> {
  return (await unlessFailed(() => context.nodes.endsReceives(node))) ? [endReceiveStep(guest, node, context)] : [];
}

/** Returns the nodes that are up, and that a guest replicates to. A job may have been disabled during its run. */
export async function readLiveTargets(vmid: number, reader: Pick<ClusterReader, 'nodes' | 'replicationJobs'>) {
  const [nodes, jobs] = await Promise.all([reader.nodes(), reader.replicationJobs()]);
  const isTarget = (name: string) => jobs.some(({ guest, target }) => guest === vmid && target === name);
  return nodes.flatMap(({ name, online }) => (online && isTarget(name) ? name : []));
}

/**
 * Whether a receive waits on a node that does not have the guest yet. Only a rehearsal shows that, and the node refuses
 * it unless it has quorum and the guest's node is no member.
 */
export async function hasReceiveToEnd(vmid: number, node: string, { nodes }: Pick<PlanContext, 'nodes'>) {
  if (!nodes.has(node) || !(await nodes.endsReceives(node))) return false;
  return !hasNothingToDo(await nodes.dryRun({ node, verb: 'receive.end', args: { vmid } }));
}

type Recovery = Plan<{ readonly to: string; readonly copy: number | null }>;

/** Returns the guest if it starts from a replica without that step. */
export function uncheckedMoves({ intent: { to, copy }, target, steps }: Recovery) {
  const isEnded = steps.some(({ call }) => isNodeCall(call) && call.verb === 'receive.end');
  return copy === null || isEnded ? [] : [{ vmid: Number(target.id), to }];
}

/** The bot has no way of its own, so root's line stays on the card. */
export function describeUncheckedMoves(moves: readonly { readonly vmid: number; readonly to: string }[]) {
  const byNode = [...Map.groupBy(moves, ({ to }) => to)];
  const nodes = byNode.map(([node]) => node).join(' or ');
  if (byNode.length === 0) return { lines: [], code: [] };
  const ends = byNode.map(
    ([node, guests]) => `# As root on ${node}:\n${endReceiveLine(guests.map(({ vmid }) => vmid))}`,
  );
  return {
    lines: [`${describeUncheckedReceive(nodes)} First end any, as root there, with the line below.`],
    code: [ends.join('\n')],
  };
}

export function withReceiveWarning(result: Card, plan: Recovery): Card {
  const { lines, code } = describeUncheckedMoves(uncheckedMoves(plan));
  if (lines.length === 0) return result;
  return {
    ...result,
    tone: 'warning',
    lines: [...lines, ...(result.lines ?? [])],
    code: [...code, ...(result.code ?? [])],
  };
}
