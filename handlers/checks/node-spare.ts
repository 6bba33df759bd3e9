import { type CheckContext, defineCheck } from '../../src/core/changes/check.ts';
import { throwRefusal } from '../../src/core/failure.ts';
import type { PlanGuard } from '../../src/core/plans/plan.ts';
import { reasonsNodeIsNeeded, usesHa } from '../../src/core/pve/node-needed.ts';
import { cardText } from '../../src/core/text/card-text.ts';
import { readVotesAfterMoves } from '../cluster/quorum/read-votes.ts';
import { qdeviceRemedy } from '../cluster/quorum/votes.ts';
import { readEmptiedNodes } from '../node/drain/emptied-nodes.ts';

/** A drain is refused while another node is down or drained, or if Ceph or the quorum of HA needs this one. */
export const nodeSpareCheck = defineCheck({
  name: 'node-spare',
  kinds: ['node-emptied'],
  inspect: async (changes, context) => ({
    guards: await Promise.all(changes.map(({ node }) => assertNodeCanLeave(node, context))),
  }),
});

async function assertNodeCanLeave(node: string, context: CheckContext): Promise<PlanGuard> {
  const { everything } = context;
  const [nodes, membership, ceph, services, emptied] = await Promise.all([
    everything.nodes(),
    readVotesAfterMoves(node, context),
    everything.ceph(),
    everything.haServices(),
    readEmptiedNodes(context),
  ]);
  const [need] = reasonsNodeIsNeeded(node, { nodes, membership, ceph, mayLoseQuorum: !usesHa(services) });
  if (need) {
    const next = need.code === 'quorum' ? 'add a node or a QDevice first' : 'fix that first: one node at a time';
    throwRefusal('conflict', {
      why: need.why,
      next: need.next ?? next,
      nodes: 'any',
      ...(need.code === 'quorum' && qdeviceRemedy(membership)),
    });
  }
  const other = [...emptied.values()].find((candidate) => candidate.node !== node);
  if (other) throwRefusal('conflict', { why: other.why, next: cardText`one node at a time; ${other.next}` });
  return `spare:${node}`;
}
