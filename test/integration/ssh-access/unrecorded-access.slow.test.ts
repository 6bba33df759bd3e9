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

function addKeyByHand({ simulator }: World, vmid: number): void {
  const folder = join(simulator.disks.root(simulator.world.guest(vmid)!).change(), 'root/.ssh');
  mkdirSync(folder, { recursive: true });
  appendFileSync(join(folder, 'authorized_keys'), `${ed25519('oscar')} laptop\n`);
}

function keysOf({ simulator }: World, vmid: number, user: string): string {
  const file = join(simulator.files(vmid), `home/${user}/.ssh/authorized_keys`);
  return existsSync(file) ? readFileSync(file, 'utf8') : '';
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

  expect(keysOf(world, 110, 'oscar-hub')).toContain(ed25519('oscar'));
  switches(world, 110, true);
  await does(world, 'person remove @oscar');
  expect(keysOf(world, 110, 'oscar-hub')).toBe('');
});

test('a removal names a stopped guest in which the nightly check has seen their key, and no other', async () => {
  const world = await openTestWorld({ ssh: true });
  await does(world, 'ssh grant @oscar 104');
  addKeyByHand(world, 110);
  await world.runs('access-reconcile');
  for (const vmid of [110, 117]) switches(world, vmid, false);

  await does(world, 'ssh revoke @oscar');
  const card = await world.alice.reads('SSH access removed, NOT checked everywhere', 'Not checked: CT 110');
  expect(card).not.toContain('CT 117');
});

test('a removal names a VM with their key whose node is off, and a refusal names every such guest', async () => {
  const world = await openTestWorld({ ssh: true });
  world.simulator.allowVms('200');
  world.guest(200)!.config.agent = '1';
  for (const vmid of [110, 200]) addKeyByHand(world, vmid);
  await world.runs('access-reconcile');
  switches(world, 110, false);
  await world.simulator.unplug(world.guest(200)!.node);

  await world.alice.says('ssh revoke @oscar');
  await world.alice.reads('Not checked for old keys: CT 110', 'VM 200');
  await does(world, 'person remove @oscar');
  await world.alice.reads('NOT checked everywhere', 'VM 200 docker-staging (the last check found their key there)');
});

test('if the older store lacks their link too, a removal names the account, and its command ends the access', async () => {
  const world = await openTestWorld({ ssh: true, automations: [] });
  world.github.change('vera-hub', ed25519('vera'));
  await does(world, 'ssh grant @oscar 104');
  const startFromCopy = await copyStoreOf(world);
  await does(world, 'person add @vera vera-hub');
  await does(world, 'ssh grant @vera 117');
  await startFromCopy();
  await world.alice.clicks('Allow changes');

  await does(world, 'person remove @vera');
  const card = await world.alice.reads('Access removed, but NOT everywhere', 'the account vera-hub in CT 117');
  expect(card).not.toContain('oscar-hub');
  expect(keysOf(world, 117, 'vera-hub')).toContain(ed25519('vera'));
  await does(world, /ssh revoke person:\S+ vmid:\d+ cluster:\w+/.exec(card)![0]);
  expect(keysOf(world, 117, 'vera-hub')).toBe('');
});

test('a revoke deletes the account of a forgotten grant with the key that its holder has added', async () => {
  const world = await openTestWorld({ ssh: true, automations: [] });
  await does(world, 'ssh grant @oscar 104');
  const startFromCopy = await copyStoreOf(world);
  await does(world, 'ssh grant @oscar 110 sudo:yes');
  const inside = (path: string) => join(world.simulator.files(110), path);
  appendFileSync(inside('home/oscar-hub/.ssh/authorized_keys'), `${ed25519('added')} laptop\n`);
  await startFromCopy();
  await world.alice.clicks('Allow changes');

  await does(world, 'ssh revoke @oscar 110');
  expect(readFileSync(inside('etc/passwd'), 'utf8')).not.toContain('oscar-hub');
});
