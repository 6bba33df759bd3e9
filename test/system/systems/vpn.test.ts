import { symlinkSync } from 'node:fs';
import { expect, test } from 'vitest';
import { NetworkDriver } from '../../src/monitoring/systems/network/network-driver.ts';
import { kill, lacks, SOON, twoNodes } from './namespaces.ts';

/** Waits until the tunnel of each node is so; then what monitoring posts if it stays so. */
function monitored(question: string, nodes: Awaited<ReturnType<typeof twoNodes>>) {
  const cluster = new NetworkDriver(['a', 'b']);
  return async (...tunnels: object[]) => {
    let facts: unknown[] = [];
    const read = async () => (facts = await Promise.all([nodes.a.facts(question), nodes.b.facts(question)]));
    await expect.poll(read, SOON).toMatchObject(tunnels.map((one) => ({ tunnels: [one] })));
    const titles = cluster.lives(7, (node, asked) => (asked === question ? facts['ab'.indexOf(node)] : undefined));
    return titles.length === 1 ? cluster.card : titles;
  };
}

const UP = { peers: [{ state: 'up' }] };
const DOWN = { peers: [{ state: 'down' }] };

test.skipIf(lacks('openvpn', 'openssl'))(
  'real OpenVPN is found from its configs; a cut line is told from a killed server',
  async () => {
    const nodes = await twoNodes();
    const { a, b, between } = nodes;
    const [ofA, ofB] = [a, b].map((node) => {
      symlinkSync('/proc', `${node.machine}/proc`);
      node.does('openssl req -x509 -newkey ed25519 -nodes -keyout key -out cert -subj "/CN=some name"');
      return node.does('openssl x509 -in cert -noout -fingerprint -sha256').split('=')[1];
    });
    const both = 'dev tun\ncert ../../../cert\nkey ../../../key\npeer-fingerprint';
    a.file(
      '/etc/openvpn/server/ring.conf',
      `${both} ${ofB}\nserver 10.8.0.0 255.255.255.0\ndh none\nkeepalive 1 4\nstatus "the status" 1\n`,
    );
    b.file(
      '/etc/openvpn/client/ring.conf',
      `${both} ${ofA}\nclient\nnobind\nremote 192.0.2.1\nconnect-retry 1 1\nconnect-timeout 2\nmanagement socket unix\n`,
    );
    const server = a.starts('env -C etc/openvpn/server openvpn --config ring.conf');
    b.starts('env -C etc/openvpn/client openvpn ring.conf');
    const posted = monitored('openvpn', nodes);
    expect(await posted({ peers: [{ id: 'some name', address: '10.8.0.6' }] }, UP)).toEqual([]);
    between.does('ip link set p2 nomaster');
    expect(await posted({ runs: true }, DOWN)).toMatch(/^VPN CUT: b cannot reach a.*Next: check the line/s);
    between.does('ip link set p2 master br0');
    expect(await posted(UP, UP)).toBe('VPN connects a, b again');
    await kill(server);
    expect(await posted({ runs: false }, {})).toContain('OpenVPN server/ring on a does not run.');
  },
);

test.skipIf(lacks('wireguard-go', 'wg', 'ping'))(
  'real WireGuard: a cut line, an idle tunnel that answers no ping, a device that is gone',
  async () => {
    const nodes = await twoNodes();
    const { a, b, between } = nodes;
    between.does('ip link set p2 nomaster');
    const keys = [a, b].map((node) => node.does('wg genkey | tee key | wg pubkey'));
    for (const [n, node] of [a, b].entries()) {
      const peer = `[Peer]\nPublicKey = ${keys[1 - n]}\nEndpoint = 192.0.2.${2 - n}:51820\nAllowedIPs = 10.9.0.${2 - n}/32\n`;
      node.file(
        '/etc/wireguard/wg0.conf',
        `[Interface]\nPrivateKey = ${node.does('cat key')}\nListenPort = 51820\n${peer}`,
      );
      node.starts('wireguard-go -f wg0');
      await expect.poll(() => node.does('wg setconf wg0 etc/wireguard/wg0.conf'), SOON).toBe('');
      node.does(`ip address add 10.9.0.${n + 1}/24 dev wg0; ip link set wg0 up`);
    }
    const posted = monitored('wireguard', nodes);
    expect(await posted(DOWN, DOWN)).toContain('VPN CUT: b cannot reach a');
    for (const node of [a, b]) node.does('echo 1 > /proc/sys/net/ipv4/icmp_echo_ignore_all');
    between.does('ip link set p2 master br0');
    expect(await posted(UP, UP)).toBe('VPN connects a, b again');
    b.does('ip link delete wg0');
    expect(await posted({}, { runs: false })).toContain('WireGuard wg0 on b does not run.');
  },
);
