import { expect, test } from 'vitest';
import { type Answers, NetworkDriver } from './network-driver.ts';
import { atThird, fine, NODES, pings, type Result } from './sample-answers.ts';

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

test.each([
  [5, 4],
  [6, 2],
  [500, 2],
])('each of %d nodes pings %d, and is pinged by the same', (length, peers) => {
  const paths = new Set<string>();
  const noted: Result = (node, { address }) => paths.add(`${node.slice(1)} ${address.slice(6)}`) && 'ok';
  new NetworkDriver(Array.from({ length }, (_, n) => `n${n + 1}`)).lives(2, storage(noted));
  expect(paths.size).toBe(length * peers);
  expect([...paths].filter((path) => !paths.has(path.split(' ').reverse().join(' ')))).toEqual([]);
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
