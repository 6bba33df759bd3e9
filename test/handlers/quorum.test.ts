import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { worded } from '../../src/core/alerts/advice.ts';
import type { Incident } from '../../src/core/alerts/incident.ts';
import type { Card } from '../../src/core/chat/card.ts';
import type { ClusterSite } from '../../src/core/commands/command.ts';
import { fail } from '../../src/core/failure.ts';
import type { QuorumFacts } from '../../src/core/node-program/nodes.ts';
import { answerOf, noAlerts } from '../support/commands/call-command.ts';
import { type FakeWorld, fourNodes } from '../support/commands/fake-cluster-reader.ts';
import { fakeNodes, quorumFacts } from '../support/commands/fake-nodes.ts';

const sites: readonly ClusterSite[] = [
  { name: 'Roubaix', nodes: ['ovh1', 'ovh2'] },
  { name: 'Strasbourg', nodes: ['ovh3', 'ovh4'] },
];
const off = (world: FakeWorld, ...names: string[]) => {
  world.nodes = world.nodes.map((node) => (names.includes(node.name) ? { ...node, online: false } : node));
  return world;
};
const text = (card: Card) => [card.title, ...(card.lines ?? [])].join('\n');

describe('quorum', () => {
  const ask = async (world: FakeWorld, places: readonly ClusterSite[] = []) =>
    answerOf('quorum', {}, world, { sites: places });

  test('one node down of four: the votes, who is missing, nothing to spare, what a cut would do', async () => {
    const card = await ask(off(fourNodes(), 'ovh2'), sites);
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
    const card = await ask(off(fourNodes(), 'ovh3', 'ovh4'), sites);
    expect(card.tone).toBe('bad');
    expect(card.title).toBe('NO quorum: cluster off');
    expect(card.lines).toEqual([
      '2 of 4 votes, 3 needed. Unreachable: ovh3, ovh4. No QDevice.',
      'Nothing can be changed. Guests on nodes that are up keep running, but nodes with active HA guests reset within 60 s.',
      'Only ovh1 says so: no node with quorum answered.',
      'Next: check the network between the nodes',
    ]);
    expect((await ask(off(fourNodes(), 'ovh2', 'ovh3', 'ovh4'))).title).toBe(
      'ovh1 has NO quorum, no other node answers: cluster off',
    );
  });

  test('names nodes that answer but are cut off', async () => {
    const world = off(fourNodes(), 'ovh4');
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
      const card = await answerOf('quorum', {}, off(fourNodes(), 'ovh2'), { nodes, sites });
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
    expect(text(await ask(off(fourNodes(), 'ovh4'), one))).toContain('fails, nothing changes: only Roubaix is up.');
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
    const card = text(await answerOf('quorum', {}, off(pair(), 'ovh3')));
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
