import { expect, test } from 'vitest';
import { assessBonds } from '../../../../src/monitoring/systems/network/bonds.ts';
import { assessCorosyncLatency } from '../../../../src/monitoring/systems/network/corosync.ts';
import { assessLargeFrames } from '../../../../src/monitoring/systems/network/frames.ts';
import { assessMustAnswer } from '../../../../src/monitoring/systems/network/must-answer.ts';
import { assessSiteLinks } from '../../../../src/monitoring/systems/network/sites.ts';
import { NOW } from '../alert-state.ts';

/** A check of the network proves only its own key, and only for all that the alert was about. */

const NODES = ['ovh1', 'ovh2', 'ovh3'];
const read = (facts: unknown) => ({ good: { at: NOW, facts } });
const contextWith = (offline?: string) =>
  ({
    at: NOW,
    world: {
      nodes: Object.fromEntries(NODES.map((node) => [node, { online: node !== offline }])),
      limits: {
        withAgent: NODES,
        sites: NODES.map((node, index) => ({ name: 'ABC'[index], nodes: [node] })),
        systems: { ignore: [], mustAnswer: { router: '192.0.2.254' } },
      },
    },
  }) as never;

test.each<[string, string[], boolean]>([
  ['ovh1/bond0', ['eno1'], true],
  ['ovh1/bond0', ['eno1', 'eno3'], false],
  ['ovh2/bond0', ['eno1'], true],
  ['ovh3/bond0', ['eno1'], false],
])('bond0 of ovh1 and ovh2 has eno1 and eno2 up: %s with %j', (name, about, isProven) => {
  const legs = ['eno1', 'eno2'].map((leg) => ({ name: leg, state: 'up' }));
  const bonds = ['ovh1', 'ovh2'].map((node) => ({ node, name: 'bond0', carries: true, legs }));
  expect(assessBonds(bonds as never, {}).proves?.(`network/${name}`, about)).toBe(isProven);
});

test.each<[string, string[], string | undefined, boolean]>([
  ['0/slow', ['ovh1', 'ovh2'], undefined, true],
  ['1/slow', ['ovh1'], undefined, false],
  ['0/slow', ['ovh1', 'ovh3'], undefined, false],
  ['0/slow', ['ovh1'], 'ovh3', false],
])('corosync link 0 is fast at ovh1 and ovh2: %s at %j, with %s offline', (name, about, offline, isProven) => {
  const fast = read([{ link: 0, microseconds: 200, cut: 0 }]);
  const [link] = assessCorosyncLatency(
    { corosync: { ovh1: fast, ovh2: fast }, slow: [] } as never,
    contextWith(offline),
  );
  expect(link?.proves?.(`network/corosync/${name}`, about)).toBe(isProven);
});

test.each<[string, string[], string[], boolean]>([
  ['192.0.2.0/24', ['ovh1'], ['192.0.2.2'], true],
  ['198.51.100.0/24', ['ovh1'], [], false],
  ['192.0.2.0/24', ['ovh1', 'ovh2'], [], false],
  ['192.0.2.0/24', ['ovh1'], ['192.0.2.3'], false],
])('large frames pass from ovh1 to ovh2: %s from %j to %j', (name, senders, unreached, isProven) => {
  const network = '192.0.2.0/24';
  const member = (address: string) => read([{ network, address, mtu: 9000, servers: [] }]);
  const memory = {
    addresses: { ovh1: member('192.0.2.1'), ovh2: member('192.0.2.2') },
    pings: { ovh1: read([{ from: '192.0.2.1', address: '192.0.2.2', result: 'ok' }]) },
    answered: {},
    unreached: { [network]: unreached },
  };
  const [frames] = assessLargeFrames(memory as never, contextWith());
  expect(frames?.proves?.(`network/frames/${name}`, senders)).toBe(isProven);
});

test.each<[string, string[], boolean]>([
  ['router', ['ovh1'], true],
  ['switch', ['ovh1'], false],
  ['router', ['ovh1', 'ovh2'], false],
])('the router answers ovh1: %s from %j', (name, about, isProven) => {
  const memory = { pings: { ovh1: read([{ address: '192.0.2.254', result: 'ok' }]) } };
  const [router] = assessMustAnswer(memory as never, contextWith());
  expect(router?.proves?.(`network/address/${name}`, about)).toBe(isProven);
});

test.each<[string, string, string[], boolean]>([
  ['ok', 'sites', ['A–B'], true],
  ['ok', 'sites', [], true],
  ['ok', 'ovh1/bond0', [], false],
  ['ok', 'sites', ['A–B', 'B–C'], false],
  ['silent', 'sites', [], false],
])('the ping from site A to B is %s: %s with %j', (result, name, about, isProven) => {
  const ips = { ovh1: '192.0.2.1', ovh2: '192.0.2.2', ovh3: '192.0.2.3' };
  const memory = { ips, answered: {}, pings: { ovh1: read([{ address: ips.ovh2, result }]) } };
  expect(assessSiteLinks(memory as never, contextWith()).proves?.(`network/${name}`, about)).toBe(isProven);
});
