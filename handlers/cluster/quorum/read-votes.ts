import type { Incident } from '../../../src/core/alerts/incident.ts';
import type { CheckContext } from '../../../src/core/changes/check.ts';
import type { Fact } from '../../../src/core/chat/card.ts';
import type { ClusterReader } from '../../../src/core/cluster/cluster.ts';
import {
  describeNodesNotAsked,
  type Membership,
  type MembershipDepth,
  nodesNotAsked,
  withQdevice,
} from '../../../src/core/cluster/membership.ts';
import { configuredQdeviceVotes, connectionInFlags, usualQdeviceVotes } from '../../../src/core/cluster/qdevice.ts';
import type { NodeReader, QuorumFacts } from '../../../src/core/node-program/nodes.ts';
import { askOnce } from '../../../src/core/waiting/bystanders.ts';
import { answerOf, attempt } from '../reading/attempt.ts';
import { afterMoves } from './votes.ts';

interface VoteSources {
  readonly reader: Pick<ClusterReader, 'membership' | 'name'>;
  readonly nodes?: Pick<NodeReader, 'has' | 'quorumFacts'> | undefined;
}

/** Reads all that decides whether quorum outlasts a node. SSH fills in for nodes whose API the bot cannot ask. */
export async function readVotes(
  { reader, nodes }: VoteSources,
  depth: MembershipDepth = 'qdevice-host',
): Promise<Membership> {
  const membership = await reader.membership(depth);
  const { asked, members, qdeviceUnconfirmed, qdeviceUnknown } = membership;
  if (!nodes || !(qdeviceUnconfirmed || qdeviceUnknown || nodesNotAsked(membership).length > 0)) return membership;
  const node = [asked, ...members.flatMap(({ name, online }) => (online ? name : []))].find((name) => nodes.has(name));
  const facts =
    node && answerOf(await attempt(() => askOnce(`votes of ${reader.name}`, () => nodes.quorumFacts(node))));
  return facts ? withCorosyncFlags(membership, facts) : membership;
}

/** The votes once the plan has moved its guests off this node. */
export async function readVotesAfterMoves(node: string, context: CheckContext): Promise<Membership> {
  const moves = context.changes.filter((change) => change.kind === 'move').filter(({ target }) => target !== node);
  return afterMoves(await readVotes(context), moves);
}

/** A plan says where the QDevice's vote could not be checked, and is not refused for that. */
export const uncheckedVoteFacts = async (sources: VoteSources): Promise<Fact[]> =>
  describeNodesNotAsked(await readVotes(sources)).map((value) => ({ label: 'Quorum', value, stands: 'among-dangers' }));

/** Corosync on any node shows which members have the QDevice's vote. */
export function withCorosyncFlags(membership: Membership, facts: QuorumFacts): Membership {
  const { members, qdevice } = membership;
  const votes = configuredQdeviceVotes(facts, members.length);
  // Without quorum the vote may have gone to the other side, although the connection works.
  if (!votes || !facts.quorate) return membership;
  const flagged = members.flatMap(({ id, name }) =>
    facts.members.filter(({ nodeid }) => nodeid === id).map((row) => [name, connectionInFlags(row.qdevice)] as const),
  );
  const connections = { ...Object.fromEntries(flagged), ...qdevice?.connections };
  return withQdevice(membership, { ...qdevice, votes, connections });
}

/** If its service has stopped on every node that was asked, the API shows no QDevice. Its alert still does. */
export function withStoppedQdevice(membership: Membership, open: readonly Incident[]): Membership {
  const lacking = open.find(({ kind }) => kind === 'qdevice-lost')?.news.at(-1)?.parts;
  if (!lacking || membership.qdevice || membership.qdeviceUnknown) return membership;
  const connections = Object.fromEntries(lacking.map((node) => [node, 'stopped'] as const));
  return withQdevice(membership, { votes: usualQdeviceVotes(membership.members.length), connections });
}
