import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { afterwards, expectAnswer, expectFacts, until } from './asking.ts';
import { machine } from './machine.ts';

/** The node's cards are veth pairs whose other ends are in the network namespace `switch`. */

const SWITCH = 'ip netns exec switch';
const LACP = 'type bond mode 802.3ad miimon 100 lacp_rate fast';
const agreedPorts = (count: number) => until(`[ $(grep -c 'port state: 63' /proc/net/bonding/bond1) = ${2 * count} ]`);

beforeAll(() =>
  machine.sh(`modprobe bonding max_bonds=0
    ip netns add switch
    for leg in eno1 eno2; do ip link add $leg type veth peer name $leg netns switch; done`),
);
afterAll(() =>
  machine.sh('for card in bond1 eno1 eno2 wg0; do ip link delete $card || true; done; ip netns delete switch'),
);

describe('an LACP bond with an address for jumbo frames', () => {
  const bond = (carries: boolean, ...states: string[]) => [
    { name: 'bond1', mode: '802.3ad', lacp: true, carries, legs: states.map((state) => ({ state })) },
  ];
  const target = { address: '192.0.2.2', from: '192.0.2.1', mtu: 9000 };

  test('is refused by a switch without LACP', async () => {
    await machine.sh(`ip link add bond1 mtu 9000 ${LACP}
      for leg in eno1 eno2; do ip link set $leg master bond1; ${SWITCH} ip link set $leg up; done
      ip address add 192.0.2.1/24 dev bond1
      ip link set bond1 up
      ${until("[ $(grep -c 'MII Status: up' /proc/net/bonding/bond1) = 3 ]")}`);
    await expectFacts('bonds/refused', 'bonds', {}, [{ legs: [{ state: 'refused' }, { state: 'refused' }] }]);
  });

  test('has both legs once the switch agrees, and carries large frames', async () => {
    await machine.sh(`${SWITCH} ip link add bond1 mtu 9000 ${LACP}
      for leg in eno1 eno2; do ${SWITCH} ip link set $leg down; ${SWITCH} ip link set $leg master bond1; done
      ${SWITCH} ip address add 192.0.2.2/24 dev bond1
      ${SWITCH} ip link set bond1 up
      ${agreedPorts(2)}`);
    await expectFacts('bonds/healthy', 'bonds', {}, bond(true, 'up', 'up'));
    await expectFacts('pings/ok', 'pings', { to: [target] }, [{ ...target, result: 'ok' }]);
  });

  test('tells its address with its network and MTU', async () => {
    const own = { device: 'bond1', address: '192.0.2.1', network: '192.0.2.0/24', mtu: 9000, servers: [] };
    await expectFacts('addresses/bond', 'addresses', {}, expect.arrayContaining([own]));
  });

  test('tells a small MTU of the switch from its own, and from a machine that is not there', async () => {
    await machine.sh(`${SWITCH} ip link set bond1 mtu 1500`);
    const to = [target, { ...target, mtu: 9100 }, { address: '192.0.2.3', from: '192.0.2.1' }];
    await expectFacts('pings/failing', 'pings', { to }, [{ result: 'small' }, { result: 'own' }, { result: 'silent' }]);
  });

  test('loses one leg, then both', async () => {
    await machine.sh(`${SWITCH} ip link set eno2 down; ${until("grep -q 'MII Status: down' /proc/net/bonding/bond1")}`);
    await expectFacts('bonds/leg-down', 'bonds', {}, bond(true, 'up', 'down'));
    await machine.sh(`${SWITCH} ip link set eno1 down; ${until("! grep -q 'MII Status: up' /proc/net/bonding/bond1")}`);
    await expectFacts('bonds/both-down', 'bonds', {}, bond(false, 'down', 'down'));
  });
});

test('a bond that does not watch its legs is dead with its active one, whatever the kernel’s file says', async () => {
  await machine.sh(`ip link delete bond1; ${SWITCH} ip link delete bond1
    ip link add bond1 type bond mode active-backup miimon 0
    for leg in eno1 eno2; do ${SWITCH} ip link set $leg up; ip link set $leg down; ip link set $leg master bond1; done
    ip link set bond1 up
    ${SWITCH} ip link set eno1 down
    ${until('ip link show eno1 | grep -q "state.*DOWN"')}`);
  const legs = [{ state: 'down' }, { state: 'up' }];
  await expectFacts('bonds/unwatched', 'bonds', {}, [{ unwatched: true, carries: false, legs }]);
});

test('a bond of Open vSwitch loses a leg; without its daemon nothing is claimed', async () => {
  afterwards('systemctl stop openvswitch-switch ovs-vswitchd ovsdb-server; rm -f /etc/openvswitch/conf.db');
  await machine.sh(`ip link delete bond1
    for leg in eno1 eno2; do ip link set $leg up; done
    systemctl start openvswitch-switch
    ovs-vsctl add-br vmbr9 -- add-bond vmbr9 bond2 eno1 eno2 bond_mode=active-backup`);
  const legs = [{ state: 'down' }, { state: 'up' }];
  await expectFacts('ovsbonds/leg-down', 'ovsbonds', {}, [{ name: 'bond2', carries: true, legs }]);
  await machine.sh('ovs-vsctl del-br vmbr9; systemctl stop openvswitch-switch ovs-vswitchd ovsdb-server');
  await expectAnswer('ovsbonds/stopped', 'ovsbonds', {}, { state: 'failed' });
});

describe('tunnels over one card', () => {
  const tunnel = (state: string) => ({ tunnels: [{ runs: true, peers: [{ state, fixed: true }] }] });

  beforeAll(() =>
    machine.sh(`ip link set eno2 up; ip address add 192.0.2.1/24 dev eno2
      ${SWITCH} ip link set eno2 up; ${SWITCH} ip address add 192.0.2.2/24 dev eno2`),
  );

  test('WireGuard is down until the far end answers, and no private key leaves the node', async () => {
    afterwards('ip link delete wg0');
    await machine.sh(`cd /run; umask 077
      wg genkey > near.key; wg genkey > far.key
      ip link add wg0 type wireguard
      wg set wg0 private-key near.key listen-port 51820 \\
        peer $(wg pubkey < far.key) endpoint 192.0.2.2:51820 allowed-ips 10.9.0.2/32,10.9.2.0/24
      ip address add 10.9.0.1/24 dev wg0; ip link set wg0 up`);
    await expectFacts('wireguard/down', 'wireguard', {}, tunnel('down'));
    await machine.sh(`cd /run
      ${SWITCH} ip link add wg0 type wireguard
      ${SWITCH} wg set wg0 private-key far.key listen-port 51820 peer $(wg pubkey < near.key) allowed-ips 10.9.0.1/32
      ${SWITCH} ip address add 10.9.0.2/24 dev wg0; ${SWITCH} ip link set wg0 up
      ${until('ping -c 1 -W 1 10.9.0.2')}`);
    const facts = await expectFacts('wireguard/up', 'wireguard', {}, tunnel('up'));
    expect(JSON.stringify(facts)).not.toContain((await machine.sh('cat /run/near.key')).trim());
  });

  test('OpenVPN is found by its unit, and is missed when that stops', async () => {
    afterwards('systemctl stop far-end openvpn-client@ring; rm /etc/openvpn/client/ring.conf');
    const config = 'dev tun\nremote 192.0.2.2\nifconfig 10.8.0.1 10.8.0.2\nsecret /run/ring.key\ncipher AES-256-CBC';
    await machine.sh(`openvpn --genkey secret /run/ring.key
      echo '${config}' > /etc/openvpn/client/ring.conf
      systemd-run --collect --unit far-end ${SWITCH} \\
        openvpn --dev tun --ifconfig 10.8.0.2 10.8.0.1 --secret /run/ring.key --cipher AES-256-CBC
      systemctl start --no-block openvpn-client@ring
      ${until('ip route | grep -q 10.8.0.2 && ping -c 1 -W 1 10.8.0.2')}`);
    await expectFacts('openvpn/up', 'openvpn', {}, tunnel('up'));
    await machine.sh('systemctl stop openvpn-client@ring');
    await expectFacts('openvpn/stopped', 'openvpn', {}, { tunnels: [{ unit: 'openvpn-client@ring', runs: false }] });
  });
});
