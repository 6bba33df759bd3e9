import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { chmodSync, copyFileSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer, get as httpGet, type Server } from 'node:http';
import { get as httpsGet } from 'node:https';
import { type AddressInfo, createServer as createTcp } from 'node:net';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { type NodeWorld, openNode } from '../adapters/ssh/agent/world.ts';

/** Web sites behind a real nginx, made by the real program of a node; only certbot is a stand-in (web/certbot). */
const parts = join(import.meta.dirname, 'web');

function unfit(): string | undefined {
  const missing = ['/usr/sbin/nginx', '/usr/bin/openssl', '/usr/bin/unshare'].filter((path) => !existsSync(path));
  const why =
    process.getuid?.() !== 0
      ? 'only root can give nginx files of its own'
      : missing.length > 0
        ? `missing: ${missing.join(', ')}`
        : undefined;
  if (why === undefined) return undefined;
  if (process.env['BASCULE_CI'] === '1') throw new Error(`the tests of web sites must run in CI: ${why}`);
  console.log(`the tests of web sites are skipped: ${why}`);
  return why;
}

const listening = (server: { address(): unknown }): number => (server.address() as AddressInfo).port;
const freePort = (): Promise<number> =>
  new Promise((resolve) => {
    const server = createTcp().listen(0, '127.0.0.1', () => {
      const port = listening(server);
      server.close(() => resolve(port));
    });
  });

describe.skipIf(unfit() !== undefined)('a web site behind nginx', () => {
  let node: NodeWorld;
  let container: ChildProcess;
  let backend: Server;
  let [http, https] = [0, 0];

  const shop = (flags: string) =>
    `server { listen 127.0.0.1:${http}${flags}; server_name shop.example.org; return 200 "the shop"; }\n`;

  beforeAll(async () => {
    [http, https] = [await freePort(), await freePort()];
    backend = createServer((_request, response) => response.end('the wiki'));
    await new Promise<void>((resolve) => backend.listen(0, '127.0.0.1', resolve));
    node = openNode();
    node.guest(103, 'hostname: proxy\n');
    mkdirSync(join(node.folder, 'bin'));
    copyFileSync(join(parts, 'certbot'), join(node.folder, 'bin/certbot'));
    // Nobody else's DNS is asked.
    writeFileSync(join(node.folder, 'bin/getent'), '#!/bin/sh\necho "203.0.113.10    STREAM $2"\n', { mode: 0o755 });
    node.write('http-port', `${http}\n`);
    node.write('other.conf', shop(' default_server'));
    container = spawn('unshare', ['-m', join(parts, 'container.sh'), node.folder], {
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    await new Promise<void>((resolve, reject) => {
      container.stdout!.on('data', (text) => String(text).includes('ready') && resolve());
      container.on('exit', (code) => reject(new Error(`the container ended with ${code}`)));
    });
    const attach = join(node.folder, 'lxc-attach');
    const path = 'PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';
    writeFileSync(attach, `#!/bin/sh\nshift 4\nexec nsenter -m -t ${container.pid} env -i ${path} "$@"\n`);
    chmodSync(attach, 0o755);
  });
  afterAll(async () => {
    backend?.close();
    if (container?.exitCode === null) {
      await node.call({ v: 1, id: 'x', verb: 'hello', args: {} });
      spawn('nsenter', ['-m', '-t', String(container.pid), 'nginx', '-s', 'stop']).on('exit', () => container.kill());
      await new Promise((resolve) => container.on('exit', resolve));
    }
    node?.remove();
  });

  // The node takes no loopback address, so the template has it, and nothing connects to the address of the site.
  const template = (more = '') => `server {
    listen 127.0.0.1:${http};
    server_name {domain};
    {challenge}
    location / { return 301 https://$host$request_uri; }
}
# https
server {
    listen 127.0.0.1:${https} ssl;
    server_name {domain};
    ssl_certificate {certificate};
    ssl_certificate_key {key};
    location / { proxy_pass http://127.0.0.1:{port}; }
${more}}
`;
  const about = { vmid: 103, domain: 'wiki.example.org' };
  const site = (more: object = {}) => ({
    ...about,
    ...{
      marker: 'bascule:run-1',
      guest: 117,
      owner: 'BC:24:11:00:01:17',
      address: '192.0.2.117',
      port: listening(backend),
      https: false,
    },
    template: template(),
    ...more,
  });
  const done = async (verb: string, args: object, mode = 'run') => {
    const { answer } = await node.ask(verb, args, mode);
    expect(answer.error).toBeUndefined();
    return answer.result;
  };
  const why = async (verb: string, args: object): Promise<string> => (await node.ask(verb, args)).answer.error?.why;
  const file = () => join(node.folder, 'etc/nginx/conf.d/bascule-wiki.example.org.conf');

  const inProxy = (name: string) => join(node.folder, 'etc/nginx', name);
  const makeCertificate = (name: string, names: string) => {
    const request = '-x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=wiki'.split(' ');
    const files = ['-keyout', inProxy(`${name}.key`), '-out', inProxy(`${name}.pem`)];
    execFileSync('openssl', ['req', ...request, '-addext', `subjectAltName=${names}`, ...files], { stdio: 'ignore' });
  };

  /** What a browser gets. */
  const opens = (host: string, secure = false, auth?: string): Promise<string> =>
    new Promise((resolve, reject) => {
      const options = {
        host: '127.0.0.1',
        port: secure ? https : http,
        headers: { host },
        auth,
        agent: false,
      } as const;
      const tls = { servername: host, rejectUnauthorized: false };
      (secure ? httpsGet({ ...options, ...tls }) : httpGet(options))
        .on('response', (response) => {
          let text = `${response.statusCode} `;
          response.on('data', (more) => (text += more)).on('end', () => resolve(text));
        })
        .on('error', reject);
    });

  test('is asked for only where its port answers', async () => {
    const ask = { ...about, address: '127.0.0.1', port: listening(backend) };
    expect(await done('proxy.reach', ask)).toEqual({ vmid: 103, addresses: ['203.0.113.10'], open: true });
    expect(await done('proxy.reach', { ...ask, port: await freePort() })).toMatchObject({ open: false });
  });

  test('is reached over http, gets a certificate by its own challenge, and then has https', async () => {
    expect(await done('proxy.site', site())).toMatchObject({ changed: true });
    // After a reload, an old worker of nginx may still take a connection.
    await expect.poll(() => opens('wiki.example.org'), { timeout: 10_000 }).toMatch(/^301/);
    expect(await done('proxy.certificate', about)).toMatchObject({ changed: true });
    expect(await done('proxy.site', site({ https: true }))).toMatchObject({ https: true });
    expect(await opens('wiki.example.org', true)).toBe('200 the wiki');
    expect(await opens('shop.example.org')).toBe('200 the shop');
    const { sites, names } = await done('proxy.sites', { vmid: 103 });
    expect(sites).toMatchObject([{ domain: 'wiki.example.org', guest: 117, https: true, edited: false }]);
    expect(names).toContainEqual({ name: 'shop.example.org', file: '/etc/nginx/conf.d/other.conf' });
  });

  test('is pointed elsewhere and back under its marker with the same certificate, and the probe knows its template', async () => {
    const other = createServer((_request, response) => response.end('the new wiki'));
    onTestFinished(() => void other.close());
    await new Promise<void>((resolve) => other.listen(0, '127.0.0.1', resolve));
    const certificate = () =>
      readFileSync(join(node.folder, 'etc/letsencrypt/live/bascule-wiki.example.org/fullchain.pem'), 'utf8');
    const before = certificate();
    const stateWith = async (text: string) =>
      (await done('proxy.site', site({ https: true, template: text }), 'probe')).state;
    expect([await stateWith(template()), await stateWith(template('deny all;'))]).toEqual(['partial', 'absent']);

    const elsewhere = site({ https: true, guest: 118, port: listening(other) });
    await done('proxy.site', elsewhere, 'dry-run');
    await done('proxy.site', elsewhere);
    await expect.poll(() => opens('wiki.example.org', true), { timeout: 10_000 }).toBe('200 the new wiki');
    await done('proxy.site', site({ https: true }));
    await expect.poll(() => opens('wiki.example.org', true), { timeout: 10_000 }).toBe('200 the wiki');
    expect(certificate()).toBe(before);
  });

  test('is gone with its certificate once it is removed, and nothing else is', async () => {
    expect(await done('proxy.remove', about)).toMatchObject({ changed: true });
    // The only one left answers for all.
    await expect.poll(() => opens('wiki.example.org'), { timeout: 10_000 }).toBe('200 the shop');
    expect([file(), join(node.folder, 'etc/letsencrypt/live/bascule-wiki.example.org')].map(existsSync)).toEqual([
      false,
      false,
    ]);
    await expect
      .poll(() => opens('wiki.example.org', true).catch(String), { timeout: 10_000 })
      .toContain('ECONNREFUSED');
  });

  test('that would get the requests for unlisted names from another site is refused, already in the plan', async () => {
    const other = join(node.folder, 'etc/nginx/conf.d/other.conf');
    writeFileSync(other, shop(''));
    const { answer } = await node.ask('proxy.site', site(), 'dry-run');
    const whenRun = await why('proxy.site', site());
    writeFileSync(other, shop(' default_server'));
    expect(answer.error).toMatchObject({
      why: `it would get all requests on 127.0.0.1:${http} for names that no site lists, and those go to shop.example.org now`,
      next: `in CT 103, add default_server to the listen lines of shop.example.org for 127.0.0.1:${http}`,
    });
    expect(whenRun).toBe(answer.error.why);
    expect(existsSync(file())).toBe(false);
  });

  test('leaves the requests for unlisted names with a site that is marked as the default', async () => {
    await done('proxy.site', site());
    await expect.poll(() => opens('wiki.example.org'), { timeout: 10_000 }).toMatch(/^301/);
    expect(await opens('example.org')).toBe('200 the shop');
    await done('proxy.remove', about);
  });

  test('answers no other name on a port that it has alone, nor does the one that is left when the first has gone', async () => {
    const second = { ...about, domain: 'zoo.example.org' };
    for (const each of [about, second]) {
      await done('proxy.site', site(each));
      await done('proxy.certificate', each);
      await done('proxy.site', site({ ...each, https: true }));
    }
    expect(await opens('zoo.example.org', true)).toBe('200 the wiki');
    await expect(opens('other.example.org', true)).rejects.toThrow('socket hang up');
    await done('proxy.remove', about);
    await expect.poll(() => opens('wiki.example.org', true).catch(String), { timeout: 10_000 }).toContain('hang up');
    expect(await opens('zoo.example.org', true)).toBe('200 the wiki');
    await done('proxy.remove', second);
  });

  test('with a wildcard and a password is served with the certificate of its template, if that has all names', async () => {
    makeCertificate('own', 'DNS:*.example.org,DNS:*.wiki.example.org');
    const own = template('auth_basic wiki; auth_basic_user_file /etc/nginx/people;\n')
      .replace('# https\n', '')
      .replace('{certificate}', '/etc/nginx/own.pem')
      .replace('{key}', '/etc/nginx/own.key');
    const wildcard = site({ template: own, aliases: ['*.wiki.example.org'] });
    expect(await why('proxy.site', { ...wildcard, aliases: ['*.example.net'] })).toBe(
      'the certificate of its template, /etc/nginx/own.pem, is not for *.example.net',
    );
    expect(await why('proxy.site', wildcard)).toContain('the file /etc/nginx/people is missing');
    writeFileSync(inProxy('people'), 'olga:{PLAIN}sesame\n', { mode: 0o644 });
    await done('proxy.site', wildcard);
    await expect.poll(() => opens('fr.wiki.example.org', true), { timeout: 10_000 }).toMatch(/^401/);
    expect(await opens('fr.wiki.example.org', true, 'olga:sesame')).toBe('200 the wiki');
    const { answers } = await done('system.facts', { ask: { sites: { vmid: 103 } } });
    expect(answers.sites.facts).toMatchObject({ skipped: [] });
    expect(answers.sites.facts.sites[0]).toMatchObject({ status: 401, upstream: { reach: 'open' } });
    await done('proxy.remove', about);
  });

  test.each([
    ['its certificate in a file that it includes', ' ssl; include /etc/nginx/snakeoil.conf;'],
    ['the older ssl on', '; ssl on; ssl_certificate /etc/nginx/plain.pem; ssl_certificate_key /etc/nginx/plain.key;'],
  ])('whose template has %s is served over https', async (_kind, tls) => {
    makeCertificate('plain', 'DNS:wiki.example.org');
    const snippet = 'ssl_certificate /etc/nginx/plain.pem; ssl_certificate_key /etc/nginx/plain.key;\n';
    writeFileSync(inProxy('snakeoil.conf'), snippet);
    const own = `server { listen 127.0.0.1:${https}${tls} server_name {domain}; return 200 "own"; }\n`;
    await done('proxy.site', site({ template: own }));
    const answer = await opens('wiki.example.org', true).catch(String);
    await done('proxy.remove', about);
    expect(answer).toBe('200 own');
  });

  test('at a rate limit names the time to wait, also with the certbot that crashes over it', async () => {
    const { answer } = await node.ask('proxy.certificate', { ...about, domain: 'limited.example.org' });
    expect(answer.error).toMatchObject({
      why: 'Let\'s Encrypt gives no certificate for it now: too many certificates (50) already issued for "example.org" in the last 168h0m0s, retry after 2027-01-14 09:00:00 UTC',
      next: 'ask again after 2027-01-14 09:00:00 UTC',
    });
  });

  test('that nginx refuses leaves no file, and the others go on', async () => {
    const broken = site({ template: template().replace('return 301', 'retrun 301') });
    expect(await why('proxy.site', broken)).toContain('nginx refuses the site: unknown directive "retrun" in');
    expect(existsSync(file())).toBe(false);
    expect(await opens('shop.example.org')).toBe('200 the shop');
  });

  test('without the challenge gets no certificate, and says why in certbot’s words', async () => {
    await done('proxy.site', site({ template: template().replace('{challenge}', '') }));
    expect(await why('proxy.certificate', about)).toContain(
      "Let's Encrypt could not check the domain: 127.0.0.1: Invalid response from http://wiki.example.org/",
    );
    await done('proxy.remove', about);
  });

  test('whose port another program holds is found out, although nginx -t passes', async () => {
    const other = createTcp();
    await new Promise<void>((resolve) => other.listen(0, '127.0.0.1', resolve));
    const taken = site({
      template: template().replace(`listen 127.0.0.1:${http}`, `listen 127.0.0.1:${listening(other)}`),
    });
    expect(await why('proxy.site', taken)).toMatch(
      /nginx goes on with its old configuration: bind\(\) to 127\.0\.0\.1:\d+ failed \(98: Address already in use\)/,
    );
    other.close();
    expect(existsSync(file())).toBe(false);
    expect(await opens('shop.example.org')).toBe('200 the shop');
    expect(readFileSync(join(node.folder, 'etc/nginx/conf.d/other.conf'), 'utf8')).toContain('the shop');
  });
});
