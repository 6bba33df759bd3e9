import { once } from 'node:events';
import { readFileSync, utimesSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { describe, expect, onTestFinished, test } from 'vitest';
import { NetworkDriver, networkNode } from '../../../../src/monitoring/systems/network/network-driver.ts';
import { useRealTime } from '../../../../support/setup/time.ts';

// Perl judges the age of a status file.
useRealTime();

const recordings = new URL('../../../../fixtures/recordings/programs/openvpn/', import.meta.url).pathname;
const recorded = (name: string) => readFileSync(recordings + name, 'utf8');

/** Started as Debian's unit openvpn@.service does it. */
function withOpenVpn(configs: Record<string, string>, address = '10.30.0.1', dead = '') {
  const node = networkNode();
  node.tool('ip', `echo '[{"addr_info":[{"local":"${address}","scope":"global"}]}]'`);
  for (const [pid, [name, config]] of Object.entries(configs).entries()) {
    node.file(`/etc/openvpn/${name}.conf`, config);
    if (name === dead) continue;
    node.file(`/proc/${pid}/comm`, 'openvpn\n');
    node.file(
      `/proc/${pid}/cmdline`,
      ['openvpn', '--status', '/run/status', '10', '--config', `/etc/openvpn/${name}.conf`, ''].join('\0'),
    );
    node.file(`/proc/${pid}/cgroup`, `0::/system.slice/system-openvpn.slice/openvpn@${name}.service\n`);
  }
  return node;
}

async function management(answer: string) {
  const heard: string[] = [];
  const server = createServer((socket) =>
    socket
      .on('error', () => socket.destroy())
      .once('data', (line) => {
        heard.push(String(line));
        socket.write(answer);
      }),
  );
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  return { heard, line: `management 127.0.0.1 ${(server.address() as AddressInfo).port}` };
}

const SERVER = { ring: 'server 10.8.0.0 255.255.255.0' };

describe('recorded OpenVPN', () => {
  test.each([1, 2, 3])(
    'status format %i is read with odd names, and not when it is old, half, empty or foreign',
    async (format) => {
      const node = withOpenVpn(SERVER);
      const text = recorded(`ring-all-up/server-v${format}.status`).replaceAll('pve-c', 'Zoé, à Sète');
      const read = async () => (await node.facts('openvpn')).tunnels[0];
      const path = node.file('/run/status', text);
      expect((await read()).peers).toMatchObject([
        { id: 'Zoé, à Sète', fixed: false },
        { id: 'pve-b', address: expect.stringMatching(/^10\.5/) },
      ]);
      utimesSync(path, 1, Date.now() / 1000 - 40);
      expect(await read()).toMatchObject({ peers: [], unread: 'its status file is no longer written' });
      for (const bad of [text.slice(0, -60), '', 'clients: 2\nEND\n']) {
        node.file('/run/status', bad);
        expect(await read()).toMatchObject({ peers: [], unread: expect.any(String) });
      }
    },
  );

  test('the ring: a cut cable and a killed process are one alert each', async () => {
    const cluster = new NetworkDriver(['pve-a', 'pve-b', 'pve-c']);
    const ip = (letter: string) => `10.30.0.${'abc'.indexOf(letter) + 1}`;
    const lives = async (state: string) => {
      const facts: Record<string, unknown> = {};
      for (const own of 'abc') {
        const configs: Record<string, string> = {};
        for (const pair of ['ab', 'bc', 'ca'].filter((one) => one.includes(own))) {
          const { line } = await management(recorded(`${state}/mgmt-pve-${own}-tun-${pair}.txt`));
          configs[pair] = `remote ${ip(pair.replace(own, ''))}\n${line}`;
        }
        facts[`pve-${own} openvpn`] = await withOpenVpn(
          configs,
          ip(own),
          state === `pve-${own}-process-killed` ? 'bc' : '',
        ).facts('openvpn');
      }
      return cluster.lives(7, (node, question) => facts[`${node} ${question}`]);
    };
    expect(await lives('ring-all-up')).toEqual([]);
    expect(await lives('pve-c-cable-cut')).toEqual(['VPN CUT: pve-c cannot reach pve-a, pve-b']);
    expect(await lives('pve-c-back')).toEqual(['VPN connects pve-a, pve-b, pve-c again']);
    expect(await lives('pve-b-process-killed')).toEqual(['VPN tunnel DOWN: pve-b–pve-c']);
    expect(cluster.card).toContain('OpenVPN bc on pve-b does not run.');
  });

  test.each([
    ['pve-c-cable-cut', 'down'],
    ['pve-b-process-killed', 'up'],
  ])('a client whose socket is busy is judged by its counters: %s', async (folder, state) => {
    const node = withOpenVpn({ 'vers Sète': `client\nremote hub\n${(await management('')).line}` });
    node.file('/run/status', recorded(`${folder}/client-pve-c-v2.status`));
    expect((await node.facts('openvpn')).tunnels).toMatchObject([{ name: 'vers Sète', peers: [{ id: 'hub', state }] }]);
  });
});

test('a management socket with a password, or one that a visit disturbs, is left alone', async () => {
  const { line, heard } = await management('1,CONNECTED,SUCCESS,,\nEND\n');
  const { tunnels } = await withOpenVpn({
    a: `${line} password.txt`,
    b: `${line}\nmanagement-signal`,
    c: `${line} # open`,
  }).facts('openvpn');
  expect(tunnels).toMatchObject([{ peers: [] }, { peers: [] }, { peers: [{ state: 'up' }] }]);
  expect(heard).toEqual(['state\n']);
});

const KEY = `${'A'.repeat(43)}=`;

/** In the columns of `wg show all`, which the real one confirms in test/system/systems/vpn.test.ts. */
function withWireGuard(age: number, keepalive: string, allowed: string, received = 0) {
  const node = networkNode();
  node.file(
    '/etc/wireguard/wg0.conf',
    `[Interface]\nPrivateKey = hunter2\n[Peer]\nPublicKey = ${KEY}\nPresharedKey = hunter2\nEndpoint = far:1\n`,
  );
  node.tool('ping', `echo "${received} received"`);
  const values = `public-key) v=;; allowed-ips) v='\t${allowed}';; persistent-keepalive) v='\t${keepalive}';; latest-handshakes) v="\t$(($(date +%s) - ${age}))";;`;
  node.tool('wg', `case $3 in ${values} *) echo hunter2 >&2; exit 1;; esac; echo "wg0\t${KEY}$v"`);
  return node;
}

test.each([
  [100, 'off', '10.9.0.2/32', 0, 'up'],
  [900, '25', '10.9.0.2/32', 0, 'down'],
  [900, 'off', '10.9.0.2/32', 3, 'up'],
  [900, 'off', '10.9.0.2/32', 0, 'down'],
  [900, 'off', '10.9.0.0/24', 0, 'idle'],
])(
  'a handshake %i s ago, keepalive %s, to %s with %i pings answered is %s',
  async (age, keepalive, allowed, received, state) => {
    const { tunnels } = await withWireGuard(age, keepalive, allowed, received).facts('wireguard');
    expect(tunnels[0].peers).toMatchObject([{ id: KEY, fixed: true, state }]);
  },
);

test('no private or preshared key leaves the node', async () => {
  const node = withWireGuard(1, 'off', '(none)');
  const said = [await node.facts('wireguard')];
  node.tool('wg', 'echo "wg0 hunter2"');
  said.push(await node.answer('wireguard'));
  const { line } = await management('1,CONNECTED,SUCCESS,,\nEND\n');
  said.push(
    await withOpenVpn({ a: `<auth-user-pass>\nremote hunter2\n</auth-user-pass>\nremote hub\n${line}` }).facts(
      'openvpn',
    ),
  );
  expect(said).toMatchObject([{ own: [KEY] }, { state: 'failed' }, { tunnels: [{ peers: [{ id: 'hub' }] }] }]);
  expect(JSON.stringify(said)).not.toContain('hunter2');
});

test('a node without a VPN has none, and a wg that hangs is said to hang', async () => {
  for (const question of ['openvpn', 'wireguard']) expect((await networkNode().answer(question)).state).toBe('absent');
  const node = networkNode({ questionWait: 1 });
  node.tool('wg', 'exec sleep 5');
  expect((await node.answer('wireguard')).state).toBe('hangs');
});
