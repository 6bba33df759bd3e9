import { existsSync, readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { isNodeCall, type Plan } from '../../../src/core/plans/plan.ts';
import { goldenPlan, planOf, refusalOf } from '../../support/commands/call-command.ts';
import { type FakeWorld, fourNodes } from '../../support/commands/fake-cluster-reader.ts';
import { around, proxy, type Seen, site, wanted } from './fake-sites.ts';
import { openWithProxy, siteFile } from './sample-proxy.ts';

const add = (seen: Seen = {}, world = fourNodes()) => planOf('proxy add', wanted, world, around(seen));
const refused = (seen: Seen, options = {}, world: FakeWorld = fourNodes()) =>
  refusalOf('proxy add', { ...wanted, ...options }, world, around(seen));
const why = async (...given: Parameters<typeof refused>) => (await refused(...given)).why;
const verbs = ({ steps }: Plan) => steps.map(({ call }) => isNodeCall(call) && `${call.node} ${call.verb}`);

describe('proxy add', () => {
  test('plans a site of its own, the certificate, then https', async () => {
    const plan = await add();
    expect(verbs(plan)).toEqual(['ovh2 proxy.site', 'ovh2 proxy.certificate', 'ovh2 proxy.site']);
    const { text, file } = goldenPlan('proxy add', plan);
    await expect(text).toMatchFileSnapshot(file);
  });

  test('requests no certificate if the template has no {certificate}', async () => {
    const plan = await add({ rules: { template: { ...proxy.template, https: false } } });
    expect(verbs(plan)).toEqual(['ovh2 proxy.site']);
    expect(plan.observations).toContainEqual({ label: 'Certificate', value: 'none, as the template says' });
  });

  test('publishes a wildcard only with a template that names a certificate of its own', async () => {
    const names = { domain: 'example.org,*.example.org' };
    expect(await why({}, names)).toContain('checks a wildcard only through DNS');
    const template = { ...proxy.template, text: 'ssl_certificate /etc/own.pem;', https: false };
    const plan = await planOf('proxy add', { ...wanted, ...names }, fourNodes(), around({ rules: { template } }));
    expect([verbs(plan), plan.intent['ownCertificate']]).toEqual([['ovh2 proxy.site'], true]);
  });

  test('refuses a name that another site has, whoever made it', async () => {
    const taken = await why({ sites: [{ ...site, guest: 110 }] }, { domain: 'wiki.example.org,a.example.org' });
    expect(taken).toBe('It is published already, for port 8080 of guest 110');
    const file = '/etc/nginx/sites-enabled/wiki';
    expect(await why({ names: [{ name: 'wiki.example.org', file }] })).toBe(
      `Another site of the proxy has this name, in ${file}`,
    );
  });

  test('says which site with a wildcard loses the name', async () => {
    const names = ['*.example.org', '*.ample.org'].map((name) => ({ name, file: '/etc/nginx/conf.d/all.conf' }));
    expect((await add({ names })).risks).toEqual([
      {
        code: 'takes-over-site',
        says: 'Until now, *.example.org in /etc/nginx/conf.d/all.conf answers for wiki.example.org. The new site takes over.',
      },
    ]);
    expect((await add({ names: names.slice(1) })).risks).toEqual([]);
  });

  test('refuses a domain unless all its DNS records point to the proxy', async () => {
    expect(await refused({ reached: { addresses: [] } })).toMatchObject({
      why: 'DNS knows no address of wiki.example.org',
      next: 'add a DNS record that leads to 203.0.113.10, then wait some minutes',
    });
    expect(await why({ reached: { addresses: ['203.0.113.10', '2001:db8::1'] } })).toBe(
      'wiki.example.org leads to 2001:db8::1, which is not the proxy',
    );
    const plan = await add({ rules: { addresses: [] }, reached: { addresses: ['198.51.100.7'] } });
    expect(plan.observations[0]?.value).toBe('198.51.100.7; whether that is the proxy was not checked');
  });

  test('refuses a port that does not answer, and a container that is stopped or without an address', async () => {
    expect(await why({ reached: { open: false } })).toBe(
      'Port 8080 of 103 robotoff does not answer the proxy, at 10.1.0.103',
    );
    const world = fourNodes();
    world.guests[0] = { ...world.guests[0]!, networks: [{ name: 'eth0', ip: 'dhcp' }] };
    expect(await why({}, {}, world)).toContain('has got no address from its network yet');
    world.guests[0] = { ...world.guests[0]!, status: 'stopped' };
    expect(await refused({}, {}, world)).toMatchObject({ why: '103 robotoff is stopped' });
  });

  test('refuses the proxy itself, and says what the config lacks', async () => {
    expect(await refused({}, { vmid: '117' })).toMatchObject({ why: '117 wiki is the proxy itself' });
    expect((await refusalOf('proxy add', wanted, fourNodes())).why).toBe('The config names no reverse proxy');
  });
});

test('whoever destroys a container reads which domains still lead to it', async () => {
  const facts = async (guest: number) =>
    (await planOf('ct destroy', { vmid: '110' }, fourNodes(), around({ sites: [{ ...site, guest }] }))).observations;
  const about = (all: Plan['observations']) => all.find(({ label }) => label === 'Web sites')?.value;
  expect(about(await facts(110))).toMatch(/^wiki.example.org: still published after that/);
  expect(about(await facts(103))).toBeUndefined();
});

test('a web site is published with a certificate, listed, and taken off again', async () => {
  const world = await openWithProxy();
  await world.alice.says('proxy add https://wiki.example.org/ 117 80');
  const asked = await world.oscar.reads('publish wiki.example.org: port 80 of CT 117 wiki');
  expect(asked).toContain('Everybody who can reach the proxy can then open port 80 of 117 wiki.');
  expect(asked).toContain('leads to the proxy, 203.0.113.10');
  await world.oscar.clicks('Approve', 'wiki.example.org');
  await world.alice.reads('Published: https://wiki.example.org is 117 wiki');
  expect(readFileSync(siteFile(world), 'utf8')).toContain('proxy_pass http://10.1.0.117:80;');

  await world.alice.says('proxy list');
  expect(await world.alice.reads('1 web site: proxy 101 proxy')).toContain('https');
  await world.alice.says('proxy add wiki.example.org,www.example.org 102 80');
  await world.alice.reads('It is published already, for port 80 of guest 117');

  await world.alice.says('proxy remove wiki.example.org');
  await world.oscar.clicks('Approve', 'remove wiki.example.org');
  await world.alice.reads('Removed from the proxy: wiki.example.org');
  expect(existsSync(siteFile(world))).toBe(false);
});

test('if Let’s Encrypt gives no certificate, the site is removed from nginx, and the card says when to retry', async () => {
  const world = await openWithProxy();
  world.simulator.nodeProgram('ovh1').outside.certbot = () => ({
    why: "Let's Encrypt gives no certificate for it now: too many certificates (5) already issued",
    next: 'ask again after 2026-12-27 01:06:44 UTC',
  });
  await world.alice.says('proxy add wiki.example.org 117 80');
  await world.oscar.clicks('Approve', 'wiki.example.org');
  const told = await world.alice.reads('FAILED, undone', 'wiki.example.org');
  expect(told).toContain("Let's Encrypt gives no certificate for it now");
  expect(told).toContain('ask again after 2026-12-27 01:06:44 UTC');
  expect(existsSync(siteFile(world))).toBe(false);
  expect(world.simulator.effects.all.map(({ kind }) => kind)).toEqual(['proxy.site', 'proxy.remove']);
});
