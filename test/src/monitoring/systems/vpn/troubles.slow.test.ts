import { expect, test } from 'vitest';
import { type Answers, NetworkDriver } from '../network/network-driver.ts';
import { NODES, onFirst, ring, tunnel } from './sample-answers.ts';

const mesh =
  (isCut: (pair: string) => boolean): Answers =>
  (node, question) => {
    const peers = NODES.filter((far) => far !== node).map((far) => ({
      id: `key-${far}`,
      fixed: true,
      state: isCut([node, far].sort().join('')) ? 'down' : 'up',
    }));
    return question === 'wireguard' ? { own: [`key-${node}`], tunnels: [tunnel('peer', peers)] } : undefined;
  };
const whole = mesh(() => false);
const star = { b: 'a', c: 'a', d: 'a' };

test('two halves are one alert with its beginning, also when the tunnels come back one by one', () => {
  const cluster = new NetworkDriver(NODES, { sites: [{ name: 'Lyon', nodes: ['d', 'c'] }] });
  cluster.lives(1, whole);
  expect(cluster.report('vpn')?.state).toBe('OK on 4 nodes');
  const startedAt = cluster.at + 60;
  expect(
    cluster.lives(
      9,
      mesh((pair) => !['ab', 'cd'].includes(pair)),
    ),
  ).toEqual(['VPN SPLIT: Lyon cannot reach a, b']);
  expect(cluster.news).toMatchObject([{ severity: 'critical', startedAt }]);
  expect(
    cluster.lives(
      2,
      mesh((pair) => pair === 'ac'),
    ),
  ).toEqual([]);
  expect(cluster.lives(1, whole)).toEqual(['VPN connects a, b, c, d again']);
  expect(cluster.replayed()).toEqual(['vpn-trouble vpn/between/a', 'vpn-ok vpn/between/a']);
});

test('one tunnel of many is a warning, and answers that hang or are half do not mend it', () => {
  const cluster = new NetworkDriver(NODES);
  expect(
    cluster.lives(
      9,
      mesh((pair) => pair === 'bd'),
    ),
  ).toEqual(['VPN tunnel DOWN: b–d']);
  for (const bad of [504, { own: [] }, '']) expect(cluster.lives(2, () => bad)).toEqual([]);
  expect(cluster.lives(1, () => undefined)).toEqual(['No longer seen: VPN of a, b, c, d']);
});

test('a tunnel that is taken out of the config is not resolved by those that work', () => {
  const cluster = new NetworkDriver(NODES);
  const broken = mesh((pair) => pair === 'bd');
  cluster.lives(9, broken);
  const without: Answers = (...asked) => {
    const said = broken(...asked) as { tunnels: { peers: { state: string }[] }[] } | undefined;
    for (const one of said?.tunnels ?? []) one.peers = one.peers.filter(({ state }) => state === 'up');
    return said;
  };
  expect(cluster.lives(2, without)).toEqual(['No longer seen: VPN of a, b, c, d']);
});

test('a dead node is no alert of the VPN, until it is back and stays cut off', () => {
  const cluster = new NetworkDriver(NODES);
  const without = mesh((pair) => pair.includes('d'));
  cluster.lives(1, whole);
  cluster.offline = ['d'];
  expect(cluster.lives(20, without)).toEqual([]);
  cluster.offline = [];
  expect(cluster.lives(3, without)).toEqual([]);
  expect(cluster.lives(4, without)).toEqual(['VPN CUT: d cannot reach a, b, c']);
});

test('a dead first server is one alert, which stays while it runs again but sits alone', () => {
  const cluster = new NetworkDriver(NODES);
  const moved = { b: 'b', c: 'b', d: 'b' };
  cluster.lives(2, ring(star));
  expect(cluster.lives(9, ring(moved, 'a'))).toEqual(['VPN CUT: a cannot reach b, c, d']);
  expect(cluster.card).toContain('OpenVPN server on a does not run.');
  expect(cluster.lives(9, ring(moved))).toEqual(['VPN CUT: a cannot reach b, c, d']);
  expect(cluster.news.at(-1)?.phase).toBe('goes-on');
  expect(cluster.card).toContain('restart the OpenVPN clients');
  expect(cluster.lives(9, ring(star))).toEqual(['VPN connects a, b, c, d again']);
});

test('a dead spare server is a warning, and a node whose client was removed is nothing', () => {
  const cluster = new NetworkDriver(NODES);
  expect(cluster.lives(9, ring(star, 'b'))).toEqual(['VPN STOPPED: OpenVPN server on b']);
  expect(cluster.news[0]?.severity).toBe('warning');
  expect(cluster.lives(9, ring({ b: 'a', c: 'a' }))).toEqual(['OpenVPN server on b runs again']);
});

test('a laptop may leave, named or not; an office may not, and a status that is unknown does not bring it back', () => {
  const cluster = new NetworkDriver(NODES, { peers: { gw: 'bureau de Sète', zoe: 'Zoé' } });
  const peers = ['gw', 'zoe', 'constructor'].map((id) => ({ id, state: 'up', fixed: id === 'gw' }));
  cluster.lives(1, onFirst(tunnel('server', peers)));
  expect(cluster.lives(9, onFirst(tunnel('server', [])))).toEqual(['VPN peer UNREACHABLE: bureau de Sète']);
  expect(cluster.lives(2, onFirst(tunnel('server', [], { unread: 'its status file is missing' })))).toEqual([]);
  expect(cluster.lives(1, onFirst(tunnel('server', peers)))).toEqual(['VPN peer bureau de Sète is connected again']);
});
