import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { quorum } from '../../handlers/quorum.ts';
import { adviceOf } from '../../src/core/alerts/advice.ts';
import type { AlertReader, Incident } from '../../src/core/alerts/incident.ts';
import type { Card } from '../../src/core/chat/card.ts';
import { describeVoteCount, isSingleNode, type Membership } from '../../src/core/cluster/membership.ts';
import type { ClusterSite, ReadCommand, ReadContext } from '../../src/core/commands/command.ts';
import { fail } from '../../src/core/failure.ts';
import type { QuorumFacts } from '../../src/core/node-program/nodes.ts';
import { cardTextAsString } from '../../src/core/text/card-text.ts';
import { answerOf, noAlerts, parse } from '../support/commands/call-command.ts';
import { type CommandScenario, contextOf, expectOutcome, type Row, typed } from '../support/commands/command-cases.ts';
import { type FakeWorld, fourNodes, withNodesOff } from '../support/commands/fake-cluster-reader.ts';
import { fakeNodes, quorumFacts } from '../support/commands/fake-nodes.ts';
import { all, around, failure, type Given, ssh, world } from '../support/commands/scenario.ts';
import { device, FOUR, membershipOf, sitesOf, standbyAlerts } from './cluster/quorum/memberships.ts';

const sites: readonly ClusterSite[] = [
  { name: 'Roubaix', nodes: ['ovh1', 'ovh2'] },
  { name: 'Strasbourg', nodes: ['ovh3', 'ovh4'] },
];

const text = (card: Card) => [card.title, ...(card.lines ?? [])].join('\n');

describe('quorum', () => {
  const ask = async (world: FakeWorld, places: readonly ClusterSite[] = []) =>
    answerOf('quorum', {}, world, { sites: places });

  test('says whether the cluster can lose another node, and what happens if the link between its sites fails', async () => {
    const card = await ask(withNodesOff(fourNodes(), 'ovh2'), sites);
    expect(card).toEqual({
      nodes: 'any',
      title: 'Quorum OK, can lose NO more nodes: cluster off',
      tone: 'warning',
      lines: [
        '3 of 4 votes, 3 needed. Offline or cut off: ovh2. No QDevice.',
        'Corosync links are not checked: that needs the node account.',
        'If the link Roubaix–Strasbourg fails, both sides lose quorum, and nodes with active HA guests reset within 60 s.',
        'Next: bring ovh2 back',
      ],
      details: ['Asked ovh1 at 14:02:11', 'Votes by site: Roubaix 1, Strasbourg 2'],
    });
  });

  test('needs a single look at the cluster', async () => {
    const world = fourNodes();
    await ask(world, sites);
    expect(world.asked).toEqual(['membership']);
  });

  test("without quorum it says that the answer is one node's own view", async () => {
    const card = await ask(withNodesOff(fourNodes(), 'ovh3', 'ovh4'), sites);
    expect(card.tone).toBe('bad');
    expect(card.title).toBe('NO quorum: cluster off');
    expect(card.lines).toEqual([
      '2 of 4 votes, 3 needed. Offline or cut off: ovh3, ovh4. No QDevice.',
      'Nothing can be changed. No guest can start, even after a boot. Any that still run stay up, but nodes with active HA guests reset within 60 s.',
      'Only ovh1 says so: no node with quorum answered.',
      'Next: check the network between the nodes',
    ]);
    expect((await ask(withNodesOff(fourNodes(), 'ovh2', 'ovh3', 'ovh4'))).title).toBe(
      'ovh1 has NO quorum, no other node answers: cluster off',
    );
  });

  describe('with access to a node', () => {
    const onNodes = (facts: () => Promise<QuorumFacts>, given: Record<string, string> = {}) =>
      answerOf('quorum', given, fourNodes(), { nodes: fakeNodes(['ovh2'], { quorumFacts: facts }) });

    test("corosync's own count is told, with the QDevice's vote and the flags", async () => {
      const card = await onNodes(async () => quorumFacts());
      expect(text(card)).toContain('Corosync on ovh2 decides, and counts 5 of 5 votes, 3 needed.');
      expect(card.details).toContain(
        'Corosync on ovh2: 5 of 5 votes, 3 needed; QDevice 1 (alive, votes); flags Quorate Qdevice',
      );
      expect(card.table).toBeUndefined();
      const more = await onNodes(async () => quorumFacts(), { details: 'yes' });
      expect(more.table?.rows).toContainEqual(['ovh1 (asked)', '1', 'A,V,NMW']);
      expect(more.table?.rows).toContainEqual(['Qdevice', '1', '-']);
    });

    test('a node that fails or hangs takes nothing from the answer, and is named only in details', async () => {
      const failing = async () => fail('unavailable', { what: 'nothing', why: 'its helper is missing', next: 'look' });
      const title = 'Quorum OK, can lose 1 more node: cluster off';
      expect(text(await onNodes(failing))).not.toContain('helper');
      const told = await onNodes(failing, { details: 'yes' });
      expect(told.title).toBe(title);
      expect(told.details).toContain("Corosync's own count is missing: ovh2: its helper is missing");
      vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
      onTestFinished(() => void vi.useRealTimers());
      const asked = onNodes(() => new Promise(() => {}), { details: 'yes' });
      await vi.runAllTimersAsync();
      const hanging = await asked;
      expect(hanging.title).toBe(title);
      expect(hanging.details?.join()).toContain('did not answer in time');
    });
  });
});

describe('two nodes with two_node', () => {
  const pair = () => ({ ...fourNodes(), nodes: fourNodes().nodes.slice(1, 3), membership: { quorate: true } });

  test('with one of them off, the card does not ask for more votes than give quorum', async () => {
    const card = text(await answerOf('quorum', {}, withNodesOff(pair(), 'ovh3')));
    expect(card).toMatch(/^Quorum OK.*\n1 of 2 votes: no majority.*two_node/);
    expect(card).not.toContain('needed');
  });

  test('where corosync shows the rule, one may fail, and a cut link leaves both with quorum', async () => {
    const facts = quorumFacts({ flags: ['2Node', 'Quorate'], expected: 2, total: 2, needed: 1 });
    const nodes = fakeNodes(['ovh2'], { quorumFacts: async () => facts });
    expect(text(await answerOf('quorum', {}, pair(), { nodes, sites }))).toMatch(
      /can lose 1 more node.*both sides keep/s,
    );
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
const inSites = (layout: string) => around({ sites: sitesOf(layout) });
const details = typed({ details: 'yes' });
const usual = all(votes(FOUR), corosync());
const [ASKED, NEXT, UNCHECKED] = [/^Asked ovh1/, /^Next/, /links are not checked/];

// biome-ignore format: this is a table
test.each<Row>([
  ['is brief when all is well', { title: /^Quorum OK, can lose 1/, tone: 'good', nodes: 'any', summary: '4 of 4 votes, 3 needed. No QDevice.', lines: [], details: [ASKED, /3 needed; flags none$/], table: undefined }],
  ['can lose two of five nodes', { tone: 'good', title: /can lose 2 more nodes/ }, votes([...FOUR, 1]), noSsh],
  ['is lost with half of the votes', { tone: 'bad', title: /^NO quorum:/, lines: [/Nothing can be changed/, /Only ovh1/, NEXT], advice: { id: 'check-network', needs: [] } }, votes([1, 1, -1, -1]), noSsh, inSites('12 34')],
  ['lists the votes of each node with details:yes', { details: [ASKED, /^Corosync/], table: { columns: ['Node', 'Votes', 'QDevice'], rows: [['10.0.0.2 (asked)', '1', '-']] } }, details, corosync({ members: members.slice(1, 2) })],
  ['reckons with the loss of the heaviest node', { title: /can lose NO more nodes/, summary: /^6 of 6 votes, 4 needed \(ovh1 has 3\)\./ }, votes([3, 1, 1, 1])],
  ['names heavy nodes', { summary: /\(ovh2 has 2\)/ }, votes([1, 2, 1, 1])],
  ['is OK on a single host', { tone: 'good', title: /Quorum OK, this host is alone/, summary: /needed\.$/, lines: [] }, votes([1]), noSsh, inSites('12 34')],
  ['warns of a node that is down, even with one to spare', { tone: 'warning', summary: /Offline or cut off: ovh5\./, advice: { id: 'start-node', needs: ['ovh5'] } }, votes([1, 1, 1, 1, -1])],
  ['warns of a node that is cut off', { tone: 'warning', lines: ['Cut off: ovh4. A node without quorum still answers, but with outdated data.', NEXT], advice: { id: 'check-network', needs: ['ovh4'] } }, votes(FOUR, { cutOff: ['ovh4'] })],
  ['says when votes are assumed', { lines: ['The list of votes cannot be read: one vote per node is assumed.'] }, votes(FOUR, { votesKnown: false })],
  ['speaks only for a node that is isolated', { title: /^ovh1 has NO/ }, votes([1, -1]), noSsh],
  ['is neither a problem nor green while a standby is off', { title: /^No quorum, as expected/, tone: 'plain' }, votes([1, -1]), noSsh, around({ alerts: standbyAlerts })],
  ['does not call a host alone isolated', { title: /^NO quorum:/ }, votes([1], { quorate: false }), noSsh],
  ['is lost if corosync blocks', { tone: 'bad', title: 'NO quorum on ovh1: cluster off', lines: [/ovh1 blocks everything that needs quorum/, NEXT] }, corosync({ blocked: true })],
  ['is lost if corosync says so', { tone: 'bad', lines: [/blocks/, NEXT] }, corosync({ quorate: false })],
  ['says if corosync counts other votes', { lines: [/counts 3 of 4/] }, corosync({ total: 3 })],
  ['says if corosync expects other votes', { lines: [/counts 4 of 6/] }, corosync({ expected: 6 })],
  ['says if corosync needs other votes', { lines: [/decides.* 2 needed/] }, corosync({ needed: 2 })],
  ['lets one of two fail under two_node', { title: /lose 1 more/, lines: [] }, votes([1, 1]), corosync({ flags: ['2Node'], needed: 1 })],
  ['needs both without it', { tone: 'good', title: /needs both nodes/, lines: [] }, votes([1, 1])],
  ['mentions two_node without the node account', { title: /needs both nodes/, lines: [UNCHECKED, /two_node/] }, votes([1, 1]), noSsh],
  ['is unsure of it if the node fails', { title: /may need both/ }, votes([1, 1]), silent],
  ['rules it out with three nodes', { lines: [UNCHECKED] }, votes([1, 1, 0]), noSsh],
  ['rules it out with a QDevice', { lines: [/vote is missing/, UNCHECKED, NEXT] }, votes([1, 1], device(false)), noSsh],
  ['need not guess it once a node is down', { lines: [UNCHECKED, /A reboot undoes/, NEXT] }, votes([1, -1], { quorate: true }), noSsh],
  ['counts a connected QDevice', { tone: 'good', title: /can lose 2 more nodes/, summary: /QDevice connected, 1 vote\.$/ }, votes(FOUR, device(true))],
  ['warns of one that is not connected', { tone: 'warning', lines: [/missing on ovh1, ovh2, ovh3, ovh4, where its server cannot be reached/, UNCHECKED, /check the QDevice host/] }, votes(FOUR, device(false)), noSsh],
  ['says where its service has stopped', { tone: 'warning', summary: /^4 of 5 .* connected on ovh1, ovh3, ovh4/, lines: [/missing on ovh2, where its service/, UNCHECKED, /run on ovh2/] }, votes(FOUR, device(true, 1, 'ovh2')), noSsh],
  ['finds one that only corosync knows', { tone: 'warning', summary: /^4 of 7 votes/, details: [ASKED, /QDevice 3; /] }, withDeviceFlags()],
  ['explains the flags of a voting one', { details: [ASKED, /3 \(alive, votes\)/] }, withDeviceFlags('A,V,NMW')],
  ['explains the flags of a dead one', { details: [ASKED, /not alive, does not vote/] }, withDeviceFlags('NA,NV,NMW')],
  ['does not deny one that is unknown', { summary: /needed\. Whether there is a QDevice is unknown\.$/ }, votes(FOUR, { qdeviceUnknown: true })],
  ['does not deny one on the word of one node', { summary: /ovh1 knows of no QDevice/ }, votes(FOUR, { qdeviceUnconfirmed: true }), noSsh],
  ['denies one on the word of corosync', { summary: /No QDevice/ }, votes(FOUR, { qdeviceUnconfirmed: true })],
  ['says on request that the node account would show more', { details: [ASKED, /With the node account/] }, details, noSsh],
  ['otherwise leaves that out', { details: [ASKED] }, noSsh],
  ['says on request why the node failed', { details: [ASKED, /ovh1: timeout/] }, details, silent],
  ['otherwise says only that the links are unknown', { title: /lose 1 more/, lines: [/links is unknown/], details: [ASKED] }, silent],
  ['stays with the larger site after a cut', { lines: ['If the link A–B fails, A keeps quorum. B loses it, and nodes with active HA guests reset within 60 s there.'] }, around({ sites: [{ name: 'A', nodes: ['OVH1', 'ovh2', 'ovh3'] }, { name: 'B', nodes: ['ovh4'] }] })],
  ['asks the first node of the config, and only once', { asked: ['ovh3'], lines: [/link A–B/], details: [ASKED, /A 2, B 2$/, /on ovh3/] }, inSites('34 12')],
  ['skips a node of the config without the node account', { asked: ['ovh2'], lines: [] }, inSites('92134')],
  ['asks another if that one is down', { asked: ['ovh1', 'ovh2'], details: [ASKED, /on ovh2/] }, inSites('1234'), votes([-1, 1, 1, 1])],
  ['asks one node without sites', { asked: ['ovh1'] }],
])('quorum %s', (_name, expected, ...given) => expectOutcome(ask, expected, usual, ...given));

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
  ['says nothing of links that work', { tone: 'good', title: /more node: cluster/, lines: [] }, links([[], []])],
  ['reports a corosync link that is down, with the name of its peer', { tone: 'warning', title: /but 1 link DOWN/, lines: ['Corosync link 1 is down between ovh1 and ovh3.', 'Next: repair link 1 before another one fails too'], advice: { id: 'repair-link', needs: [] } }, links([[], [3]])],
  ['names two of three peers', { lines: [/and ovh2, ovh3\./, NEXT] }, links([[], [2, 3]])],
  ['names the only peer', { lines: [/and ovh2\./, NEXT] }, links([[], [2]], [2])],
  ['sums up all peers that are reached otherwise', { lines: ['Corosync link 1 is down between ovh1 and every other node.', NEXT] }, links([[4], [2, 3, 4]])],
  ['numbers a peer without a name', { lines: [/and node 9\./, NEXT] }, links([[], [9]], [9])],
  ['keeps the name of a peer that the API lacks', { lines: [/and 10.0.0.4\./, NEXT] }, links([[], [4]]), votes([1, 1, 1])],
  ['does not vouch for links that an old program leaves out', { lines: [/corosync links is unknown/] }, corosync({ links: undefined })],
  ['then believes an alert about that node', { lines: [LAST_SEEN, /repair link 1/] }, corosync({ links: undefined }), alerted(down(1, 'ovh1–ovh2'))],
  ['believes an alert about two other nodes', { tone: 'warning' }, links([[], []]), alerted(down(1, 'ovh3–ovh4'))],
  ['otherwise believes the node', { tone: 'good', lines: [] }, alerted(down(1, 'ovh1–ovh2', 'ovh3–ovh4'))],
  ['believes an alert that names no nodes', { lines: [LAST_SEEN, NEXT] }, alerted({ ...down(1), facts: undefined })],
  ['counts a link once', { title: /1 link DOWN/ }, links([[], [2]]), alerted(down(1, 'ovh3–ovh4'))],
  ['adds another link from an alert', { title: /2 links DOWN/ }, links([[2], []]), alerted(down(1, 'ovh3–ovh4'))],
  ['forgets a link that is up again', { lines: [] }, alerted(down(1), { ...down(1), kind: 'link-up', phase: 'ends' })],
  ['ignores other alerts', { lines: [] }, alerted({ ...down(1), kind: 'node-down' })],
  ['answers if the alerts cannot be read', { title: /^Quorum OK/ }, around({ alerts: { ...noAlerts, list: async () => failure() } })],
])('quorum %s', (_name, expected, ...given) => expectOutcome(ask, expected, usual, ...given));
