import { expect, test } from 'vitest';
import type { QdeviceSpec } from '../../../../adapters/simulator/cluster/types.ts';
import { DEMO_SITES } from '../../../../src/cli/demo-sites.ts';
import type { WorldOptions } from '../../../support/fakes/bot-world.ts';
import { letTimePass } from '../../../support/fakes/small-site.ts';
import { openTestWorld } from '../../../support/fakes/test-world.ts';

/** Two nodes with a QDevice, and one guest under HA on pve2. Container 105 on pve1 has the address 192.168.1.53. */
function openPair(options: WorldOptions, qdevice: QdeviceSpec = { host: '192.168.1.9:5403' }) {
  const { world } = DEMO_SITES['two-nodes'].simulate();
  const net0 = 'name=eth0,bridge=vmbr0,hwaddr=BC:24:11:00:00:53,ip=192.168.1.53/24,type=veth';
  const guests = world!.guests!.map((one) => (one.vmid === 105 ? { ...one, config: { ...one.config, net0 } } : one));
  const pair = { ...world!, guests, qdevice, ha: [{ sid: 'vm:101' }] };
  const cluster = DEMO_SITES['two-nodes'].cluster;
  return openTestWorld({ watch: true, automations: [], cluster, simulator: { world: pair, speed: 0 }, ...options });
}

test.each([
  ['each address', 'pve2', 'stopped', 'pve1', {}],
  ['one address and SSH', 'pve2', 'disconnected', 'pve1', { asks: ['pve1'], ssh: true }],
  ['one address and SSH', 'pve1', 'stopped', 'pve2', { asks: ['pve1'], ssh: true }],
] as const)(
  'with %s, the bot finds the QDevice of %s %s, and keeps %s on',
  async (_, node, connection, other, options) => {
    const world = await openPair(options);
    const { alice, simulator } = world;
    const isOpenLater = async () => {
      await letTimePass(world, 6, 6);
      return (await world.store.incidents({ states: ['open'] })).some(({ kind }) => kind === 'qdevice-lost');
    };
    simulator.setQdeviceOn(node, connection);
    await expect.poll(isOpenLater, { interval: 300 }).toBe(true);
    const missing = `vote is missing on ${node},`;
    await alice.says('quorum');
    await alice.reads('can lose NO more nodes', missing);
    await alice.says('ssh' in options ? `node drain ${other}` : `node shutdown ${other} down:yes`);
    await alice.reads(`Without ${other} the cluster has no quorum`, missing);
    if ('ssh' in options) {
      await alice.says(`ha add ${other === 'pve1' ? 100 : 102}`);
      await alice.reads(missing, 'HA cannot restart the guest elsewhere');
      await alice.says('node update all reboot:yes');
      await alice.reads('updated', `Without ${other}`, missing);
      await alice.says(`node drain ${node}`);
      await alice.seesRequest(`drain node ${node}`);
    }
    simulator.setQdeviceOn(node, 'connected');
    await expect.poll(isOpenLater, { interval: 300 }).toBe(false);
  },
);

test('no answer relies on a QDevice whose service has stopped, even if the API then shows none', async () => {
  const world = await openPair({});
  const { alice, simulator } = world;
  simulator.setQdeviceOn('pve1', 'stopped');
  await letTimePass(world, 6, 3);
  await simulator.unplug('pve1');
  await letTimePass(world, 4, 2);
  await simulator.plug('pve1');
  await letTimePass(world, 10, 2);
  await alice.reads('pve1 is up, but NOT back to normal');
  simulator.setQdeviceOn('pve2', 'stopped');
  await letTimePass(world, 6, 3);
  await alice.reads('QDevice NOT CONNECTED on pve1, pve2');
  await alice.says('quorum');
  await alice.reads('can lose NO more nodes', 'vote is missing on pve1, pve2');
  await alice.says('status');
  expect(await alice.reads('2 of 2 nodes up', 'QDevice NOT CONNECTED')).not.toContain('✅');
});

test('a node that cannot be asked is named, and nothing is refused for that', async () => {
  const { alice } = await openPair({ asks: ['pve1'] });
  await alice.says('quorum');
  expect(await alice.reads('Quorum OK', 'counts on pve2 is unknown')).not.toContain('✅');
  await alice.says('node shutdown pve1 down:yes');
  await alice.reads('[Approve]', 'counts on pve2 is unknown');
});

test('a QDevice in a guest fails with its node, unless the plan moves it first', async () => {
  const { alice, simulator } = await openPair({ ssh: true }, { host: '192.168.1.53:5403', vmid: 105 });
  await alice.says('quorum');
  await alice.reads('can lose NO more nodes', 'runs in a guest on pve1');
  await alice.says('node shutdown pve1 down:yes');
  await alice.reads('Without pve1 the cluster has no quorum', 'runs in a guest on pve1');
  await alice.says('node drain pve1');
  await alice.seesRequest('drain node pve1');
  simulator.world.guest(105)!.node = 'pve2';
  await alice.says('ha list');
  await alice.reads('NOT protected', 'quorum is lost');
  await simulator.unplug('pve2');
  expect(simulator.world.quorate('pve1')).toBe(false);
});

test('a second quorum reads no guest, but a plan searches them for the QDevice afresh', async () => {
  const world = await openPair({ watch: false });
  const { alice, simulator } = world;
  await alice.says('quorum');
  await alice.reads('Quorum OK');
  const before = simulator.requests.length;
  const cards = () => world.slack.world.messages.filter((one) => world.slack.visibleText(one).includes('Quorum OK'));
  await alice.says('quorum');
  await expect.poll(cards).toHaveLength(2);
  expect(simulator.requests.slice(before).filter(({ path }) => /lxc|qemu/.test(path))).toEqual([]);
  expect(simulator.requests.length).toBeGreaterThan(before);
  simulator.world.guest(105)!.config['net0'] = 'name=eth0,bridge=vmbr0,ip=192.168.1.9/24';
  await alice.says('node shutdown pve1 down:yes');
  await alice.reads('Without pve1 the cluster has no quorum', 'runs in a guest on pve1');
});
