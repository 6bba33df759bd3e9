import { describe, expect, test } from 'vitest';
import { isNodeCall, type Plan } from '../../../src/core/plans/plan.ts';
import { goldenPlan, planOf, refusalOf } from '../../support/commands/call-command.ts';
import { type FakeWorld, fourNodes } from '../../support/commands/fake-cluster-reader.ts';
import { around, proxy, type Seen, site, wanted } from './fake-sites.ts';

const add = (seen: Seen = {}, world = fourNodes()) => planOf('proxy add', wanted, world, around(seen));
const refused = (seen: Seen, options = {}, world: FakeWorld = fourNodes()) =>
  refusalOf('proxy add', { ...wanted, ...options }, world, around(seen));
const verbs = ({ steps }: Plan) => steps.map(({ call }) => isNodeCall(call) && `${call.node} ${call.verb}`);

describe('proxy add', () => {
  test('plans a site of its own, the certificate, then https', async () => {
    const plan = await add();
    expect(verbs(plan)).toEqual(['ovh2 proxy.site', 'ovh2 proxy.certificate', 'ovh2 proxy.site']);
    const { text, file } = goldenPlan('proxy add', plan);
    await expect(text).toMatchFileSnapshot(file);
  });

  test('without a certificate in the template there is one step', async () => {
    const plan = await add({ rules: { template: { ...proxy.template, https: false } } });
    expect(verbs(plan)).toEqual(['ovh2 proxy.site']);
    expect(plan.observations).toContainEqual({ label: 'Certificate', value: 'none, as the template says' });
  });

  test('refuses a name that another site has, whoever made it', async () => {
    expect(
      await refused({ sites: [{ ...site, guest: 110 }] }, { domain: 'wiki.example.org,a.example.org' }),
    ).toMatchObject({
      why: 'It is published already, for port 8080 of guest 110',
    });
    const file = '/etc/nginx/sites-enabled/wiki';
    expect(await refused({ names: [{ name: 'wiki.example.org', file }] })).toMatchObject({
      why: `Another site of the proxy has this name, in ${file}`,
    });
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

  test('refuses a name that leads nowhere or elsewhere, also with one of its addresses', async () => {
    expect(await refused({ reached: { addresses: [] } })).toMatchObject({
      why: 'DNS knows no address of wiki.example.org',
      next: 'add a DNS record that leads to 203.0.113.10, then wait some minutes',
    });
    expect(await refused({ reached: { addresses: ['203.0.113.10', '2001:db8::1'] } })).toMatchObject({
      why: 'wiki.example.org leads to 2001:db8::1, which is not the proxy',
    });
    const plan = await add({ rules: { addresses: [] }, reached: { addresses: ['198.51.100.7'] } });
    expect(plan.observations[0]?.value).toBe('198.51.100.7; whether that is the proxy was not checked');
  });

  test('refuses a port that does not answer, and a container that is stopped or without an address', async () => {
    expect(await refused({ reached: { open: false } })).toMatchObject({
      why: 'Port 8080 of 103 robotoff does not answer the proxy, at 10.1.0.103',
    });
    const world = fourNodes();
    world.guests[0] = { ...world.guests[0]!, networks: [{ name: 'eth0', ip: 'dhcp' }] };
    expect(await refused({}, {}, world)).toMatchObject({
      why: expect.stringContaining('has got no address from its network yet'),
    });
    world.guests[0] = { ...world.guests[0]!, status: 'stopped' };
    expect(await refused({}, {}, world)).toMatchObject({ why: '103 robotoff is stopped' });
  });

  test('refuses the proxy itself, and says what the config lacks', async () => {
    expect(await refused({}, { vmid: '117' })).toMatchObject({ why: '117 wiki is the proxy itself' });
    expect(await refusalOf('proxy add', wanted, fourNodes())).toMatchObject({
      why: 'The config names no reverse proxy',
    });
  });
});

test('whoever destroys a container reads which domains still lead to it', async () => {
  const facts = async (guest: number) =>
    (await planOf('ct destroy', { vmid: '110' }, fourNodes(), around({ sites: [{ ...site, guest }] }))).observations;
  const about = (all: Plan['observations']) => all.find(({ label }) => label === 'Web sites')?.value;
  expect(about(await facts(110))).toMatch(/^wiki.example.org: still published after that/);
  expect(about(await facts(103))).toBeUndefined();
});
