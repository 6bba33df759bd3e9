import { expect, test } from 'vitest';
import { setSanPath } from '../../../../../adapters/simulator/systems/san.ts';
import { pollFor } from '../../monitored-world.ts';
import { openStorageWorld, storageAlerts } from '../storage-world.ts';

test('a dead SAN switch is one incident for all nodes', async () => {
  const world = await openStorageWorld();
  const switched = (up: boolean) => {
    for (const node of world.simulator.world.nodes.keys()) setSanPath(world.simulator.world, node, 1, up);
  };
  switched(false);
  await pollFor(world, 7);
  await world.oscar.reads('SAN');
  expect(await storageAlerts(world)).toEqual(['open: san-trouble']);
  switched(true);
  await pollFor(world, 2);
  expect(await storageAlerts(world)).toEqual(['resolved: san-trouble, san-ok']);
});
