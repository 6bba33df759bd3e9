import { afterEach, expect, test } from 'vitest';
import { demoTroubles } from '../../../../../adapters/simulator/troubles.ts';
import { OPS, openWorld, type World, type WorldOptions } from '../../../../support/fakes/bot-world.ts';

/** A whole bot while the switches of the demo fill disks. */

let world: World;
afterEach(() => world?.close());

async function opens(options: WorldOptions): Promise<void> {
  const watch = { health: '1min' };
  world = await openWorld({ watch: true, cluster: { alerts: [{ slack: OPS }], watch }, ...options });
  await minutes(2);
}

async function minutes(many: number): Promise<void> {
  for (let passed = 0; passed < many; passed++) {
    world.clock.passes(60_000);
    await world.polls();
  }
}

const trouble = (id: string) => demoTroubles.find((one) => one.id === id)!;

test('a log fills a container: the card names the folder, and its button gives more space', async () => {
  await opens({ ssh: true });
  trouble('container-disk').begin(world.simulator);
  await minutes(2);
  await world.oscar.reads('Disk FULL: 102 off-query, 64 GiB', 'Large folders: /var/log (64 GiB)');
  await world.oscar.says('system show space');
  await world.oscar.reads('Space, 1 SHORT of space', 'ovh1 root disk');
  await world.alice.clicks('Add 16 GiB to 102');
  await world.alice.reads('102 off-query', '80 GiB');
});

test.each([
  ['9.2', { pve: '9.2' }],
  ['8.4, through the node', { pve: '8.4', ssh: true }],
] as const)('the disk of a VM fills and is cleaned up on %s', async (_, options) => {
  await opens(options);
  trouble('vm-disk').begin(world.simulator);
  await minutes(5);
  await world.oscar.reads('Disk 96 % full: / of 200 docker-staging');
  trouble('vm-disk').end(world.simulator);
  await minutes(2);
  await world.oscar.reads('Resolved: Disk / of 200 docker-staging has space again');
});

test('a pool fills beside its storage, and a root disk with local: one card each', async () => {
  await opens({ ssh: true });
  trouble('pool-space').begin(world.simulator);
  await minutes(2);
  await world.oscar.reads('ZFS pool 93 % full: local-zfs on ovh2', 'local-zfs/exports');
  trouble('pool-space').end(world.simulator);
  await minutes(1);
  await world.oscar.reads('Resolved: ZFS pool local-zfs on ovh2 has space again');
  trouble('system-disk').begin(world.simulator);
  await minutes(1);
  await world.oscar.reads('Storage 97 % full: local on ovh4', 'Root disk of ovh4 shares this space', '/var/log');
  trouble('system-disk').end(world.simulator);
  await minutes(1);
  const ours = (await world.store.incidents({})).filter(({ kind }) => /^(disk|storage)-/.test(kind));
  expect(ours.map(({ state }) => state)).toEqual(['resolved', 'resolved']);
});

test('a storage with nothing left but the reserve of root is full, and takes no backup', async () => {
  await opens({});
  const storage = world.simulator.world.state.storages.get('backups')!;
  storage.reserved = Math.round(0.12 * storage.total);
  world.simulator.world.fill('ovh1', 'backups');
  await minutes(3);
  await world.oscar.reads('Storage FULL: backups');
  await world.oscar.says('backup run vmid:102 storage:backups');
  await world.oscar.reads('was not backed up', 'Storage backups is 100');
});
