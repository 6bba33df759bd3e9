import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, test } from 'vitest';
import { CAN_APPROVE_UNTIL } from '../../src/core/text/common-words.ts';
import { openWorld, type World } from '../support/fakes/bot-world.ts';
import { site } from '../support/fakes/policy-questions.ts';
import { PROXY, SITE } from './proxy/sample-proxy.ts';

let world: World;
afterEach(() => world.close());

const poolOf = (vmid: number) =>
  [...world.simulator.world.state.pools.values()].find(({ vms }) => vms.includes(vmid))?.id;

test.each(['8.4', '9.2'] as const)('on %s one plan changes tags, notes, start at boot and pool', async (pve) => {
  world = await openWorld({ pve });
  for (const vmid of [117, 200]) {
    Object.assign(world.guest(vmid)!.config, { tags: 'web', onboot: 0, description: 'root: hunter2\n' });
    await world.alice.says(`set ${vmid} tags:wiki, -web onboot:yes pool:data notes:+Ask Nina: 50% done`);
    await world.oscar.clicks('Approve', `and pool of ${vmid === 200 ? 'VM' : 'CT'} ${vmid}`);
    await world.alice.reads(`Changed: tags, notes, start at boot and pool of ${vmid}`);
    const { tags, onboot, description } = world.guest(vmid)!.config;
    expect([tags, Number(onboot), String(description).trim(), poolOf(vmid)]).toEqual([
      'wiki',
      1,
      'root: hunter2\n\nAsk Nina: 50% done',
      'data',
    ]);
  }
  const { id } = await world.request('set');
  await world.alice.says(`approval show ${id}`);
  await world.settled();
  expect(JSON.stringify([world.alice.sees(), await world.store.auditOf(id)])).not.toContain('hunter2');
});

test('when Proxmox refuses the last step, the earlier ones are undone', async () => {
  world = await openWorld();
  const before = { ...world.guest(117)!.config };
  world.simulator.failNext({ method: 'PUT', path: '/pools' }, { status: 500, reason: 'update pools failed: no' });
  await world.alice.says('set 117 tags:wiki notes:New address:10.1.0.217 pool:none');
  await world.oscar.clicks('Approve', 'and pool of CT 117');
  await world.alice.reads('FAILED, undone');
  expect([world.guest(117)?.config, poolOf(117), world.writes().length]).toEqual([before, 'web', 7]);
});

test('removing a tag takes the approval that a site policy asks for destroying the guest', async () => {
  const rule = `// Only with an admin.
    @id("site.web") forbid (principal, action == Action::"ct.destroy", resource is Guest)
    when { resource.tags.contains("web") } unless { context.approvals.admin >= 1 };`;
  world = await openWorld({ config: { policy: { directory: site({ 'site.cedar': rule }) } } });
  await world.oscar.says('set 117 tags:-web');
  expect(await world.alice.reads('tags of CT 117')).toContain(`. alice ${CAN_APPROVE_UNTIL}`);
  await world.oscar.clicks('Confirm', 'tags of CT 117');
  await world.settled();
  expect(world.writes()).toEqual([]);
  await world.alice.clicks('Approve', 'tags of CT 117');
  await world.becomes('done', 'set');
  expect(world.guest(117)?.config.tags).toBeUndefined();
});

test('a tag that Proxmox has registered is refused before anybody is asked', async () => {
  world = await openWorld();
  world.simulator.world.state.options['registered-tags'] = ['web'];
  await world.oscar.says('set 117 tags:-web');
  await world.oscar.reads('only its administrators add or remove the tag web');
  expect(world.writes()).toEqual([]);
});

test('a new address takes a site down, and a button points the site to it with its certificate and password', async () => {
  const templates = { password: PROXY.template.replace('site.conf', 'site-password.conf') };
  world = await openWorld({ ssh: true, cluster: { house: { proxy: { ...PROXY, templates } } } });
  const text = () => readFileSync(join(world.simulator.files(101), SITE), 'utf8');
  await world.alice.says('proxy add wiki.example.org 117 80 template:password');
  await world.oscar.clicks('Approve', 'wiki.example.org');
  await world.becomes('done', 'proxy add');

  await world.alice.says('set 117 address:10.1.0.217');
  const asked = await world.oscar.reads('address of CT 117', '10.1.0.117/24 → 10.1.0.217/24');
  expect(asked).toContain('These sites will be offline until the proxy gets the new address: wiki.example.org');
  await world.oscar.clicks('Approve', 'address of CT 117');
  await world.becomes('done', 'set');
  expect(world.guest(117)?.config.net0).toContain('ip=10.1.0.217/24');

  await world.alice.clicks('Update wiki.example.org');
  await world.oscar.reads('117 wiki (10.1.0.117:80) → 117 wiki (10.1.0.217:80)');
  await world.oscar.clicks('Approve', '10.1.0.217:80');
  await world.alice.reads('Site changed: wiki.example.org now leads to 117 wiki (10.1.0.217:80)');
  expect(text()).toMatch(/ssl_certificate .*auth_basic .*proxy_pass http:\/\/10\.1\.0\.217:80;/s);
  const kinds = world.simulator.effects.all.map(({ kind }) => kind);
  expect(kinds).toEqual(['proxy.site', 'proxy.certificate', 'proxy.site', 'config', 'proxy.site']);
});
