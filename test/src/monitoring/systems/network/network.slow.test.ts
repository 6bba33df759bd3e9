import { expect, test } from 'vitest';
import { foldTableRow } from '../../../../../src/core/text/table.ts';
import { type Answers, NetworkDriver } from './network-driver.ts';

/** Made-up answers in the form that the node's program gives in test/system/systems/network.test.ts. */

const NODES = ['n1', 'n2', 'n3', 'n4'];
type Target = { address: string; mtu?: number };
type Result = (node: string, target: Target) => string;

const bond =
  (...states: string[]): Answers =>
  (node, question) => {
    const legs = states.map((state, n) => ({ name: `eno${n + 1}`, state }));
    return question === 'bonds' && node === 'n2'
      ? [{ name: 'bond0', mode: '802.3ad', lacp: true, carries: states.includes('up'), legs }]
      : undefined;
  };
const pings =
  (result: Result): Answers =>
  (node, question, fields) =>
    question === 'pings' ? fields.to.map((one: Target) => ({ ...one, result: result(node, one) })) : undefined;
const storage =
  (result: Result, own: (node: string) => object = () => ({})): Answers =>
  (node, question, fields) =>
    question === 'addresses'
      ? [
          {
            device: 'bond0',
            address: `fd00::${node.slice(1)}`,
            network: 'fd00::/64',
            mtu: 9000,
            servers: [],
            ...own(node),
          },
        ]
      : pings(result)(node, question, fields);
const fine = () => 'ok';
const atThird =
  (result: string): Result =>
  (node, { address }) =>
    node === 'n3' || address.endsWith('3') ? result : 'ok';

test('a leg that is missing for five minutes is posted once, the last leg sooner, and replay has the rows', () => {
  const cluster = new NetworkDriver(NODES);
  expect(cluster.lives(5, bond('up', 'down'))).toEqual([]);
  expect(cluster.lives(9, bond('up', 'down'))).toEqual(['Bond leg DOWN: eno2 of bond0 on n2']);
  expect(cluster.lives(1, bond('refused', 'down'))).toEqual(['Bond DOWN: bond0 on n2']);
  expect(cluster.lives(2, bond('up', 'up'))).toEqual(['bond0 on n2 has all its legs again']);
  expect(cluster.report('network')?.state).toBe('OK, 1 bond');
  expect(cluster.replayed()).toEqual(['network-trouble network/n2/bond0', 'network-ok network/n2/bond0']);
});

test('an answer that hangs or has another form mends nothing, and a removed bond is not called mended', () => {
  const cluster = new NetworkDriver(NODES, { mustAnswer: { san: '10.9.0.1' } });
  expect(cluster.lives(6, bond('up', 'refused'))).toEqual(['LACP NOT agreed: eno2 of bond0 on n2']);
  for (const bad of [504, [{ name: 'bond0' }], '']) {
    expect(cluster.lives(2, (_, question) => (question === 'bonds' ? bad : undefined))).toEqual([]);
    expect(cluster.report('network')?.unknown?.join()).toContain('Bonds of n1');
  }
  expect(cluster.lives(1, pings(fine))).toEqual(['No longer seen: bond0 on n2']);
});

test('a dead leg that is taken out of its bond is not called mended', () => {
  const cluster = new NetworkDriver(NODES);
  cluster.lives(6, bond('up', 'up', 'down'));
  expect(cluster.lives(1, bond('up', 'up'))).toEqual(['No longer seen: eno3 in bond0 on n2; its other legs work']);
});

test('a leg that an older program lists under two names is one, and a card that is gone is still missed', () => {
  const cluster = new NetworkDriver(NODES);
  cluster.api['/nodes/n2/network'] = [
    { iface: 'eno3', altnames: ['eno1'] },
    { iface: 'eno4', altnames: ['eno2'] },
  ];
  expect(cluster.lives(9, bond('up', 'up', 'down', 'down'))).toEqual([]);
  expect(cluster.report('network')?.table?.rows).toEqual([['n2', 'bond0', '2 of 2', 'OK, LACP']]);
  expect(cluster.lives(9, bond('up', 'down', 'down', 'down'))).toEqual(['Bond leg DOWN: eno2 of bond0 on n2']);
  expect(cluster.lives(1, bond('up', 'up', 'down', 'down'))).toEqual(['bond0 on n2 has all its legs again']);
  expect(cluster.lives(9, bond('up', 'up', 'down', 'down', 'down'))).toEqual(['Bond leg DOWN: eno5 of bond0 on n2']);
});

test('large frames that one port loses are one alert that names it', () => {
  const cluster = new NetworkDriver(NODES);
  expect(cluster.lives(9, storage(atThird('small')))).toEqual(['Large frames LOST: fd00::/64']);
  expect(cluster.card).toContain('check the MTU of n3 and its switch port.\nping -c 3 -M do -s 8952 fd00::3');
  expect(cluster.lives(1, storage(fine))).toEqual(['Large frames pass again in fd00::/64']);
});

test('a node that was left at 1500 is named, and a storage server is tried too', () => {
  const left = new NetworkDriver(NODES);
  left.lives(
    9,
    storage(atThird('small'), (node) => (node === 'n3' ? { mtu: 1500 } : {})),
  );
  expect(left.card).toContain('bond0 on n3 has 1500, not 9000');
  const san = new NetworkDriver(['n1']);
  san.lives(
    9,
    storage(atThird('small'), () => ({ servers: ['fd00::93'] })),
  );
  expect(san.card).toContain('Lost: n1 → fd00::93.');
});

test('a storage address is cut only if it once answered and its node lives', () => {
  const cluster = new NetworkDriver(NODES);
  expect(cluster.lives(9, storage(atThird('silent')))).toEqual([]);
  expect(cluster.report('network')?.state).toBe('partly UNKNOWN');
  cluster.lives(1, storage(fine));
  cluster.offline = ['n3'];
  expect(cluster.lives(9, storage(atThird('silent')))).toEqual([]);
  cluster.offline = [];
  expect(cluster.lives(4, storage(atThird('silent')))).toEqual(['Storage network CUT: fd00::/64']);
});

test('each of 500 nodes pings two, and is pinged by the same two', () => {
  const paths = new Set<string>();
  const noted: Result = (node, { address }) => paths.add(`${node.slice(1)} ${address.slice(6)}`) && 'ok';
  new NetworkDriver(Array.from({ length: 500 }, (_, n) => `n${n + 1}`)).lives(2, storage(noted));
  expect(paths.size).toBe(1000);
  expect([...paths].filter((path) => !paths.has(path.split(' ').reverse().join(' ')))).toEqual([]);
});

test('an address that must answer is one alert for all nodes', () => {
  const cluster = new NetworkDriver(NODES, { mustAnswer: { 'baie été': '10.9.0.1' } });
  expect(
    cluster.lives(
      9,
      pings(() => 'silent'),
    ),
  ).toEqual(['Address UNREACHABLE: baie été (10.9.0.1)']);
  expect(cluster.lives(1, pings(fine))).toEqual(['baie été (10.9.0.1) answers again']);
});

test('a cut between sites is told from a dead node and from a dead site', () => {
  const cluster = new NetworkDriver(NODES, {
    sites: [
      { name: 'Roubaix', nodes: ['n1', 'n2'] },
      { name: 'Lyon', nodes: ['n3', 'n4'] },
    ],
  });
  const silent = pings(() => 'silent');
  cluster.lives(2, pings(fine));
  cluster.offline = ['n3'];
  expect(cluster.lives(5, pings(atThird('silent')))).toEqual([]);
  expect(cluster.report('network')?.lines).toEqual([
    'Site link Roubaix–Lyon works: it is not why the cluster lost n3.',
  ]);
  cluster.offline = ['n3', 'n4'];
  expect(cluster.lives(5, (node, ...rest) => (node > 'n2' ? 0 : silent(node, ...rest)))).toEqual([]);
  expect(cluster.report('network')?.unknown?.[0]).toContain('the link or its nodes may be down');
  expect(cluster.lives(5, silent)).toEqual(['Site link CUT: Roubaix–Lyon']);
  expect(cluster.lives(5, () => 0)).toEqual([]);
  expect(cluster.lives(1, pings(fine))).toEqual(['Site link Roubaix–Lyon works again']);
});

test('a slow corosync link is posted and does not flap; a cut one is only shown', () => {
  const cluster = new NetworkDriver(NODES);
  const link =
    (microseconds: number, cut = 0): Answers =>
    (_, question) =>
      question === 'corosync' ? [{ link: 1, cut, microseconds }] : undefined;
  expect(cluster.lives(12, link(9000, 1))).toEqual([]);
  expect(cluster.report('network')).toMatchObject({
    state: 'Corosync link 1 DOWN',
    advice: [{ key: 'network/corosync/1/latency' }],
  });
  expect(cluster.lives(12, link(14_000))).toEqual(['Corosync link 1 SLOW: over 10 ms']);
  expect(cluster.lives(2, link(9000))).toEqual([]);
  expect(cluster.lives(1, link(400))).toEqual(['Corosync link 1 is no longer slow']);
});

test('a broken bond does not read OK on a phone', () => {
  const cluster = new NetworkDriver(NODES);
  cluster.lives(1, bond('up', 'down'));
  const { columns, rows } = cluster.report('network')!.table!;
  expect(foldTableRow(columns, rows[0]!).rest).toBe('Legs 1 of 2 · leg DOWN');
});

test('a lost leg is local only while no other node has lost one', () => {
  const [one, all] = [new NetworkDriver(NODES), new NetworkDriver(NODES)];
  one.lives(7, bond('up', 'down'));
  all.lives(7, (_, ...rest) => bond('up', 'down')('n2', ...rest));
  expect([one, all].map(({ news }) => news[0]?.facts?.['local'])).toEqual([true, false]);
});

test.each(['small', 'silent'])('a storage address that was %s and vanishes is not called mended', (result) => {
  const cluster = new NetworkDriver(NODES);
  const broken = storage(atThird(result));
  cluster.lives(2, storage(fine));
  cluster.lives(9, broken);
  const gone: Answers = (node, question, fields) =>
    node === 'n3' && question === 'addresses' ? [] : broken(node, question, fields);
  expect(cluster.lives(3, gone).at(-1)).toBe('No longer seen: large frames to fd00::3');
});

test('a slow corosync link is not called fast because its node died, which is a trouble of the nodes', () => {
  const cluster = new NetworkDriver(NODES);
  const answers: Answers = (node, question) =>
    question === 'corosync' ? [{ link: 1, cut: 0, microseconds: node === 'n3' ? 14_000 : 400 }] : undefined;
  cluster.lives(12, answers);
  cluster.offline = ['n3'];
  expect(cluster.lives(2, answers)).toEqual(['No longer seen: Corosync link 1 at n3; it is not slow elsewhere']);
  expect(cluster.report('nodes')?.troubles).toMatchObject([{ key: 'nodes/unreachable', severity: 'error' }]);
});
