import { rmSync, writeFileSync } from 'node:fs';
import { beforeEach, describe, expect, test } from 'vitest';
import { allow, alone, both, eachTestHasBoth, marker, modes, put, real, simulator } from '../both.ts';
import {
  type Call,
  eachTestHasNode,
  expectRefusal,
  FOLDER,
  failing,
  type Given,
  GONE,
  give,
  inContainer,
  type Row,
  resultOf,
} from '../scenario.ts';
import { about, file, installNginx, site, text } from './nginx-proxy.ts';

describe('on a node that has a twin', () => {
  eachTestHasBoth();
  beforeEach(installNginx);

  test('a site’s placeholders are filled in, the part below # https follows the certificate, and all is removed', async () => {
    const [absent, dry, done, there] = await modes('proxy.site', site, 'probe', 'dry-run', 'run', 'probe');
    expect(absent).toMatchObject({ state: 'absent' });
    expect(dry.would.map(({ command }: { command: string[] }) => command[1])).toEqual(['rm', 'dd', 'chmod', 'mv']);
    expect(done).toEqual({ ...about, https: false, changed: true });
    expect(there.state).toBe('partial');
    expect(text()).toContain('location ^~ /.well-known/acme-challenge/ { root /var/lib/bascule-acme;');
    expect(text()).not.toContain('443');

    expect(
      (await modes('proxy.certificate', about, 'probe', 'run', 'probe', 'run')).map(
        ({ state, changed }) => state ?? changed,
      ),
    ).toEqual(['absent', true, 'already', false]);
    const https = { ...site, https: true };
    expect((await modes('proxy.site', https, 'probe', 'run', 'probe')).map(({ state }) => state)).toEqual([
      'absent',
      undefined,
      'partial',
    ]);
    expect(text()).toContain('ssl_certificate /etc/letsencrypt/live/bascule-wiki.example.org/fullchain.pem;');
    expect(text()).toContain('ssl_certificate_key /etc/letsencrypt/live/bascule-wiki.example.org/privkey.pem;');
    expect(text()).toContain('proxy_pass http://10.1.0.117:8080; proxy_set_header Host ${host};');
    const told = {
      domain: about.domain,
      guest: 117,
      owner: 'BC:24:11:00:01:17',
      address: '10.1.0.117',
      port: 8080,
      marker,
      https: true,
      edited: false,
    };
    expect(await both('proxy.sites', { vmid: 103 })).toEqual({
      vmid: 103,
      sites: [told],
      names: ['shop.example.org', '.old.example.org'].map((name) => ({ name, file: '/etc/nginx/conf.d/other.conf' })),
    });

    expect(
      (await modes('proxy.remove', about, 'probe', 'dry-run', 'run', 'probe', 'run')).map(
        ({ state, changed }) => state ?? changed,
      ),
    ).toEqual(['absent', undefined, true, 'already', false]);
    expect(text()).toBeUndefined();
  });

  test('an nginx file that Bascule did not write is never changed, and its names are not taken', async () => {
    for (const domain of ['shop.example.org', 'old.example.org'])
      expect(await both('proxy.site', { ...site, domain }, 'dry-run')).toMatchObject({
        kind: 'conflict',
        why: 'another site has this name: /etc/nginx/conf.d/other.conf',
      });
    put(file, 'server { }\n');
    expect(await both('proxy.site', site)).toMatchObject({
      kind: 'conflict',
      why: expect.stringContaining('not made by'),
    });
    expect(await both('proxy.remove', about)).toMatchObject({ kind: 'forbidden' });
    expect(text()).toBe('server { }\n');
  });

  test('one that is published stays with whoever asked for it, and a change by hand is told', async () => {
    await both('proxy.site', site);
    expect(await both('proxy.site', { ...site, marker: 'bascule:run-2' })).toMatchObject({
      kind: 'conflict',
      why: 'it is published already, for guest 117',
    });
    expect(await both('proxy.remove', { ...about, marker: 'bascule:run-2' })).toMatchObject({ kind: 'changed' });
    put(file, `${text()}# by hand\n`);
    expect((await both('proxy.sites', { vmid: 103 })).sites).toMatchObject([{ edited: true, https: false }]);
  });

  test('nginx keeps its previous configuration if it refuses a site', async () => {
    const broken = { ...site, template: 'server {\n  server_name {domain};\n' };
    expect(await both('proxy.site', broken)).toMatchObject({
      kind: 'refused',
      why: 'nginx refuses the site: unexpected end of file, expecting "}" in /etc/nginx/conf.d/bascule-wiki.example.org.conf:4',
    });
    expect(text()).toBeUndefined();
    await both('proxy.site', site);
    const before = text();
    expect(await both('proxy.site', { ...site, https: true })).toMatchObject({
      why: expect.stringContaining('cannot load certificate'),
    });
    expect(text()).toBe(before);
    put('etc/nginx/sites-enabled/broken', 'server {\n');
    expect(await both('proxy.site', site)).toMatchObject({
      kind: 'conflict',
      why: expect.stringContaining('as it is'),
    });
    expect(await alone('proxy.remove', about)).toMatchObject({ kind: 'conflict' });
    expect(text()).toBe(before);
  });

  test('a folder that nginx does not read is found out', async () => {
    put('etc/nginx/nginx.conf', 'http { include /etc/nginx/sites-enabled/*; }\n');
    expect(await alone('proxy.site', site)).toMatchObject({ why: 'nginx does not read /etc/nginx/conf.d/*.conf' });
    expect(text()).toBeUndefined();
  });

  test('only templates that the node allows are used, and no field can end a directive', async () => {
    allow({ scripts: ['0'.repeat(64)] });
    expect(await both('proxy.site', site)).toMatchObject({
      kind: 'forbidden',
      why: expect.stringContaining('SHA-256'),
    });
    allow({});
    const bad = [
      ...[
        'a.org; }',
        'a.org\n',
        '*.example.org',
        'x',
        '1.2.3.4',
        '-a.org',
        'a..org',
        'A.org',
        `${'a'.repeat(64)}.org`,
      ].map((domain) => ({ domain })),
      ...['10.1.0.256', '10.1.0', '::1', '10.1.0.1;'].map((address) => ({ address })),
      ...[0, 65_536, '80', 8.5].map((port) => ({ port })),
      ...['', 'a\0b', 'x'.repeat(16_385)].map((other) => ({ template: other })),
    ];
    for (const wrong of bad)
      expect(await both('proxy.site', { ...site, ...wrong }), JSON.stringify(wrong)).toMatchObject({
        kind: 'bad-input',
      });
  });

  test('where a name leads and whether a port is open, as the proxy sees it', async () => {
    put('etc/hosts', '203.0.113.10 wiki.example.org \n2001:db8::1 wiki.example.org \n');
    put('etc/open', '10.1.0.117:8080\n');
    const { outside } = simulator.nodeProgram('ovh1');
    outside.addresses = (domain) => (domain === about.domain ? ['203.0.113.10', '2001:db8::1'] : []);
    outside.open = (_address, port) => port === 8080;
    const ask = { ...about, address: '10.1.0.117', port: 8080 };
    expect(await both('proxy.reach', ask)).toEqual({
      vmid: 103,
      addresses: ['2001:db8::1', '203.0.113.10'],
      open: true,
    });
    expect(await both('proxy.reach', { ...ask, domain: 'no.example.org', port: 81 })).toMatchObject({
      addresses: [],
      open: false,
    });
  });

  const failed = (type: string, detail: string) => `
Certbot failed to authenticate some domains (authenticator: webroot). The Certificate Authority reported these problems:
  Domain: wiki.example.org
  Type:   ${type}
  Detail: ${detail}

Hint: The Certificate Authority failed to download the temporary challenge files created by Certbot.

Some challenges have failed.
Ask for help or search for solutions at https://community.letsencrypt.org. See the logfile /var/log/letsencrypt/letsencrypt.log or re-run Certbot with -v for more details.
`;
  const LIMIT =
    'too many certificates (5) already issued for this exact set of identifiers in the last 168h0m0s, retry after 2026-12-27 01:06:44 UTC';

  test('certbot’s refusals are told with what helps', async () => {
    const says: readonly (readonly [string, string, string])[] = [
      [
        `Saving debug log to /var/log/letsencrypt/letsencrypt.log\nAn unexpected error occurred:\n${LIMIT}: see https://letsencrypt.org/docs/rate-limits/#new\n`,
        `Let's Encrypt gives no certificate for it now: ${LIMIT}`,
        'ask again after 2026-12-27 01:06:44 UTC',
      ],
      [
        failed(
          'dns',
          'DNS problem: NXDOMAIN looking up A for wiki.example.org - check that a DNS record exists for this domain',
        ),
        "Let's Encrypt could not check the domain: DNS problem: NXDOMAIN looking up A for wiki.example.org - check that a DNS record exists for this domain",
        'correct its DNS records, A and AAAA',
      ],
      [
        failed(
          'connection',
          '203.0.113.10: Fetching http://wiki.example.org/.well-known/acme-challenge/x: Timeout during connect (likely firewall problem)',
        ),
        "Let's Encrypt could not check the domain: 203.0.113.10: Fetching http://wiki.example.org/.well-known/acme-challenge/x: Timeout during connect (likely firewall problem)",
        'port 80 of the proxy must be open from the internet',
      ],
      [
        'Another instance of Certbot is already running.\n',
        'certbot is doing something else there',
        'try again in a few minutes',
      ],
      [
        'Saving debug log to /x\nsomething new\nAsk for help …\n',
        'certbot said: something new',
        'check /var/log/letsencrypt/letsencrypt.log in the container',
      ],
    ];
    for (const [words, why, next] of says) {
      writeFileSync(real.inside('certbot-says'), words);
      expect(await alone('proxy.certificate', about)).toMatchObject({ why, next });
    }
  });

  test('certbot must be there, with an account', async () => {
    put('etc/letsencrypt/accounts/regr.json', '{}');
    for (const path of ['etc/letsencrypt/accounts/regr.json', 'usr/local/bin/certbot']) {
      rmSync(real.inside(path));
      expect(await alone('proxy.certificate', about, 'dry-run')).toMatchObject({
        why: path.startsWith('usr') ? 'CT 103 has no certbot' : 'certbot in CT 103 has no account yet',
      });
    }
  });

  test('several names share one file and one certificate, and each must be free', async () => {
    const aliases = ['www.example.org', 'docs.example.org'];
    const { guest: _, owner: __, ...ofAddress } = { ...site, aliases };
    expect(await alone('proxy.site', { ...site, aliases: ['*.old.example.org'] })).toMatchObject({
      why: 'another site has the name *.old.example.org: /etc/nginx/conf.d/other.conf',
    });
    await both('proxy.site', ofAddress);
    expect(text()).toContain('server_name wiki.example.org www.example.org docs.example.org;');
    const [listed] = (await both('proxy.sites', { vmid: 103 })).sites;
    expect(listed).toEqual({
      domain: about.domain,
      aliases,
      address: '10.1.0.117',
      port: 8080,
      marker,
      https: false,
      edited: false,
    });
    expect(await both('proxy.site', { ...site, domain: 'docs.example.org' })).toMatchObject({ kind: 'conflict' });
    const { would } = await both('proxy.certificate', { ...about, aliases }, 'dry-run');
    expect(would[1].command.join(' ')).toContain('-d wiki.example.org -d www.example.org -d docs.example.org --cert');
    expect(await both('proxy.certificate', { ...about, aliases: ['*.example.org'] })).toMatchObject({
      kind: 'refused',
    });
    for (const wrong of [[], ['a.org; }'], ['a.org b.org'], ['*.*.a.org'], ['~^.*$'], ['a.org\n'], 'a.org', [1]])
      expect(await both('proxy.site', { ...site, aliases: wrong }), String(wrong)).toMatchObject({ kind: 'bad-input' });
    expect(await both('proxy.site', { ...ofAddress, guest: 117 })).toMatchObject({ kind: 'bad-input' });
  });

  test('no site leads to a node, to loopback or to a link-local address, whatever guest is named', async () => {
    const { ip } = simulator.world.node('ovh1');
    real.write('machine/etc/pve/.members', `{"nodelist": {"ovh1": { "id": 1, "online": 1, "ip": "${ip}"}}}`);
    for (const address of [ip, '127.0.0.2', '169.254.0.9', '0.0.0.0', '224.0.0.1'])
      expect(await alone('proxy.site', { ...site, address }, 'dry-run'), address).toMatchObject({ kind: 'forbidden' });
  });

  test('of several names, those are named that Let’s Encrypt could not check', async () => {
    // certbot 2.1.0 printed this, with Pebble as its authority; the addresses of the challenges are shortened.
    const words = `Requesting a certificate for d.example.org and 2 more domains

Certbot failed to authenticate some domains (authenticator: webroot). The Certificate Authority reported these problems:
  Domain: nodns.example.org
  Type:   connection
  Detail: Get "http://nodns.example.org/": could not resolve URL "http://nodns.example.org/"

  Domain: closed.example.org
  Type:   connection
  Detail: Get "http://closed.example.org/": dial tcp 127.0.0.2:80: connect: connection refused
`;
    writeFileSync(real.inside('certbot-says'), words);
    const names = { domain: 'd.example.org', aliases: ['nodns.example.org', 'closed.example.org'] };
    expect((await alone('proxy.certificate', { ...about, ...names })).why).toMatch(
      /^Let's Encrypt could not check nodns.example.org, closed.example.org: Get .* could not resolve URL/,
    );
  });
});

describe('guards', () => {
  eachTestHasNode({
    'root/etc/nginx/nginx.conf': 'http { include /etc/nginx/conf.d/*.conf; }\n',
    'root/etc/nginx/conf.d': FOLDER,
    'root/usr/local/bin/certbot': '',
    'root/etc/letsencrypt/accounts/regr.json': '{}',
    'root/var/lib/bascule-acme': FOLDER,
    'root/run/nginx.pid': '7\n',
    'root/proc/7/task/7/children': '8 ',
  });

  const about = { vmid: 103, domain: 'wiki.example.org' };
  const upstream = { address: '10.1.0.117', port: 80 };
  const server = (lines: string) => `server {\n  listen 80;\n  ${lines}\n}\n`;
  const publish = (lines = 'server_name {domain};', more = {}): Call => [
    'proxy.site',
    { ...about, ...upstream, marker: 'bascule:run-1', template: server(lines), https: false, ...more },
  ];
  const ALIAS = { aliases: ['docs.example.net'] };
  const REACH: Call = ['proxy.reach', { ...about, ...upstream }];
  const REMOVE: Call = ['proxy.remove', about];
  const MANY_NAMES: Given = { 'root/etc/nginx/conf.d/many.conf': server(`server_name ${'a '.repeat(5001)};`) };

  // biome-ignore format: this is a table
  test.each<Row>([
    ['no site is written for an nginx that does not run', { 'root/run/nginx.pid': GONE }, publish(), 'conflict: nginx does not run'],
    ['no site is written whose template would lose its further names', {}, publish('server_name wiki.example.org;', ALIAS), 'refused: has no place for several names'],
    ['a proxy has at most 5000 names of others', MANY_NAMES, ['proxy.sites', { vmid: 103 }], 'refused: more than 5000 names'],
    ['a proxy without getent is not taken for a name without an address', inContainer('getent', 'exit 127'), REACH, 'unavailable: has no getent'],
    ['a look-up that hangs is not taken for a name without an address', inContainer('getent', 'exit 124'), REACH, 'unavailable: cannot be looked up'],
    ['a proxy without bash is not taken for a closed port', inContainer('bash', 'exit 127'), REACH, 'unavailable: has no bash'],
    ['a certificate is in doubt when certbot hangs', inContainer('certonly', 'exit 124'), ['proxy.certificate', about], 'in-doubt: certbot took too long'],
  ])('%s', (_name, given, call, refusal) => expectRefusal(call, refusal, given));

  test('no site is written whose certificate lacks one of its names', () =>
    expectRefusal(
      publish('server_name {domain}; ssl_certificate /etc/own.pem;', ALIAS),
      'conflict: is not for docs.example.net',
      inContainer('openssl', 'echo "DNS:*.example.org, DNS:example.net"'),
    ));

  test('a certificate that certbot keeps is not reported as removed', () =>
    expectRefusal(REMOVE, 'refused: certbot said: locked', {
      'root/etc/letsencrypt/live/bascule-wiki.example.org': FOLDER,
      ...inContainer('delete', failing('locked')),
    }));

  test('a site whose removal nginx does not take is put back', async () => {
    await resultOf(...publish());
    await give(inContainer('reload', failing('no signal')));
    await expectRefusal(REMOVE, 'refused: nginx -s reload said: no signal');
  });
});
