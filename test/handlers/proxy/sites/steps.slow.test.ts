import { existsSync, readFileSync } from 'node:fs';
import { beforeEach, expect, test } from 'vitest';
import type { World } from '../../../support/fakes/bot-world.ts';
import { openWithProxy, siteFile } from '../sample-proxy.ts';

/** What lost answers and a bot that ends in the middle leave of `proxy add` and `proxy remove`. */
let world: World;
beforeEach(async () => {
  world = await openWithProxy();
});

const done = (): string[] => world.simulator.effects.all.map(({ kind }) => kind);

async function publish(): Promise<void> {
  await world.alice.says('proxy add wiki.example.org 117 80');
  await world.oscar.clicks('Approve', 'wiki.example.org');
}

test.each([
  ['proxy.site', 'lose-answer'],
  ['proxy.site', 'drop'],
  ['proxy.certificate', 'lose-answer'],
  ['proxy.certificate', 'drop'],
] as const)('an answer of %s that is lost (%s): the site is there, once', async (verb, kind) => {
  world.simulator.onSsh({ verb, mode: 'run' }, { kind });
  await publish();
  await world.becomes('done', 'proxy add');
  expect(done()).toEqual(['proxy.site', 'proxy.certificate', 'proxy.site']);
  expect(readFileSync(siteFile(world), 'utf8')).toContain('ssl_certificate ');
});

test.each(['proxy.site', 'proxy.certificate'])('a bot that ends during %s: the next one goes on', async (verb) => {
  world.simulator.onSsh({ verb, mode: 'run' }, { kind: 'hang', execute: true });
  await publish();
  await expect.poll(done, { timeout: 10_000 }).toContain(verb);
  await world.restart();
  await world.becomes('done', 'proxy add');
  expect(done()).toEqual(['proxy.site', 'proxy.certificate', 'proxy.site']);
});

test('a site that failed is taken away, even if the answer to that is lost', async () => {
  world.simulator.nodeProgram('ovh1').outside.certbot = () => ({ why: 'certbot said: no luck', next: 'read its log' });
  world.simulator.onSsh({ verb: 'proxy.remove', mode: 'run' }, { kind: 'lose-answer' });
  await publish();
  await world.becomes('failed', 'proxy add');
  await world.alice.reads('FAILED, undone', 'certbot said: no luck');
  expect(existsSync(siteFile(world))).toBe(false);
});

test('one that is removed while the answer is lost is gone', async () => {
  await publish();
  await world.becomes('done', 'proxy add');
  world.simulator.onSsh({ verb: 'proxy.remove', mode: 'run' }, { kind: 'lose-answer' });
  await world.alice.says('proxy remove wiki.example.org');
  await world.oscar.clicks('Approve', 'remove wiki.example.org');
  await world.becomes('done', 'proxy remove');
  expect(done().filter((kind) => kind === 'proxy.remove')).toHaveLength(1);
});
