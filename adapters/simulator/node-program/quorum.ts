import { nodesVisibleFrom } from '../cluster/quorum.ts';
import type { World } from '../cluster/world.ts';
import type { ProgramCall } from './call.ts';

/** Lists which peers each of the two corosync links reaches, as corosync-cfgtool -s does. */
function corosyncLinks(world: World, node: string) {
  const side = nodesVisibleFrom(world.nodes.values(), node);
  const others = [...world.nodes.values()].filter(({ name }) => name !== node);
  const isPluggedIn = (name: string, link: number) => !world.cutLinks.has(`${name}/${link}`);
  return [0, 1].map((link) => ({
    link,
    peers: others.map((other) => ({
      nodeid: other.nodeid,
      connected: side.includes(other) && isPluggedIn(node, link) && isPluggedIn(other.name, link),
    })),
  }));
}

/** quorum.facts answers as corosync-quorumtool -siH would on this node. Node id 0 is the QDevice. */
function quorumFacts(_args: object, { program }: ProgramCall) {
  const { world, node } = program;
  const { expected, present, needed } = world.votes(node);
  const quorate = world.quorate(node);
  const flags: string[] = [];
  if (world.hasTwoNodeRule) flags.push('2Node');
  if (quorate) flags.push('Quorate');
  if (world.qdeviceConnection(node) !== 'stopped') flags.push('Qdevice');
  return {
    quorate,
    expected,
    total: present,
    needed,
    blocked: !quorate,
    flags,
    members: quorumMembers(world, node),
    links: corosyncLinks(world, node),
  };
}

function quorumMembers(world: World, node: string) {
  const side = nodesVisibleFrom(world.nodes.values(), node);
  const nodeVotes = side.reduce((total, member) => total + member.votes, 0);
  const hasVote = (name: string) => world.votes(name).present > nodeVotes;
  const isListed = side.some(({ name }) => world.qdeviceConnection(name) !== 'stopped');
  const flagsOf = (name: string) =>
    world.qdeviceConnection(name) === 'stopped' ? 'NR' : `A,${hasVote(name) ? 'V' : 'NV'},NMW`;
  const nodes = side.map((member) => ({
    nodeid: member.nodeid,
    votes: member.votes,
    qdevice: isListed ? flagsOf(member.name) : null,
    name: member.ip,
    local: member.name === node,
    votesWhenUp: null,
  }));
  if (!isListed) return nodes;
  const votes = world.qdevice?.votes ?? 1;
  const count = hasVote(node) ? { votes, votesWhenUp: null } : { votes: 0, votesWhenUp: votes };
  return [...nodes, { nodeid: 0, qdevice: null, name: 'Qdevice', local: false, ...count }];
}

export const quorumVerbs = { 'quorum.facts': { run: quorumFacts } };
