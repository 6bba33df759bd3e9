import { appendFileSync, existsSync, mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { World } from '../../support/fakes/bot-world.ts';
import { copyStoreOf } from '../../support/fakes/store-copy.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';
import { ed25519 } from '../../support/platforms/github-keys.ts';

/** A stopped guest cannot be searched. A removal is not green if the bot has a reason to expect keys there. */

async function does(world: World, line: string): Promise<void> {
  world.clock.passes(1000);
  await world.alice.says(line);
  await world.nina.clicks('Approve', (await world.becomes('waiting')).id);
  await world.becomes('done');
}

function switches(world: World, vmid: number, running: boolean): void {
  world.guest(vmid)!.running = running;
  world.simulator.world.reports.catchUp();
}

test('a removal names a stopped guest whose grant an older store has forgotten, and ends it once it runs', async () => {
  const world = await openTestWorld({ ssh: true, automations: [] });
  await does(world, 'ssh grant @oscar 104');
  const startFromCopy = await copyStoreOf(world);
  await does(world, 'ssh grant @oscar 110');
  switches(world, 110, false);
  await startFromCopy();
  await world.alice.clicks('Allow changes');

  await does(world, 'person remove @oscar');
  await world.alice.reads('Access removed, NOT checked everywhere', 'Not checked: CT 110');

  const keys = join(world.simulator.files(110), 'home/oscar-hub/.ssh/authorized_keys');
  expect(readFileSync(keys, 'utf8')).toContain(ed25519('oscar'));
  switches(world, 110, true);
  await does(world, 'person remove @oscar');
  expect(existsSync(keys) ? readFileSync(keys, 'utf8') : '').not.toContain(ed25519('oscar'));
});

test('a removal names a stopped guest in which the nightly check has seen their key, and no other', async () => {
  const world = await openTestWorld({ ssh: true });
  await does(world, 'ssh grant @oscar 104');
  const folder = join(world.simulator.files(110), 'root/.ssh');
  mkdirSync(folder, { recursive: true });
  appendFileSync(join(folder, 'authorized_keys'), `${ed25519('oscar')} laptop\n`);
  await world.runs('access-reconcile');
  for (const vmid of [110, 117]) switches(world, vmid, false);

  await does(world, 'ssh revoke @oscar');
  const card = await world.alice.reads('SSH access removed, NOT checked everywhere', 'Not checked: CT 110');
  expect(card).not.toContain('CT 117');
});
