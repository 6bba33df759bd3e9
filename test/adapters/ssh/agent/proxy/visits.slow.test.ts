import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { openTestNode } from '../test-node.ts';

/** What the question `sites` makes of the files of a proxy. Its container only writes down what it would connect to. */
function proxyWith(servers: string, more: Record<string, string> = {}) {
  const node = openTestNode();
  const files = { '/etc/nginx/nginx.conf': `http { ${servers} }`, ...more };
  const printed = Object.entries(files).map(([path, text]) => `# configuration file ${path}:\n${text}\n`);
  node.guest(101, 'net0: name=eth0,hwaddr=BC:24:11:00:01:01,ip=10.1.0.101/24,gw=10.1.0.1\n');
  node.write('printed', printed.join(''));
  node.write('arp', '10.1.0.200 0x1 0x2 bc:24:11:00:01:99 * eth0\n');
  const script = `cd ${node.folder}; case $9 in nginx) cat printed;; bash) cat >jobs;; cat) cat arp;; *) exit 1;; esac`;
  node.write('lxc-attach', `#!/bin/sh\n${script}\n`);
  return {
    ask: async (fields: object = { vmid: 101 }) =>
      (await node.ask('system.facts', { ask: { sites: fields } })).answer.result.answers.sites,
    jobs: () =>
      node
        .read('jobs')
        .trim()
        .replace(/^(https?) \d+/gm, '$1')
        .split('\n')
        .sort(),
    config(path: string, text: string) {
      const file = join(node.folder, 'machine/etc/pve/nodes', path);
      mkdirSync(dirname(file), { recursive: true });
      writeFileSync(file, text);
    },
  };
}

const site = (name: string, to: string, listen = '80') =>
  `server { listen ${listen}; server_name ${name}; location / { proxy_pass ${to}; } }`;

test('a site is asked only at an address of the proxy, and no name is looked up', async () => {
  const proxy = proxyWith(
    [
      site('a.example.org', 'http://10.1.0.102:8080/app'),
      site('b.example.org', 'https://wiki.lan', '10.1.0.101:443 ssl'),
      site('c.example.org', 'http://unix:/run/c.sock', '[::]:8080'),
      site('d.example.org', 'http://10.1.0.102', '10.1.0.1:80'),
      site('e.example.org', 'http://10.1.0.102', 'other.example.org:80'),
      site('"f.example.org\r\nX: y" "$(id)" -proxy', 'http://10.1.0.102'),
      'server { server_name g.example.org; set $to 10.1.0.103; location / { proxy_pass http://$to:81$uri; } }',
      'server { server_name h.example.org; return 444; }',
    ].join('\n'),
  );
  const { facts } = await proxy.ask();
  expect(proxy.jobs()).toEqual([
    'http 127.0.0.1 80 a.example.org 10.1.0.102 8080',
    'http 127.0.0.1 80 g.example.org 10.1.0.103 81',
    'http ::1 8080 c.example.org',
    'https 10.1.0.101 443 b.example.org',
  ]);
  expect(facts.skipped.map(({ why }: { why: string }) => why)).toEqual(['listen', 'listen', 'pattern', 'closes']);
  // What the container left unanswered is neither up nor down.
  expect(facts.sites[0]).toEqual({ name: 'b.example.org', tls: true, upstream: { address: 'wiki.lan', port: 443 } });
});

test('guests are found by the address in their config or by their MAC address, within vmids', async () => {
  const proxy = proxyWith(
    [102, 200, 250].map((last) => site(`s${last}.example.org`, `http://10.1.0.${last}`)).join(''),
  );
  proxy.config('ovh1/lxc/102.conf', 'net0: name=eth0,ip=10.1.0.102/24\n');
  proxy.config('ovh1/lxc/103.conf', 'net0: name=eth0,ip=dhcp\n[old]\nnet0: name=eth0,ip=10.1.0.102/24\n');
  proxy.config('ovh2/qemu-server/199.conf', 'net0: virtio=BC:24:11:00:01:99,bridge=vmbr0\n');
  proxy.config('ovh2/lxc/250.conf', 'net0: name=eth0,ip=10.1.0.250/24\n');
  const { facts } = await proxy.ask({ vmid: 101, guests: true });
  expect(facts.guests).toEqual({ '10.1.0.102': [102], '10.1.0.200': [199], '10.1.0.250': [] });
  expect(await proxy.ask({ vmid: 250 })).toMatchObject({ state: 'failed', why: expect.stringContaining('vmids') });
});

test('files that include each other without end are refused', async () => {
  const proxy = proxyWith('include a.conf;', { '/etc/nginx/a.conf': 'include /etc/nginx/*.conf;' });
  expect(await proxy.ask()).toEqual({ state: 'failed', why: 'the configuration of nginx is too large' });
});
