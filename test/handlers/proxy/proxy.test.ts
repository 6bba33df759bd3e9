import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, expect, test } from 'vitest';
import type { World } from '../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';
import { PROXY, SITE } from './sample-proxy.ts';

/** A web site is published behind the proxy and taken off again: the whole bot. */
let world: World;
beforeEach(async () => {
  world = await openTestWorld({ ssh: true, cluster: { house: { proxy: PROXY } } });
});

const file = () => join(world.simulator.files(101), SITE);
const agent = () => world.simulator.nodeProgram('ovh1');

test('a web site is published with a certificate, listed, and taken off again', async () => {
  await world.alice.says('proxy add https://wiki.example.org/ 117 80');
  const asked = await world.oscar.reads('publish wiki.example.org: port 80 of CT 117 wiki');
  expect(asked).toContain('Everybody who can reach the proxy can then open port 80 of 117 wiki.');
  expect(asked).toContain('leads to the proxy, 203.0.113.10');
  await world.oscar.clicks('Approve', 'wiki.example.org');
  await world.alice.reads('Published: https://wiki.example.org is 117 wiki');
  expect(readFileSync(file(), 'utf8')).toContain('proxy_pass http://10.1.0.117:80;');

  await world.alice.says('proxy list');
  expect(await world.alice.reads('1 web site: proxy 101 proxy')).toContain('https');
  await world.alice.says('proxy add wiki.example.org,www.example.org 102 80');
  await world.alice.reads('It is published already, for port 80 of guest 117');

  await world.alice.says('proxy remove wiki.example.org');
  await world.oscar.clicks('Approve', 'remove wiki.example.org');
  await world.alice.reads('Removed from the proxy: wiki.example.org');
  expect(existsSync(file())).toBe(false);
});

test('without a certificate the site goes away again, and the card says until when', async () => {
  agent().outside.certbot = () => ({
    why: "Let's Encrypt gives no certificate for it now: too many certificates (5) already issued",
    next: 'ask again after 2026-12-27 01:06:44 UTC',
  });
  await world.alice.says('proxy add wiki.example.org 117 80');
  await world.oscar.clicks('Approve', 'wiki.example.org');
  const told = await world.alice.reads('FAILED, undone', 'wiki.example.org');
  expect(told).toContain("Let's Encrypt gives no certificate for it now");
  expect(told).toContain('ask again after 2026-12-27 01:06:44 UTC');
  expect(existsSync(file())).toBe(false);
  expect(world.simulator.effects.all.map(({ kind }) => kind)).toEqual(['proxy.site', 'proxy.remove']);
});
