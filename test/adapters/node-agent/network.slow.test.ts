import { existsSync } from 'node:fs';
import { expect, test } from 'vitest';
import { wiredNode } from '../../monitoring/systems/wired.ts';

const recordings = new URL('../../../../shared/node/corosync/', import.meta.url).pathname;
if (!existsSync(recordings)) console.log('skipped: the recordings of corosync (../shared/node) are not here');

/** Made after published listings of /proc/net/bonding, without the lines that are not read. */
const head = (partner = '02:00:00:00:00:09') =>
  `Bonding Mode: IEEE 802.3ad Dynamic link aggregation\nMII Status: up\n\n802.3ad info\nActive Aggregator Info:\n\tAggregator ID: 1\n\tPartner Mac Address: ${partner}\n`;
const leg = (name: string, link = 'up', aggregator = 1, bits = 61) =>
  `\nSlave Interface: ${name}\nMII Status: ${link}\nAggregator ID: ${aggregator}\ndetails actor lacp pdu:\n    port state: ${bits}\ndetails partner lacp pdu:\n    port state: 61\n`;

test.each([
  ['that is well', head() + leg('eno1') + leg('eno2'), 'up up'],
  ['with a pulled cable', head() + leg('eno1') + leg('eno2', 'down'), 'up down'],
  ['whose card has vanished', head() + leg('eno2'), 'down up'],
  ['on two switches that are not one', head() + leg('eno1') + leg('eno2', 'up', 2), 'up refused'],
  ['whose partner fell silent on one leg', head() + leg('eno1') + leg('eno2', 'up', 1, 0xbd), 'up refused'],
  ['without a partner', head('00:00:00:00:00:00') + leg('eno1') + leg('eno2'), 'refused refused'],
  [
    'with a spare leg',
    'Bonding Mode: fault-tolerance (active-backup)\nMII Status: up\n\nSlave Interface: eno1\nMII Status: up\n\nSlave Interface: eno2\nMII Status: up\n',
    'up up',
  ],
])('the legs of a Linux bond %s are read', async (_, text, states) => {
  const node = wiredNode();
  node.file('/etc/network/interfaces', 'iface réseau inet manual\n\tbond-slaves eno1 eno2\n');
  node.file('/proc/net/bonding/réseau', text);
  expect(await node.facts('bonds')).toMatchObject([
    { name: 'réseau', carries: true, legs: states.split(' ').map((state) => ({ state })) },
  ]);
});

test.each(['', 'mode=4\n', `${head()}\nSlave Interface: eno1\nMII Sta`])(
  'a bond that reads %j is unknown',
  async (text) => {
    const node = wiredNode();
    node.file('/proc/net/bonding/bond0', text);
    expect((await node.answer('bonds')).state).toBe('failed');
  },
);

test.each([
  ['ovsbonds', 'ovs-vsctl'],
  ['addresses', 'ip'],
  ['corosync', 'corosync-cmapctl'],
])('%s: a missing %s is absent; nothing, half an answer and another form are failures', async (question, tool) => {
  const node = wiredNode();
  node.file('/etc/corosync/corosync.conf', '');
  expect((await node.answer(question)).state).toBe('absent');
  for (const text of ['', '{"data":[[', '{"v":2}']) {
    node.tool(tool, `printf '${text}'`);
    expect((await node.answer(question)).state).toBe('failed');
  }
});

test('an Open vSwitch that hangs is said to hang', async () => {
  const node = wiredNode({ questionWait: 1 });
  node.tool('ovs-vsctl', 'exec sleep 5');
  expect((await node.answer('ovsbonds')).state).toBe('hangs');
});

test('ping gets IP addresses only, and at most 40', async () => {
  const node = wiredNode();
  node.tool('ping', 'echo "3 packets transmitted, 1 received"');
  const good = { address: '127.0.0.1' };
  expect(await node.facts('pings', { to: [good] })).toEqual([{ ...good, result: 'ok' }]);
  const bad = [
    { address: '-f' },
    { address: 'cafe' },
    { address: null },
    { ...good, from: 'lo' },
    { ...good, mtu: 70_000 },
    'x',
  ];
  for (const to of [...bad.map((one) => [one]), Array(41).fill(good)])
    expect(await node.call('pings', { to })).toMatchObject({ ok: false, error: { kind: 'bad-input' } });
});

test.skipIf(!existsSync(recordings)).each([
  [
    '3n-link0-of-pve-a-down',
    [
      { link: 0, cut: 2, microseconds: null },
      { link: 1, cut: 0, microseconds: 14_118 },
    ],
  ],
  [
    '3n-pve-c-down',
    [
      { link: 0, cut: 0 },
      { link: 1, cut: 0 },
    ],
  ],
])('corosync’s recorded links are read, without those of a dead node: %s', async (state, links) => {
  const node = wiredNode();
  node.file('/etc/corosync/corosync.conf', '');
  node.tool('corosync-cmapctl', `cat '${recordings}${state}/pve-a.cmapctl-stats-links.txt'`);
  expect(await node.facts('corosync')).toMatchObject(links);
});
