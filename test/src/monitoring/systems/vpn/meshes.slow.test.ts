import { expect, test } from 'vitest';
import { type Answers, NetworkDriver } from '../network/network-driver.ts';
import { NODES, ring, tunnel } from './sample-answers.ts';

test('clients on two servers are two islands at the first look, though every process is well', () => {
  expect(new NetworkDriver(NODES).lives(9, ring({ b: 'b', c: 'a', d: 'b' }))).toEqual([
    'VPN SPLIT: b, d cannot reach a, c',
  ]);
});

test('one end that works again is believed when the other can no longer say', () => {
  const cluster = new NetworkDriver(NODES);
  const ends =
    (ofA: string, ofB: string): Answers =>
    (node, question) => {
      const peer = { a: { id: 'b', state: ofA }, b: { id: 'a', state: ofB } }[node];
      return peer && question === 'openvpn'
        ? { own: [], tunnels: [tunnel('peer', [{ ...peer, fixed: true }])] }
        : undefined;
    };
  expect(cluster.lives(9, ends('down', 'down'))).toHaveLength(1);
  expect(cluster.lives(9, ends('idle', 'idle'))).toEqual([]);
  expect(cluster.lives(1, ends('up', 'idle'))).toEqual(['VPN connects a, b again']);
});

test('in a large full mesh, of which few tunnels are kept, a single cut and two halves are still seen', () => {
  const nodes = Array.from({ length: 60 }, (_, n) => n + 10);
  const cluster = new NetworkDriver(nodes.map((n) => `n${n}`));
  const large =
    (isCut: (one: number, other: number) => boolean): Answers =>
    (node, question) => {
      const own = Number(node.slice(1));
      const peers = nodes
        .filter((n) => n !== own)
        .map((n) => ({ id: `k${n}`, fixed: true, state: isCut(own, n) ? 'down' : 'up' }));
      return question === 'wireguard' ? { own: [`k${own}`], tunnels: [tunnel('peer', peers)] } : undefined;
    };
  expect(
    cluster.lives(
      7,
      large((a, b) => a * b === 11 * 41),
    ),
  ).toEqual(['VPN tunnel DOWN: n11–n41']);
  expect(
    cluster.lives(
      7,
      large((a, b) => a % 2 !== b % 2),
    ),
  ).toHaveLength(1);
  expect(cluster.report('vpn')?.state).toBe('SPLIT in 2 parts');
});
