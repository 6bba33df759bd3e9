import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { NetworkDriver, networkNode } from '../../../../src/monitoring/systems/network/network-driver.ts';

const recordings = new URL('../../../../fixtures/recordings/programs/corosync/', import.meta.url).pathname;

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
  const node = networkNode();
  node.file('/etc/network/interfaces', 'iface réseau inet manual\n\tbond-slaves eno1 eno2\n');
  node.file('/proc/net/bonding/réseau', text);
  expect(await node.facts('bonds')).toMatchObject([
    { name: 'réseau', carries: true, legs: states.split(' ').map((state) => ({ state })) },
  ]);
});

/** What monitoring makes of the answer of the real program, with a bond of Linux 6.1 and what `ip` says of its cards. */
async function watched(recording: string, cards?: object[], legs = 'eno1 eno2') {
  const node = networkNode();
  const file = new URL(`../../../../fixtures/recordings/systems/devices/${recording}.txt`, import.meta.url);
  node.file('/proc/net/bonding/bond0', readFileSync(file, 'utf8'));
  node.file('/etc/network/interfaces', `iface bond0 inet manual\n\tbond-slaves ${legs}\n`);
  if (cards) node.tool('ip', `echo '${JSON.stringify(cards)}'`);
  const facts = await node.facts('bonds');
  const cluster = new NetworkDriver(['n1']);
  return { cluster, titles: cluster.lives(7, (_, question) => (question === 'bonds' ? facts : undefined)) };
}

const NO_MIIMON = 'backup-no-miimon-active-leg-down';
const cardsThatAre = (...states: string[]) =>
  states.map((operstate, n) => ({ ifname: `eno${n + 1}`, operstate, altnames: [`enp65s0f${n}`] }));

test('a bond with miimon 0 is down when its active leg is, though its file says up', async () => {
  const { cluster, titles } = await watched(NO_MIIMON, cardsThatAre('UP', 'LOWERLAYERDOWN'));
  expect(titles).toEqual(['Bond DOWN: bond0 on n1']);
  expect(cluster.card).toContain('(miimon 0), so it goes on using a dead leg.\nNo link: eno2.');
  expect((await watched(NO_MIIMON, cardsThatAre('DOWN', 'UP'))).titles).toEqual(['Bond leg DOWN: eno1 of bond0 on n1']);
});

test('a bond with miimon 0 whose cards cannot be asked is unknown, not OK', async () => {
  const { cluster } = await watched(NO_MIIMON);
  expect(cluster.report('network')).toMatchObject({
    state: 'partly UNKNOWN',
    advice: [{ next: 'set bond-miimon 100 on the bond.' }],
  });
});

test('legs under their alternative names are not missed, and a card that is gone is', async () => {
  const cards = cardsThatAre('UP', 'UP');
  expect((await watched(NO_MIIMON, cards, 'enp65s0f0 enp65s0f1')).titles).toEqual([]);
  expect((await watched(NO_MIIMON, cards, 'enp65s0f0 enp65s0f1 enp9s0')).titles).toEqual([
    'Bond leg DOWN: enp9s0 of bond0 on n1',
  ]);
});

test.each([
  ['lacp-two-switches-before', 'LACP leg on STANDBY', 'It takes over if needed.'],
  ['lacp-one-port-not-in-group', 'LACP NOT agreed', 'the switch does not take eno2 into the bond'],
])('%s is "%s"', async (recording, title, means) => {
  const { cluster, titles } = await watched(recording);
  expect(titles).toEqual([`${title}: eno2 of bond0 on n1`]);
  expect(cluster.card).toContain(means);
  expect(cluster.card).not.toContain('the bond is down');
});

test.each(['', 'mode=4\n', `${head()}\nSlave Interface: eno1\nMII Sta`])(
  'a bond that reads %j is unknown',
  async (text) => {
    const node = networkNode();
    node.file('/proc/net/bonding/bond0', text);
    expect((await node.answer('bonds')).state).toBe('failed');
  },
);

test.each([
  ['ovsbonds', 'ovs-vsctl'],
  ['addresses', 'ip'],
  ['corosync', 'corosync-cmapctl'],
])('%s: a missing %s is absent; nothing, half an answer and another form are failures', async (question, tool) => {
  const node = networkNode();
  node.file('/etc/corosync/corosync.conf', '');
  expect((await node.answer(question)).state).toBe('absent');
  for (const text of ['', '{"data":[[', '{"v":2}']) {
    node.tool(tool, `printf '${text}'`);
    expect((await node.answer(question)).state).toBe('failed');
  }
});

test('an Open vSwitch that hangs is said to hang', async () => {
  const node = networkNode({ questionWait: 1 });
  node.tool('ovs-vsctl', 'exec sleep 5');
  expect((await node.answer('ovsbonds')).state).toBe('hangs');
});

test('ping gets IP addresses only, and at most 40', async () => {
  const node = networkNode();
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

test.each([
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
  const node = networkNode();
  node.file('/etc/corosync/corosync.conf', '');
  node.tool('corosync-cmapctl', `cat '${recordings}${state}/pve-a.cmapctl-stats-links.txt'`);
  expect(await node.facts('corosync')).toMatchObject(links);
});
