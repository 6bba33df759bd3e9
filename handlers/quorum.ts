import type { Card } from '../src/core/card.ts';
import type { Membership } from '../src/core/cluster.ts';
import { defineCommand, type ReadContext } from '../src/core/command.ts';
import type { Incident } from '../src/core/incident.ts';
import type { QuorumFacts } from '../src/core/nodes.ts';
import { count, timeOfDay } from '../src/core/text/format.ts';
import { type DownLink, linksAlerted, linksDown } from './parts/corosync-links.ts';
import { attempt } from './parts/guests.ts';
import { cluster, optional, yesNo } from './parts/options.ts';
import { linkCut, spareNodes } from './parts/quorum.ts';

export const quorum = defineCommand({
  name: 'quorum',
  summary: 'Whether the cluster has quorum, and how many more nodes it can lose',
  examples: ['quorum', 'quorum off', 'quorum details:yes'],
  options: { cluster, details: optional(yesNo('details', 'Also the votes of each node; default: no')) },
  positional: ['cluster'],
  action: 'quorum.show',
  aliases: ['votes', 'pvecm', 'pvecm status', 'corosync-quorumtool …'],
  risk: 'read',
  everyCluster: true,
  async answer({ details }, context) {
    const begun = beginEarly(context);
    const { reader, alerts } = context;
    const [membership, open] = await Promise.all([
      reader.membership(),
      attempt(() => alerts.list({ cluster: reader.name, states: ['open'] })),
    ]);
    const votes = await votesOf(membership, begun, context);
    const down = downLinks(membership, votes, 'value' in open ? open.value : []);
    return card({ membership, votes, down }, details ?? false, context);
  },
});

/** How much longer than the API a node may take, milliseconds. */
const NODE_LIMIT = 500;

/** What corosync itself counts, as one node reports it. */
type Votes =
  | { readonly node: string; readonly facts: QuorumFacts }
  | { readonly failed: string }
  | { readonly kind: 'no-access' };

interface Begun {
  readonly node: string;
  readonly answer: Promise<Votes>;
}

/** Never throws what a node says, since the API's answer counts without it. */
async function ask(node: string, { nodes }: ReadContext): Promise<Votes> {
  const facts = await attempt(() => nodes.quorumFacts(node));
  return 'failed' in facts ? { failed: `${node}: ${facts.failed}` } : { node, facts: facts.value };
}

/** While the API is asked, where the config names the nodes; nobody knows yet which are up. */
function beginEarly(context: ReadContext): Begun | undefined {
  const node = context.sites.flatMap(({ nodes }) => nodes).find((name) => context.nodes.has(name));
  return node === undefined ? undefined : { node, answer: ask(node, context) };
}

/** A node that hangs must not keep the API's answer back. */
async function votesOf({ members }: Membership, begun: Begun | undefined, context: ReadContext): Promise<Votes> {
  const able = members.filter(({ name, online }) => online && context.nodes.has(name)).map(({ name }) => name);
  const node = able.find((name) => name === begun?.node) ?? able[0];
  if (node === undefined) return { kind: 'no-access' };
  const answer = begun?.node === node ? begun.answer : ask(node, context);
  const late = context.clock.wait(NODE_LIMIT).then((): Votes => ({ failed: `${node} did not answer in time` }));
  return Promise.race([answer, late]);
}

function downLinks(membership: Membership, votes: Votes, open: readonly Incident[]): DownLink[] {
  if (!('facts' in votes) || !votes.facts.links) return linksAlerted(open, undefined);
  const seen = linksDown(votes.node, votes.facts, membership);
  return [...seen, ...linksAlerted(open, votes.node).filter(({ link }) => !seen.some((one) => one.link === link))];
}

/** A link that is down changes no vote, so without this line the card would seem to vouch for them. */
function linkLines({ membership, votes, down }: Found): string[] {
  if (down.length > 0) return down.map(({ says }) => says);
  if (membership.members.length <= 1 || !membership.quorate) return [];
  if ('kind' in votes) return ['Corosync links are not checked: that needs SSH access to a node.'];
  if ('failed' in votes || !votes.facts.links) return ['Corosync links are UNKNOWN: no node told them.'];
  return [];
}

interface Found {
  readonly membership: Membership;
  readonly votes: Votes;
  readonly down: readonly DownLink[];
}

function card(found: Found, details: boolean, { reader, sites, zone }: ReadContext): Card {
  const { membership, votes, down } = found;
  const cut = linkCut(membership, sites);
  // What corosync itself says decides, whatever the API believes.
  const blocked = 'facts' in votes && (votes.facts.blocked || !votes.facts.quorate) ? votes.node : undefined;
  const next = blocked ? NETWORK : (nextStep(membership) ?? repair(down));
  return {
    title: blocked ? `NO quorum on ${blocked}: cluster ${reader.name}` : titleOf(found, reader.name),
    tone: blocked ? 'bad' : toneOf(found),
    lines: [
      [votesText(membership), unreachable(membership), qdevice(membership, votes)]
        .filter((part) => part !== '')
        .join(' '),
      ...linkLines(found),
      ...trust(membership),
      ...decided(membership, votes),
      ...(cut ? [cut.says] : []),
      ...(next ? [`Next: ${next}`] : []),
    ],
    ...(details && 'facts' in votes ? { table: membersTable(votes.facts) } : {}),
    details: [
      `Asked ${membership.asked} at ${timeOfDay(membership.at, zone)}`,
      ...(cut ? [`Votes by site: ${cut.sides.map((side) => `${side.name} ${side.votes}`).join(', ')}`] : []),
      ...counted(votes),
      ...(details ? lacking(votes) : []),
    ],
  };
}

function titleOf({ membership, down }: Found, cluster: string): string {
  const { asked, members, quorate } = membership;
  if (!quorate)
    return members.filter(({ online }) => online).length <= 1 && members.length > 1
      ? `${asked} has NO quorum, no other node answers: cluster ${cluster}`
      : `NO quorum: cluster ${cluster}`;
  if (members.length <= 1) return `Quorum OK, this host is alone: cluster ${cluster}`;
  const spare = spareNodes(membership);
  const but = down.length > 0 ? `, but ${count(down.length, 'link')} DOWN` : '';
  return `Quorum OK${but}, can lose ${spare === 0 ? 'NO more nodes' : count(spare, 'more node')}: cluster ${cluster}`;
}

/** `3 of 4 votes, 3 needed.` */
function votesText({ expected, needed, members, present }: Membership): string {
  const heavy = members.filter(({ votes }) => votes > 1).map(({ name, votes }) => `${name} has ${votes}`);
  return `${present} of ${count(expected, 'vote')}, ${needed} needed${heavy.length > 0 ? ` (${heavy.join(', ')})` : ''}.`;
}

function unreachable({ members }: Membership): string {
  const down = members.filter(({ online }) => !online).map(({ name }) => name);
  return down.length > 0 ? `Unreachable: ${down.join(', ')}.` : '';
}

/** Where its service has stopped, a node does not know of the QDevice; corosync itself still does. */
function qdevice({ asked, members, qdevice, qdeviceUnconfirmed, qdeviceUnknown }: Membership, facts: Votes): string {
  if (qdevice) {
    const votes = count(qdevice.votes, 'vote');
    const stopped = qdevice.stoppedOn ? ` Its service has STOPPED on ${qdevice.stoppedOn}.` : '';
    return `${qdevice.connected ? `QDevice connected, ${votes}.` : `QDevice NOT connected: its ${votes} missing.`}${stopped}`;
  }
  if ('facts' in facts && facts.facts.members.some(({ nodeid }) => nodeid === 0))
    return `There is a QDevice, but its service has STOPPED on ${asked}.`;
  if (qdeviceUnknown) return 'Whether there is a QDevice is unknown.';
  if (members.length <= 1) return '';
  return qdeviceUnconfirmed && !('facts' in facts) ? `${asked} knows of no QDevice.` : 'No QDevice.';
}

const NETWORK = 'check the network between the nodes';

/** What to do about it; nothing where all is well. */
function nextStep({ cutOff, members, quorate }: Membership): string | undefined {
  if (!quorate) return NETWORK;
  if (cutOff.length > 0) return `check the network of ${cutOff.join(', ')}`;
  const down = members.filter(({ online }) => !online).map(({ name }) => name);
  return down.length > 0 ? `bring ${down.join(', ')} back` : undefined;
}

const repair = ([first]: readonly DownLink[]): string | undefined =>
  first && `repair link ${first.link} before another one fails too`;

/** Where corosync's own count says something else than the API, which puts it together from who is online, it decides. */
function decided({ expected, needed, present }: Membership, votes: Votes): readonly string[] {
  if (!('facts' in votes)) return [];
  const { facts, node } = votes;
  if (facts.blocked || !facts.quorate) return [`${node} BLOCKS everything that needs quorum.`];
  if (facts.total === present && facts.expected === expected && facts.needed === needed) return [];
  return [`Corosync on ${node} decides, and counts ${facts.total} of ${facts.expected} votes, ${facts.needed} needed.`];
}

/** Corosync's own count, for who compares it with `pvecm status`. */
function counted(votes: Votes): readonly string[] {
  if (!('facts' in votes)) return [];
  const { facts, node } = votes;
  const device = facts.members.find(({ nodeid }) => nodeid === 0);
  const standing = facts.members.find(({ local }) => local)?.qdevice;
  return [
    [
      `Corosync on ${node}: ${facts.total} of ${facts.expected} votes, ${facts.needed} needed`,
      ...(device ? [`QDevice ${device.votes}${standing ? ` (${standingText(standing)})` : ''}`] : []),
      `flags ${facts.flags.join(' ') || 'none'}`,
    ].join('; '),
  ];
}

/** `A,V,NMW` in words. */
function standingText(flags: string): string {
  const all = flags.split(',');
  return [all.includes('A') ? 'alive' : 'NOT ALIVE', all.includes('V') ? 'votes' : 'DOES NOT VOTE'].join(', ');
}

function lacking(votes: Votes): readonly string[] {
  if ('facts' in votes) return [];
  if ('failed' in votes) return [`Corosync's own count is missing: ${votes.failed}`];
  return ["With SSH access to a node, corosync's own count is shown here too"];
}

const membersTable = ({ members }: QuorumFacts): Card['table'] => ({
  columns: ['Node', 'Votes', 'QDevice'],
  rows: members.map(({ name, votes, qdevice, local }) => [
    local ? `${name} (asked)` : name,
    String(votes),
    qdevice ?? '-',
  ]),
});

function toneOf({ membership, down }: Found): Card['tone'] {
  if (!membership.quorate) return 'bad';
  const alone = membership.members.length <= 1;
  const weak = !alone && spareNodes(membership) === 0;
  const lost = membership.cutOff.length > 0 || membership.members.some((member) => !member.online);
  return weak || lost || down.length > 0 || membership.qdevice?.connected === false ? 'warning' : 'good';
}

/** Whether the answer can be believed, and what follows when there is no quorum: measured on Proxmox VE 9.1. */
function trust({ asked, cutOff, quorate, votesKnown }: Membership): readonly string[] {
  return [
    ...(quorate
      ? []
      : [
          'Nothing can be changed. Guests keep running, but nodes with active HA guests reset within 60 s.',
          `Only ${asked} says so: no node with quorum answered.`,
        ]),
    ...(cutOff.length > 0 ? [`Cut off: ${cutOff.join(', ')}. It answers without quorum, so its data is old.`] : []),
    ...(votesKnown ? [] : ['The list of votes cannot be read: one vote per node is assumed.']),
  ];
}
