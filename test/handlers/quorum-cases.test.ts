import { expect, test } from 'vitest';
import { forecastLinkCut, nodesThatMayFail } from '../../handlers/cluster/quorum/votes.ts';
import { quorum } from '../../handlers/quorum.ts';
import { adviceOf } from '../../src/core/alerts/advice.ts';
import type { AlertReader, Incident } from '../../src/core/alerts/incident.ts';
import { describeVoteCount, isSingleNode, type Membership } from '../../src/core/cluster/membership.ts';
import type { ReadCommand, ReadContext } from '../../src/core/commands/command.ts';
import type { QuorumFacts } from '../../src/core/node-program/nodes.ts';
import { cardTextAsString } from '../../src/core/text/card-text.ts';
import { noAlerts, parse } from '../support/commands/call-command.ts';
import { type CommandScenario, contextOf, expectOutcome, type Row, typed } from '../support/commands/command-cases.ts';
import { fakeNodes, quorumFacts } from '../support/commands/fake-nodes.ts';
import { all, around, failure, type Given, ssh, world } from '../support/commands/scenario.ts';

/** Each number is the votes of one node, from ovh1 on. A node that is down has a minus. */
function membershipOf(votes: readonly number[], more: Partial<Membership> = {}): Membership {
  const members = votes.map((own, index) => ({
    name: `ovh${index + 1}`,
    address: `10.0.0.${index + 1}`,
    online: own >= 0,
    votes: Math.abs(own),
  }));
  const expected = votes.reduce((sum, own) => sum + Math.abs(own), more.qdevice?.votes ?? 0);
  const present = votes.reduce((sum, own) => sum + Math.max(0, own), more.qdevice?.connected ? more.qdevice.votes : 0);
  const needed = Math.floor(expected / 2) + 1;
  return {
    asked: 'ovh1',
    at: 0,
    members,
    expected,
    present,
    needed,
    quorate: present >= needed,
    votesKnown: true,
    cutOff: [],
    ...more,
  };
}
const device = (connected: boolean, votes = 1, stoppedOn?: string) => ({
  qdevice: { state: '', connected, votes, stoppedOn },
});
/** The sites are called A, B and C, and each digit is one of their nodes. */
const sitesOf = (layout: string) =>
  layout
    .split(' ')
    .map((digits, index) => ({ name: 'ABC'.charAt(index), nodes: [...digits].map((digit) => `ovh${digit}`) }));
const FOUR = [1, 1, 1, 1];

test.for<[string, number, number[], Partial<Membership>?]>([
  ['five equal nodes', 2, [1, 1, 1, 1, 1]],
  ['a heavy node, which may fail first,', 1, [1, 1, 3, 1, 1]],
  ['a heavy node that is down already', 1, [1, 1, -2, 1, 1, 1]],
  ['a QDevice that has the majority by itself', 1, [1, 1], device(true, 3)],
  ['no node up', 0, [-1, -1]],
])('a cluster with %s can lose %i', ([, spare, votes, more]) => {
  expect(nodesThatMayFail(membershipOf(votes, more))).toBe(spare);
});

test.for<[name: string, fatal: boolean, says: RegExp, layout: string, votes: number[], more?: Partial<Membership>]>([
  ['equal halves', true, /link A–B fails, both sides lose/, '12 34', FOUR],
  ['equal thirds', true, /A, B, C fail, all sides lose/, '1 2 3', [1, 1, 1]],
  ['a bare majority and the rest', false, /B keeps quorum. A loses it/, '1 234', FOUR],
  ['a majority and two others', false, /A keeps quorum. B and C lose it/, '1 2 3', [3, 1, 1]],
  ['a site and one that is down', false, /only B is up/, '1 23', [-1, 1, 1]],
  ['sites without votes', false, /no site/, '1 2', [0, 0], device(true)],
  ['two nodes that each need one vote', true, /run twice/, '1 2', [1, 1], { needed: 1 }],
  ['halves with a QDevice', true, /QDevice .*: A or B\./, '12 34', FOUR, device(true)],
  ['sides of which the QDevice can save one', true, /QDevice .*: A\./, '12 34', [1, 1, 1, -1], device(true)],
  ['halves whose QDevice is away', true, /both sides lose/, '12 34', FOUR, device(false)],
  ['a site and the other nodes', false, /without a site keeps/, '1 9', FOUR],
])('a cut between %s is fatal: %s', ([, fatal, says, layout, votes, more]) => {
  expect(forecastLinkCut(membershipOf(votes, more), sitesOf(layout))).toMatchObject({
    fatal,
    says: expect.stringMatching(says),
  });
});

test.for<[string, RegExp, number[], Partial<Membership>]>([
  ['a bare majority', /^2 of 3 votes, 2 needed/, [1, 1, -1], {}],
  ['no quorum', /2 needed/, [1, -1], {}],
  ['quorum with one of two', /two_node/, [1, -1], { quorate: true }],
  ['quorum with two of four', /tie breaker/, [1, 1, -1, -1], { quorate: true }],
  ['unknown votes', /known/, [1, -1], { quorate: true, votesKnown: false }],
  ['an unknown QDevice', /known/, [1, -1], { quorate: true, qdeviceUnknown: true }],
])('the count of votes explains %s', ([, says, votes, more]) => {
  expect(describeVoteCount(membershipOf(votes, more))).toMatch(says);
});

test('only a node that is alone and has quorum is a single node', () => {
  const clusters = [membershipOf([1]), membershipOf([1], { quorate: false }), membershipOf([1, 1])];
  expect(clusters.map(isSingleNode)).toEqual([true, false, false]);
});

async function ask(scenario: CommandScenario) {
  const { sites = [], alerts = noAlerts } = scenario.around;
  const { reader, nodes, zone } = contextOf(scenario);
  const asked: string[] = [];
  const askNode = (node: string) => {
    asked.push(node);
    return nodes.quorumFacts(node);
  };
  const context = { reader, zone, sites, alerts, nodes: { ...nodes, quorumFacts: askNode } } as ReadContext;
  const card = await (quorum as ReadCommand).answer(parse(quorum, scenario.options), context);
  const [summary, ...lines] = card.lines?.map(cardTextAsString) ?? [];
  return { ...card, summary, lines, asked, advice: card.lines?.map(adviceOf).at(-1) };
}

const votes = (each: number[], more?: Partial<Membership>) => world({ membership: membershipOf(each, more) });
const members = [1, 2, 3, 4].map((nodeid) => ({ nodeid, name: `10.0.0.${nodeid}`, votes: 1, local: nodeid === 2 }));
/** Corosync agrees with the API, apart from these facts. */
const corosync =
  (more: Partial<QuorumFacts> = {}): Given =>
  (scenario) => {
    const read = async () => {
      const { expected, present, needed } = await contextOf(scenario).reader.membership();
      return quorumFacts({ expected, total: present, needed, members, flags: [], links: [], ...more });
    };
    ssh({ quorumFacts: read })(scenario);
  };
const withDeviceFlags = (qdevice?: string) =>
  corosync({
    members: [
      ...members.map((one) => (one.local ? { ...one, qdevice } : one)),
      { nodeid: 0, name: 'Qdevice', votes: 3, local: false },
    ],
  });
const noSsh = around({ nodes: fakeNodes([]) });
const silent = ssh({ quorumFacts: async () => failure() });
const sites = (layout: string) => around({ sites: sitesOf(layout) });
const details = typed({ details: 'yes' });
const usual = all(votes(FOUR), corosync());
const [ASKED, NEXT, UNCHECKED] = [/^Asked ovh1/, /^Next/, /links are not checked/];

// biome-ignore format: this is a table
test.each<Row>([
  ['names heavy nodes', { summary: /\(ovh2 has 2\)/ }, votes([1, 2, 1, 1])],
  ['has nothing to add for a host alone', { tone: 'good', title: /alone/, summary: /needed\.$/, lines: [] }, votes([1]), noSsh],
  ['warns of a node that is down, even with one to spare', { tone: 'warning', summary: /Unreachable: ovh5\./, advice: { id: 'start-node', needs: ['ovh5'] } }, votes([1, 1, 1, 1, -1])],
  ['warns of a node that is cut off', { tone: 'warning', lines: [/Cut off: ovh4/, NEXT], advice: { id: 'check-network', needs: ['ovh4'] } }, votes(FOUR, { cutOff: ['ovh4'] })],
  ['says when votes are assumed', { lines: [/assumed/] }, votes(FOUR, { votesKnown: false })],
  ['speaks only for a node that is isolated', { title: /^ovh1 has NO/ }, votes([1, -1]), noSsh],
  ['does not call a host alone isolated', { title: /^NO quorum:/ }, votes([1], { quorate: false }), noSsh],
  ['is lost if corosync blocks', { tone: 'bad', lines: [/blocks/, NEXT] }, corosync({ blocked: true })],
  ['is lost if corosync says so', { tone: 'bad', lines: [/blocks/, NEXT] }, corosync({ quorate: false })],
  ['says if corosync counts other votes', { lines: [/counts 3 of 4/] }, corosync({ total: 3 })],
  ['says if corosync expects other votes', { lines: [/counts 4 of 5/] }, corosync({ expected: 5 })],
  ['says if corosync needs other votes', { lines: [/decides.* 2 needed/] }, corosync({ needed: 2 })],
  ['lets one of two fail under two_node', { title: /lose 1 more/, lines: [] }, votes([1, 1]), corosync({ flags: ['2Node'], needed: 1 })],
  ['needs both without it', { tone: 'good', title: /needs both nodes/, lines: [] }, votes([1, 1])],
  ['mentions two_node without SSH', { title: /needs both nodes/, lines: [UNCHECKED, /two_node/] }, votes([1, 1]), noSsh],
  ['is unsure of it if the node fails', { title: /may need both/ }, votes([1, 1]), silent],
  ['rules it out with three nodes', { lines: [UNCHECKED] }, votes([1, 1, 0]), noSsh],
  ['rules it out with a QDevice', { lines: [UNCHECKED] }, votes([1, 1], device(false)), noSsh],
  ['need not guess it once a node is down', { lines: [UNCHECKED, /A reboot undoes/, NEXT] }, votes([1, -1], { quorate: true }), noSsh],
  ['counts a connected QDevice', { tone: 'good', summary: /connected, 1 vote\.$/ }, votes(FOUR, device(true))],
  ['warns of one that is not connected', { tone: 'warning', summary: /not connected/ }, votes(FOUR, device(false))],
  ['says where its service has stopped', { summary: /stopped on ovh2/ }, votes(FOUR, device(true, 1, 'ovh2'))],
  ['finds one that only corosync knows', { summary: /stopped on ovh1/, details: [ASKED, /QDevice 3; /] }, withDeviceFlags()],
  ['explains the flags of a voting one', { details: [ASKED, /3 \(alive, votes\)/] }, withDeviceFlags('A,V,NMW')],
  ['explains the flags of a dead one', { details: [ASKED, /not alive, does not vote/] }, withDeviceFlags('NA,NV,NMW')],
  ['does not deny one that is unknown', { summary: /unknown/ }, votes(FOUR, { qdeviceUnknown: true })],
  ['does not deny one on the word of one node', { summary: /knows of no/ }, votes(FOUR, { qdeviceUnconfirmed: true }), noSsh],
  ['denies one on the word of corosync', { summary: /No QDevice/ }, votes(FOUR, { qdeviceUnconfirmed: true })],
  ['says on request that SSH would show more', { details: [ASKED, /SSH/] }, details, noSsh],
  ['says on request why the node failed', { details: [ASKED, /ovh1: timeout/] }, details, silent],
  ['otherwise says only that the links are unknown', { title: /lose 1 more/, lines: [/links is unknown/], details: [ASKED] }, silent],
  ['asks the first node of the config, and only once', { asked: ['ovh3'], lines: [/link A–B/], details: [ASKED, /A 2, B 2$/, /on ovh3/] }, sites('34 12')],
  ['skips a node of the config without SSH', { asked: ['ovh2'], lines: [] }, sites('92134')],
  ['asks another if that one is down', { asked: ['ovh1', 'ovh2'], details: [ASKED, /on ovh2/] }, sites('1234'), votes([-1, 1, 1, 1])],
  ['asks one node without sites', { asked: ['ovh1'] }],
])('quorum %s', (_name, expected, ...given) => expectOutcome(ask, expected, usual, ...given));

test('quorum is brief when all is well', () =>
  expectOutcome(
    ask,
    {
      title: /^Quorum OK, can lose 1/,
      tone: 'good',
      nodes: 'any',
      summary: '4 of 4 votes, 3 needed. No QDevice.',
      lines: [],
      details: [ASKED, /3 needed; flags none$/],
      table: undefined,
    },
    usual,
  ));

test('quorum is lost with half of the votes', () =>
  expectOutcome(
    ask,
    {
      tone: 'bad',
      title: /^NO quorum:/,
      lines: [/Nothing can be changed/, /Only ovh1/, NEXT],
      advice: { id: 'check-network', needs: [] },
    },
    usual,
    votes([1, 1, -1, -1]),
    noSsh,
    sites('12 34'),
  ));

test('quorum lists the votes on request', () =>
  expectOutcome(
    ask,
    {
      details: [ASKED, /^Corosync/],
      table: { columns: ['Node', 'Votes', 'QDevice'], rows: [['10.0.0.2 (asked)', '1', '-']] },
    },
    usual,
    details,
    corosync({ members: members.slice(1, 2) }),
  ));

/** Each list has the peers that one link does not reach. */
const links = (cuts: number[][], peers = [2, 3, 4], more: Partial<QuorumFacts> = {}) =>
  corosync({
    links: cuts.map((cut, link) => ({
      link,
      peers: peers.map((nodeid) => ({ nodeid, connected: !cut.includes(nodeid) })),
    })),
    ...more,
  });
const down = (link: number, ...between: string[]) => ({
  kind: 'link-down',
  incident: `link/${link}`,
  phase: 'opens',
  title: `Link ${link}`,
  facts: { link, between },
});
function alerted(...news: object[]): Given {
  const list: AlertReader['list'] = async (filter) => {
    expect(filter).toEqual({ cluster: 'off', states: ['open'] });
    return [{ news } as unknown as Incident];
  };
  return around({ alerts: { ...noAlerts, list } });
}
const LAST_SEEN = /Link 1, as last seen/;

// biome-ignore format: this is a table
test.each<Row>([
  ['names two of three peers', { lines: [/and ovh2, ovh3\./, NEXT] }, links([[], [2, 3]])],
  ['names the only peer', { lines: [/and ovh2\./, NEXT] }, links([[], [2]], [2])],
  ['sums up all peers that are reached otherwise', { lines: [/every other node/, NEXT] }, links([[4], [2, 3, 4]])],
  ['numbers a peer without a name', { lines: [/and node 9\./, NEXT] }, links([[], [9]], [9])],
  ['keeps the name of a peer that the API lacks', { lines: [/and 10.0.0.4\./, NEXT] }, links([[], [4]]), votes([1, 1, 1])],
  ['does not vouch for links that an old program leaves out', { lines: [/unknown/] }, corosync({ links: undefined })],
  ['then believes an alert about that node', { lines: [LAST_SEEN, /repair link 1/] }, corosync({ links: undefined }), alerted(down(1, 'ovh1–ovh2'))],
  ['otherwise believes the node', { lines: [] }, alerted(down(1, 'ovh1–ovh2', 'ovh3–ovh4'))],
  ['believes an alert that names no nodes', { lines: [LAST_SEEN, NEXT] }, alerted({ ...down(1), facts: undefined })],
  ['counts a link once', { title: /1 link DOWN/ }, links([[], [2]]), alerted(down(1, 'ovh3–ovh4'))],
  ['adds another link from an alert', { title: /2 links DOWN/ }, links([[2], []]), alerted(down(1, 'ovh3–ovh4'))],
  ['forgets a link that is up again', { lines: [] }, alerted(down(1), { ...down(1), kind: 'link-up', phase: 'ends' })],
  ['ignores other alerts', { lines: [] }, alerted({ ...down(1), kind: 'node-down' })],
  ['answers if the alerts cannot be read', { title: /^Quorum OK/ }, around({ alerts: { ...noAlerts, list: async () => failure() } })],
])('quorum %s', (_name, expected, ...given) => expectOutcome(ask, expected, usual, ...given));

test('quorum names the peer of a link by its address', () =>
  expectOutcome(
    ask,
    {
      tone: 'warning',
      title: /1 link DOWN/,
      lines: [/link 1 .* and ovh3\./, /repair link 1/],
      advice: { id: 'repair-link', needs: [] },
    },
    usual,
    links([[], [3]]),
  ));
