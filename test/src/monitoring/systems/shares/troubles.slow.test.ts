import { expect, test } from 'vitest';
import { setShareHanging } from '../../../../../adapters/simulator/systems/shares.ts';
import { pollFor } from '../../monitored-world.ts';
import { openStorageWorld, storageAlerts } from '../storage-world.ts';

test('a share that hangs is one incident, also after Proxmox has noticed', async () => {
  const world = await openStorageWorld();
  setShareHanging(world.simulator.world, true);
  await pollFor(world, 12);
  await world.oscar.reads('Share “backups” HANGS on every node', 'Backups at risk: 101 proxy');
  setShareHanging(world.simulator.world, false);
  await pollFor(world, 2);
  await world.oscar.reads('Resolved: Share backups works again');
  expect(await storageAlerts(world)).toEqual(['resolved: share-trouble, share-ok']);
});
