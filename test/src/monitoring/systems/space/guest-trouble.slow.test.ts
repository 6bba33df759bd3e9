import { test } from 'vitest';
import { DEFAULT_PVE } from '../../../../../adapters/simulator/index.ts';
import { pollFor } from '../../monitored-world.ts';
import { openSpaceWorld, trouble } from './space-world.ts';

test('a log fills a container: the card names the folder, and its button gives more space', async () => {
  const world = await openSpaceWorld({ ssh: true });
  trouble('container-disk').begin(world.simulator);
  await pollFor(world, 2);
  await world.oscar.reads('Disk FULL: 102 off-query, 64 GiB', 'Large folders: /var/log (64 GiB)');
  await world.oscar.says('system show space');
  await world.oscar.reads('Space, 1 SHORT of space', 'ovh1 root disk');
  await world.alice.clicks('Add 16 GiB to 102');
  await world.alice.reads('102 off-query', '80 GiB');
});

test.each([
  [DEFAULT_PVE, { pve: DEFAULT_PVE }],
  ['8.4, through the node', { pve: '8.4', ssh: true }],
] as const)('the disk of a VM fills and is cleaned up on %s', async (_, options) => {
  const world = await openSpaceWorld(options);
  trouble('vm-disk').begin(world.simulator);
  await pollFor(world, 5);
  await world.oscar.reads('Disk 96 % full: / of 200 docker-staging');
  trouble('vm-disk').end(world.simulator);
  await pollFor(world, 2);
  await world.oscar.reads('Resolved: Disk / of 200 docker-staging has space again');
});
