import { readFileSync } from 'node:fs';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { expectFacts, told, until } from './asking.ts';
import { type Container, container } from './container.ts';

/** A proxy with real nginx, which also plays the guest behind it on port 8080. Each test goes on from the one before. */

const vmid = 701;
const domain = 'wiki.example.org';
const about = { vmid, domain };
const upstream = { address: '10.1.0.117', port: 8080 };
const template = readFileSync(new URL('../../../adapters/simulator/demo-site.conf', import.meta.url), 'utf8');
const aliases = ['www.example.org'];
const guest = { guest: 117, owner: 'BC:24:11:00:01:17' };
const site = { ...about, ...upstream, ...guest, aliases, marker: 'bascule:run-1', template };
const LIVE = `/etc/letsencrypt/live/bascule-${domain}`;
const BEHIND = '/etc/nginx/conf.d/behind.conf';

let ct: Container;
const get = (scheme: string, port: number, name = domain) =>
  ct.sh(`curl -sk -w '%{http_code}' --resolve ${name}:${port}:127.0.0.1 ${scheme}://${name}/ || true`);
const sites = (name: string, facts: object) => expectFacts(name, 'sites', { vmid }, facts);

beforeAll(async () => {
  ct = await container(vmid);
  await ct.start();
  await ct.sh(`echo '203.0.113.10 ${domain}.' >> /etc/hosts
    echo 'nameserver 127.0.0.1' > /etc/resolv.conf
    ip address add ${upstream.address}/32 dev lo
    rm /etc/nginx/sites-enabled/default
    echo 'server { listen 8080; return 200 "the wiki "; }' > ${BEHIND}
    nginx > /dev/null 2>&1`);
});
afterAll(() => ct.remove());

test('the proxy tells where a name leads and whether a port is open', async () => {
  const reached = await told('proxy/reach', 'proxy.reach', { ...about, ...upstream });
  expect(reached).toEqual({ vmid, addresses: ['203.0.113.10'], open: true });
  const nowhere = { vmid, domain: 'wiki.example.net', address: '127.0.0.1', port: 81 };
  expect(await told('proxy/reach-nothing', 'proxy.reach', nowhere)).toEqual({ vmid, addresses: [], open: false });
});

test('no site leads to an address that the node has', async () => {
  const refused = await told('proxy/site-of-node', 'proxy.site', { ...site, address: '10.0.2.15', https: false });
  expect(refused).toMatchObject({ kind: 'forbidden', why: '10.0.2.15 belongs to a node' });
});

test('a site is served without https; with it but without a certificate, what stood there is back', async () => {
  expect(await told('proxy/site', 'proxy.site', { ...site, https: false })).toMatchObject({ changed: true });
  expect(await get('http', 80)).toMatch(/301$/);
  const refused = await told('proxy/site-no-certificate', 'proxy.site', { ...site, https: true });
  expect(refused).toMatchObject({ kind: 'refused', why: expect.stringContaining('cannot load certificate') });
  expect(await ct.sh(`nginx -t; cat /etc/nginx/conf.d/bascule-${domain}.conf`)).not.toContain('443');
});

test('no certificate is promised without certbot', async () => {
  const refused = await told('proxy/certificate-no-certbot', 'proxy.certificate', about);
  expect(refused).toMatchObject({ kind: 'unavailable', why: `CT ${vmid} has no certbot` });
});

test('with a certificate it is served over https, and is seen with the end of that certificate', async () => {
  const printed = await ct.sh(`mkdir -p ${LIVE}; cd ${LIVE}
    openssl req -x509 -newkey ed25519 -nodes -subj /CN=${domain} -days 90 -keyout privkey.pem -out fullchain.pem
    openssl x509 -in fullchain.pem -noout -enddate`);
  const ends = new Date(printed.split('=')[1]!).toISOString().replace('.000', '');
  await told('proxy/site-https', 'proxy.site', { ...site, https: true });
  await expect.poll(() => get('https', 443), { timeout: 60_000 }).toBe('the wiki 200');
  expect(await get('https', 443, 'www.example.org')).toBe('the wiki 200');
  // It is the only site on both ports, and still answers no other name.
  expect([await get('http', 80, 'other.example.org'), await get('https', 443, 'other.example.org')]).toEqual([
    '000',
    '000',
  ]);
  const listed = await told('proxy/sites', 'proxy.sites', { vmid });
  expect(listed).toMatchObject({ sites: [{ domain, aliases, https: true, edited: false }], names: [] });
  const seen = { name: domain, tls: true, status: 200, certificate: { ends }, fileEnds: ends, upstream };
  await sites('sites/served', { valid: true, runs: true, sites: [seen] });
});

test('a site whose guest refuses is seen to fail for that reason', async () => {
  await ct.sh(`rm ${BEHIND}; nginx -s reload; ${until('! curl -s -o /dev/null 127.0.0.1:8080')}`);
  await sites('sites/guest-refuses', { sites: [{ status: 502, upstream: { ...upstream, reach: 'refused' } }] });
});

test('a configuration that nginx refuses is told, and nothing is removed from it', async () => {
  await ct.sh(`echo 'server {' > ${BEHIND}`);
  await sites('sites/invalid', { valid: false, runs: true });
  const refusal = { kind: 'conflict', why: expect.stringContaining('unexpected end of file') };
  expect(await told('proxy/sites-invalid', 'proxy.sites', { vmid })).toMatchObject(refusal);
  expect(await told('proxy/remove-invalid', 'proxy.remove', about)).toMatchObject(refusal);
  await ct.sh(`rm ${BEHIND}`);
});

test('without nginx running a site is refused, and can be removed all the same', async () => {
  await ct.sh(`nginx -s stop; ${until('[ ! -e /run/nginx.pid ]')}`);
  await sites('sites/stopped', { valid: true, runs: false, sites: [{ failure: 'refused' }] });
  await ct.sh(`mv ${LIVE} /root/certificate; sed -i 's|${LIVE}|/root/certificate|g' /etc/nginx/conf.d/*.conf`);
  expect(await told('proxy/remove', 'proxy.remove', about)).toEqual({ ...about, changed: true });
  expect(await ct.sh('ls /etc/nginx/conf.d')).toBe('');
});
