import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { quorum } from '../../handlers/quorum.ts';
import { adviceOf, worded } from '../../src/core/alerts/advice.ts';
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
import { device, FOUR, membershipOf, sitesOf } from './cluster/quorum/memberships.ts';

const sites: readonly ClusterSite[] = [
  { name: 'Roubaix', nodes: ['ovh1', 'ovh2'] },
  { name: 'Strasbourg', nodes: ['ovh3', 'ovh4'] },
];

const text = (card: Card) => [card.title, ...(card.lines ?? [])].join('\n');

describe('quorum', () => {
  const ask = async (world: FakeWorld, places: readonly ClusterSite[] = []) =>
    answerOf('quorum', {}, world, { sites: places });

  test('one node down of four: the votes, who is missing, nothing to spare, what a cut would do', async () => {
    const card = await ask(withNodesOff(fourNodes(), 'ovh2'), sites);
    expect(card).toEqual({
      nodes: 'any',
      title: 'Quorum OK, can lose NO more nodes: cluster off',
      tone: 'warning',
      lines: [
        '3 of 4 votes, 3 needed. Unreachable: ovh2. No QDevice.',
        'Corosync links are not checked: that needs SSH access to a node.',
        'If the link Roubaix–Strasbourg fails, both sides lose quorum, and nodes with active HA guests reset within 60 s.',
        'Next: bring ovh2 back',
      ],
      details: ['Asked ovh1 at 14:02:11', 'Votes by site: Roubaix 1, Strasbourg 2'],
    });
  });

  test('all is well with five nodes and no sites', async () => {
    const world = fourNodes();
    world.nodes.push({ name: 'ovh5', online: true });
    const card = await ask(world);
    expect(card.tone).toBe('good');
    expect(text(card)).toContain('can lose 2 more nodes');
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
      '2 of 4 votes, 3 needed. Unreachable: ovh3, ovh4. No QDevice.',
      'Nothing can be changed. Guests on nodes that are up keep running, but nodes with active HA guests reset within 60 s.',
      'Only ovh1 says so: no node with quorum answered.',
      'Next: check the network between the nodes',
    ]);
    expect((await ask(withNodesOff(fourNodes(), 'ovh2', 'ovh3', 'ovh4'))).title).toBe(
      'ovh1 has NO quorum, no other node answers: cluster off',
    );
  });

  test('names nodes that answer but are cut off', async () => {
    const world = withNodesOff(fourNodes(), 'ovh4');
    world.membership = { cutOff: ['ovh4'] };
    expect(text(await ask(world))).toContain(
      'Cut off: ovh4. A node without quorum still answers, but with outdated data.',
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

    const withLink = (...cut: number[]) =>
      quorumFacts({
        links: [0, 1].map((link) => ({
          link,
          peers: [1, 3, 4].map((nodeid) => ({ nodeid, connected: link === 0 || !cut.includes(nodeid) })),
        })),
      });

    test.each([
      [[1], 'Corosync link 1 is down between ovh2 and ovh1.'],
      [[1, 3, 4], 'Corosync link 1 is down between ovh2 and every other node.'],
    ])('a link that is down to %j is shown, and the card is not green', async (cut, says) => {
      const card = await onNodes(async () => withLink(...cut));
      expect(card).toMatchObject({ title: expect.stringContaining('but 1 link DOWN'), tone: 'warning' });
      expect(card.lines).toEqual(expect.arrayContaining([says, 'Next: repair link 1 before another one fails too']));
    });

    test('links that work need no word, and those that no node tells are unknown', async () => {
      const whole = await onNodes(async () => withLink());
      expect([whole.tone, text(whole).includes('link')]).toEqual(['good', false]);
      expect(text(await onNodes(async () => quorumFacts()))).toContain('corosync links is unknown');
    });

    test.each([
      ['ovh3–ovh4', 'warning'],
      ['ovh2–ovh4', 'good'],
    ])('an open alert of the link %s counts only where the asked node cannot know better', async (pair, tone) => {
      const facts = { link: 1, between: [pair] };
      const news = [
        { kind: 'link-down', incident: 'link/1', phase: 'opens', ...worded('Corosync link 1 DOWN'), facts },
      ];
      const alerts = { ...noAlerts, list: async () => [{ news } as unknown as Incident] };
      const nodes = fakeNodes(['ovh2'], { quorumFacts: async () => withLink() });
      expect((await answerOf('quorum', {}, fourNodes(), { nodes, alerts })).tone).toBe(tone);
    });

    test('activity blocked is the decisive fact, whatever the API believes', async () => {
      const card = await onNodes(async () => quorumFacts({ quorate: false, blocked: true, total: 2, flags: [] }));
      expect(card.tone).toBe('bad');
      expect(card.title).toBe('NO quorum on ovh2: cluster off');
      expect(text(card)).toContain('ovh2 blocks everything that needs quorum.');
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

    test('where the config names the sites a node is asked at once, and another one when that is down', async () => {
      const asked: string[] = [];
      const nodes = fakeNodes(['ovh2', 'ovh3'], {
        quorumFacts: async (node) => {
          asked.push(node);
          return quorumFacts();
        },
      });
      const card = await answerOf('quorum', {}, withNodesOff(fourNodes(), 'ovh2'), { nodes, sites });
      expect(asked).toEqual(['ovh2', 'ovh3']);
      expect(card.details?.join()).toContain('Corosync on ovh3');
    });

    test('without it, details say what it would give', async () => {
      const details = async (given = {}) => (await answerOf('quorum', given, fourNodes())).details?.join();
      expect(await details()).not.toContain('SSH');
      expect(await details({ details: 'yes' })).toContain('With SSH access to a node');
    });
  });

  test('the side with the majority survives a cut', async () => {
    const uneven = [
      { name: 'Roubaix', nodes: ['OVH1', 'ovh2', 'ovh3'] },
      { name: 'Strasbourg', nodes: ['ovh4'] },
    ];
    expect(text(await ask(fourNodes(), uneven))).toContain(
      'If the link Roubaix–Strasbourg fails, Roubaix keeps quorum. Strasbourg loses it, and nodes with active HA guests reset within 60 s there.',
    );
  });

  test('with a QDevice one side survives, and nobody knows which from here', async () => {
    const world = fourNodes();
    world.membership = {
      expected: 5,
      present: 5,
      needed: 3,
      qdevice: { state: 'Connected', votes: 1, connected: true },
    };
    const card = text(await ask(world, sites));
    expect(card).toContain('only the side that the QDevice can reach keeps quorum: Roubaix or Strasbourg.');
    expect(card).toContain('can lose 2 more nodes');
    expect(card).toContain('QDevice connected, 1 vote.');
  });

  test('a QDevice that is not connected helps nobody', async () => {
    const world = fourNodes();
    world.membership = {
      expected: 5,
      present: 4,
      needed: 3,
      qdevice: { state: 'Disconnected', votes: 1, connected: false },
    };
    const card = await ask(world, sites);
    expect(card.tone).toBe('warning');
    expect(text(card)).toContain('both sides lose quorum');
    expect(text(card)).toContain('The QDevice is not connected, so the cluster lacks its 1 vote.');
  });

  test('a cut is harmless when only one side is up, and three sites are all lost', async () => {
    const world = fourNodes();
    world.nodes.push({ name: 'ovh5', online: true });
    const three = [...sites, { name: 'Paris', nodes: ['ovh5'] }];
    expect(text(await ask(world, three))).toContain(
      'If the links between Roubaix, Strasbourg, Paris fail, all sides lose quorum',
    );
    const one = [
      { name: 'Roubaix', nodes: ['ovh1', 'ovh2', 'ovh3'] },
      { name: 'Strasbourg', nodes: ['ovh4'] },
    ];
    expect(text(await ask(withNodesOff(fourNodes(), 'ovh4'), one))).toContain(
      'fails, nothing changes: only Roubaix is up.',
    );
  });

  test('uneven votes count, heaviest first; assumed votes are said to be assumed', async () => {
    const world = fourNodes();
    const votes = { ovh1: 3, ovh2: 1, ovh3: 1, ovh4: 1 };
    world.membership = {
      members: Object.entries(votes).map(([name, vote]) => ({ name, online: true, votes: vote })),
      expected: 6,
      present: 6,
      needed: 4,
      votesKnown: false,
    };
    const card = text(await ask(world));
    expect(card).toContain('can lose NO more nodes');
    expect(card).toContain('6 of 6 votes, 4 needed (ovh1 has 3).');
    expect(card).toContain('The list of votes cannot be read: one vote per node is assumed.');
  });

  test('a QDevice that could not be asked about is unknown, not missing', async () => {
    const world = fourNodes();
    world.membership = { qdeviceUnknown: true };
    const card = text(await ask(world));
    expect(card).toContain('Whether there is a QDevice is unknown.');
    expect(card).not.toContain('No QDevice');
  });

  test('a QDevice whose service has stopped on one node is there, and that node is named', async () => {
    const world = fourNodes();
    world.membership = { qdevice: { state: 'Connected', votes: 1, connected: true, stoppedOn: 'ovh1' } };
    expect(text(await ask(world))).toContain('QDevice connected, 1 vote. Its service has stopped on ovh1.');
    const nodes = fakeNodes(['ovh2'], { quorumFacts: async () => quorumFacts() });
    const known = text(await answerOf('quorum', {}, fourNodes(), { nodes }));
    expect(known).toContain('There is a QDevice, but its service has stopped on ovh1.');
  });

  test('a single node that knows of no QDevice is no proof that there is none', async () => {
    const world = fourNodes();
    world.membership = { qdeviceUnconfirmed: true };
    expect(text(await ask(world))).toContain('ovh1 knows of no QDevice.');
  });

  test('a stand-alone host has nothing to lose', async () => {
    const world = fourNodes();
    world.nodes = [world.nodes[0]!];
    const card = await ask(world, sites);
    expect(card.tone).toBe('good');
    expect(text(card)).toContain('Quorum OK, this host is alone');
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
  ['asks the first node of the config, and only once', { asked: ['ovh3'], lines: [/link A–B/], details: [ASKED, /A 2, B 2$/, /on ovh3/] }, inSites('34 12')],
  ['skips a node of the config without SSH', { asked: ['ovh2'], lines: [] }, inSites('92134')],
  ['asks another if that one is down', { asked: ['ovh1', 'ovh2'], details: [ASKED, /on ovh2/] }, inSites('1234'), votes([-1, 1, 1, 1])],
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
    inSites('12 34'),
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
