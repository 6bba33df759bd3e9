import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { copyFileSync, existsSync, mkdirSync } from 'node:fs';
import { createServer, type RequestListener, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { proxyAnswerSchema } from '../../src/core/systems/web-probes.ts';
import { type NodeWorld, openNode } from '../adapters/ssh/agent/world.ts';
import { DetectorDriver } from '../src/monitoring/detector-driver.ts';
import { useRealTime } from '../support/setup/time.ts';

// OpenSSL dates the certificates.
useRealTime();

/** The question `sites` of the real node program, against a real nginx and applications on loopback. */

const missing = ['/usr/sbin/nginx', '/usr/bin/openssl'].filter((path) => !existsSync(path));
if (missing.length > 0 && process.env['BASCULE_CI'] === '1') throw new Error(`missing: ${missing.join(', ')}`);
if (missing.length > 0) console.log(`the checks of web sites are skipped: missing ${missing.join(', ')}`);

const DAY = 86_400;

describe.skipIf(missing.length > 0)('the sites of a real nginx', () => {
  let node: NodeWorld;
  let nginx: ReturnType<typeof spawn>;
  const servers: Server[] = [];
  const requested: string[] = [];
  const ports = { http: 0, https: 0, other: 0, app: 0, closed: 0 };
  const path = (name: string) => join(node.folder, name);

  async function listening(listener?: RequestListener): Promise<number> {
    const server = createServer(listener).listen(0, '127.0.0.1');
    await once(server, 'listening');
    servers.push(server);
    return (server.address() as AddressInfo).port;
  }

  /** Its file holds the key too, as some people have it. */
  function certificate(name: string, days: number): void {
    const made = ['-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-subj', `/CN=${name}`];
    made.push('-addext', `subjectAltName=DNS:${name === 'shared' ? '*' : name}.example.org`);
    const pem = execFileSync('openssl', ['req', ...made, '-days', String(days), '-keyout', '-'], { stdio: 'pipe' });
    node.write(`${name}.pem`, String(pem));
  }

  const application: RequestListener = ({ headers, url }, response) => {
    const name = headers.host!.split('.')[0]!;
    requested.push(`${name} ${url}`);
    if (name === 'login') response.writeHead(401).end('secret body');
    else if (name === 'circle') response.writeHead(302, { location: '/again' }).end();
    else if (name === 'endless') response.write('x'.repeat(100_000));
    else if (name === 'huge') response.end(Buffer.alloc(50_000_000));
    else if (name === 'drips') response.socket!.write('HT');
    else if (name !== 'hangs') response.end('secret body');
  };

  function configuration(): string {
    const { http, https, other, app, closed } = ports;
    const secure = (names: string, to = `127.0.0.1:${app}`) =>
      `server { listen 127.0.0.1:${https} ssl; server_name ${names}; location / { proxy_pass http://${to}; } }`;
    const temporary = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map(
      (one) => `${one}_temp_path ${path(one)};`,
    );
    node.write('tls.conf', `ssl_certificate ${path('wiki.pem')}; ssl_certificate_key ${path('wiki.pem')};`);
    node.write(
      'sites/all.conf',
      `${['login', 'circle', 'endless', 'huge', 'drips', 'hangs'].map((name) => secure(`${name}.example.org`)).join('\n')}
      ${secure('dead.example.org', 'gone')}
      ${secure('*.wild.example.org')}
      ${secure('"~^(?<n>[a-z]{2})\\.example\\.net$"')}
      server { listen 127.0.0.1:${https} ssl; server_name Wiki.example.org www.example.org; include tls.conf;
        location / { proxy_pass http://127.0.0.1:${app}/; } }
      server { listen 127.0.0.1:${http}; server_name www.example.org wiki.example.org; return 301 https://$host/; }
      server { listen 127.0.0.1:${http} default_server; server_name _; return 444; }
      server { listen 127.0.0.1:${http}; server_name plain.example.org; location / { proxy_pass http://127.0.0.1:${app}; } }
      server { listen 127.0.0.1:${other} proxy_protocol; server_name balanced.example.org; }
      upstream gone { server 127.0.0.1:${closed}; }`,
    );
    return `pid ${path('nginx.pid')};
      error_log stderr emerg; daemon off; events {}
      http { access_log off; ${temporary.join(' ')} proxy_set_header Host $host; proxy_buffering off;
        ssl_certificate ${path('shared.pem')}; ssl_certificate_key ${path('shared.pem')}; include sites/*.conf; }`;
  }

  beforeAll(async () => {
    node = openNode();
    for (const name of ['http', 'https', 'other', 'closed'] as const) ports[name] = await listening();
    await Promise.all(servers.splice(0).map((server) => once(server.close(), 'close')));
    ports.app = await listening(application);
    node.guest(101, 'hostname: proxy\n');
    for (const folder of ['bin', 'sites']) mkdirSync(path(folder));
    certificate('shared', 80);
    certificate('wiki', 5);
    node.write('nginx.conf', configuration());
    // The container is this machine, with an nginx that has files of its own.
    copyFileSync(path('lxc-attach'), path('bin/nginx'));
    node.write('bin/nginx', `#!/bin/sh\nexec /usr/sbin/nginx -e stderr -c ${path('nginx.conf')} "$@"\n`);
    node.write('lxc-attach', `#!/bin/sh\nshift 4\nexec env -i PATH=${path('bin')}:/usr/bin:/bin "$@"\n`);
    nginx = spawn(path('bin/nginx'), { stdio: 'inherit' });
    await vi.waitUntil(() => existsSync(path('nginx.pid')) && node.read('nginx.pid') !== '', { timeout: 20_000 });
  });
  afterAll(async () => {
    if (nginx?.exitCode === null && nginx.kill()) await once(nginx, 'exit');
    for (const server of servers) server.close().closeAllConnections();
    node?.remove();
  });

  async function facts() {
    const { answer } = await node.ask('system.facts', { ask: { sites: { vmid: 101 } } });
    expect(answer.result.answers.sites).toMatchObject({ state: 'ok' });
    return answer.result.answers.sites.facts;
  }
  const short = (name: string) => name.replace(/\.example\.org:\d+$/, '');
  const watch = new DetectorDriver();
  let at = Math.floor(Date.now() / 1000);

  /** What is posted when nginx answers so for three minutes. */
  function posted(answer: unknown): string[] {
    at += 180;
    return [at - 120, at - 60, at]
      .flatMap((time) => [...watch.sees('ssh:ovh1/sites', answer, time), ...watch.waits(time)])
      .filter(({ incident }) => incident.startsWith('web/'))
      .map(({ text }) => text.replace(/:\d{4,5}\b/g, '').replace(/\d{4}-\d\d-\d\d/g, 'DAY'));
  }

  test('are each asked once, and only a status and dates leave the proxy', async () => {
    certificate('wiki', 90);
    const answer = await facts();
    const { sites, skipped } = proxyAnswerSchema.parse(answer);
    const said = sites.map(({ name, status, failure, upstream }) => [short(name), status ?? failure, upstream?.reach]);
    expect(said.map((one) => one.join(' ').trim())).toEqual([
      ...['login 401 open', 'circle 302', 'endless 200', 'huge 200', 'drips silent open', 'hangs silent open'],
      ...['dead 502 refused', '*.wild 200', 'wiki 200', 'plain 200'],
    ]);
    expect(sites.filter(({ otherName }) => otherName).map(({ name }) => short(name))).toEqual(['*.wild']);
    expect(skipped.map(({ why }) => why)).toEqual(['pattern', 'listen']);
    expect(requested.filter((one) => !one.endsWith(' /'))).toEqual([]);
    expect(JSON.stringify(answer)).not.toMatch(/secret|PRIVATE|MII/);
    const days = (ends = 0) => Math.round((ends - at) / DAY);
    const dates = sites.map(({ name, certificate, fileEnds }) => [
      short(name),
      days(certificate?.ends),
      days(fileEnds),
    ]);
    expect(dates).toEqual(
      expect.arrayContaining([
        ['wiki', 5, 90],
        ['hangs', 80, 80],
      ]),
    );
    const cards = posted(answer);
    expect(cards.map((text) => text.split('\n')[0])).toEqual([
      'Certificate expires on DAY: wiki.example.org',
      ...['dead', 'drips', 'hangs'].map((name) => `Site DOWN: ${name}.example.org`),
    ]);
    expect(cards[0]).toContain('pct exec 101 -- nginx -s reload');
  });

  test('serve the renewed certificate after the line of the card, and those that were removed are no longer seen', async () => {
    node.write('sites/all.conf', node.read('sites/all.conf').replace(/.*(drips|hangs|dead)\.example.*/g, ''));
    execFileSync(path('bin/nginx'), ['-s', 'reload'], { stdio: 'ignore' });
    const isRenewed = async () =>
      (await facts()).sites.every(
        (one: { certificate?: { ends: string }; fileEnds?: string }) => one.certificate?.ends === one.fileEnds,
      );
    await expect.poll(isRenewed, { timeout: 20_000 }).toBe(true);
    expect(posted(await facts())).toEqual([
      'A renewed certificate is served for wiki.example.org',
      ...['dead', 'drips', 'hangs'].map((name) => `${name}.example.org was removed`),
    ]);
    expect(watch.news.slice(-4).map(({ unseen }) => unseen)).toEqual([undefined, true, true, true]);
  });

  test('are one card when nginx has ended', async () => {
    nginx.kill();
    await once(nginx, 'exit');
    expect(posted(await facts())).toEqual([expect.stringMatching(/^Proxy DOWN: 101.*\nnginx does not run\./)]);
  });

  test('are unknown while nginx refuses its files, whose words stay in the proxy', async () => {
    node.write('sites/new.conf', 'secret-token;');
    expect(await facts()).toMatchObject({ valid: false, sites: [] });
    expect(JSON.stringify(await facts())).not.toContain('secret');
  });
});
