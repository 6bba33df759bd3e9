import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { openTestWorld } from '../../../support/fakes/test-world.ts';
import { PROXY, SITE } from '../../proxy/sample-proxy.ts';

test('a new address takes a site down, and a button points the site to it with its certificate and password', async () => {
  const templates = { password: PROXY.template.replace('site.conf', 'site-password.conf') };
  const world = await openTestWorld({ ssh: true, cluster: { house: { proxy: { ...PROXY, templates } } } });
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
