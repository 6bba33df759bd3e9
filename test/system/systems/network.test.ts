import { expect, test } from 'vitest';
import { NetworkDriver } from '../../src/monitoring/systems/network/network-driver.ts';
import { isolatedNode, kill, lacks, SOON, twoNodes } from './namespaces.ts';

test.skipIf(lacks('ping'))(
  'real pings tell a switch port with a small MTU from the node’s own, and from a cut',
  async () => {
    const { a, between } = await twoNodes();
    a.file('/sys/class/iscsi_connection/connection1:0/persistent_address', '192.0.2.2\n');
    a.file(
      '/proc/self/mountinfo',
      '90 1 0:50 / /mnt/pve/nas rw - nfs4 nas:/x rw,clientaddr=192.0.2.1,addr=192.0.2.9\n',
    );
    a.does('ip tuntap add tun0 mode tun; ip address add 10.8.0.1/24 dev tun0');
    expect(await a.facts('addresses')).toEqual([
      { device: 'eth0', address: '192.0.2.1', network: '192.0.2.0/24', mtu: 9000, servers: ['192.0.2.2', '192.0.2.9'] },
    ]);
    const target = { address: '192.0.2.2', from: '192.0.2.1', mtu: 9000 };
    const becomes = (result: string) =>
      expect.poll(() => a.facts('pings', { to: [target] }), SOON).toEqual([{ ...target, result }]);
    await becomes('ok');
    between.does('ip link set p2 mtu 1500');
    await becomes('small');
    between.does('ip link set p2 down');
    await becomes('silent');
    a.does('ip link set eth0 mtu 8999');
    await becomes('own');
    a.does('ip address flush eth0');
    await becomes('silent');
  },
);

async function withOpenVSwitch() {
  const node = await isolatedNode();
  node.does('mkdir /run/openvswitch; ovsdb-tool create /run/conf.db');
  node.starts('ovsdb-server /run/conf.db --remote=punix:/run/openvswitch/db.sock');
  node.does('ovs-vsctl --retry --no-wait init');
  const daemon = node.starts('ovs-vswitchd --pidfile --disable-system');
  node.does('ovs-vsctl add-br br0 -- set bridge br0 datapath_type=netdev');
  return { ...node, daemon };
}

test.skipIf(lacks('ovs-vswitchd'))(
  'a real Open vSwitch bond: no LACP on the switch, well, a leg pulled, a card gone, the daemon dead',
  async () => {
    const [node, far] = [await withOpenVSwitch(), await withOpenVSwitch()];
    for (const leg of ['e1', 'e2']) {
      node.does(`ip link add ${leg} up type veth peer name ${leg} netns ${far.pid}`);
      far.does(`ip link set ${leg} up`);
    }
    const cluster = new NetworkDriver(['ovh1']);
    const posted = async (...states: string[]) => {
      let facts: unknown;
      const read = async () => (facts = await node.facts('ovsbonds'));
      await expect
        .poll(read, SOON)
        .toMatchObject([{ carries: states.includes('up'), legs: states.map((state) => ({ state })) }]);
      return cluster.lives(6, (_, question) => (question === 'ovsbonds' ? facts : undefined));
    };
    expect((await node.answer('ovsbonds')).state).toBe('absent');
    const bond = 'ovs-vsctl add-bond br0 bond0 e1 e2 lacp=active bond_mode=balance-tcp other_config:lacp-time=fast';
    node.does(bond);
    expect(await posted('refused', 'refused')).toEqual(['Bond DOWN: bond0 on ovh1']);
    far.does(bond);
    expect(await posted('up', 'up')).toEqual(['bond0 on ovh1 has all its legs again']);
    far.does('ip link set e2 down');
    expect(await posted('up', 'down')).toEqual(['Bond leg DOWN: e2 of bond0 on ovh1']);
    node.does('ip link delete e2; ovs-vsctl set port bond0 bond_updelay=1');
    expect(await posted('up', 'down')).toEqual([]);
    await kill(node.daemon);
    expect((await node.answer('ovsbonds')).state).toBe('failed');
  },
);
