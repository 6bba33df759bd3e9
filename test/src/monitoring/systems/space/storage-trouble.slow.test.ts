import { expect, test } from 'vitest';
import { pollFor } from '../../monitored-world.ts';
import { openSpaceWorld, trouble } from './space-world.ts';

test('a pool fills beside its storage, and a root disk with local: one card each', async () => {
  const world = await openSpaceWorld({ ssh: true });
  trouble('pool-space').begin(world.simulator);
  await pollFor(world, 2);
  await world.oscar.reads('ZFS pool 93 % full: local-zfs on ovh2', 'local-zfs/exports');
  trouble('pool-space').end(world.simulator);
  await pollFor(world, 1);
  await world.oscar.reads('Resolved: ZFS pool local-zfs on ovh2 has space again');
  trouble('system-disk').begin(world.simulator);
  await pollFor(world, 1);
  await world.oscar.reads('Storage 97 % full: local on ovh4', 'Root disk of ovh4 shares this space', '/var/log');
  trouble('system-disk').end(world.simulator);
  await pollFor(world, 1);
  const ours = (await world.store.incidents({})).filter(({ kind }) => /^(disk|storage)-/.test(kind));
  expect(ours.map(({ state }) => state)).toEqual(['resolved', 'resolved']);
});

test('a storage with nothing left but the reserve of root is full, and takes no backup', async () => {
  const world = await openSpaceWorld({});
  const storage = world.simulator.world.state.storages.get('backups')!;
  storage.reserved = Math.round(0.12 * storage.total);
  world.simulator.world.fill('ovh1', 'backups');
  await pollFor(world, 3);
  await world.oscar.reads('Storage FULL: backups');
  await world.oscar.says('backup run vmid:102 storage:backups');
  await world.oscar.reads('was not backed up', 'Storage backups is 100');
});
