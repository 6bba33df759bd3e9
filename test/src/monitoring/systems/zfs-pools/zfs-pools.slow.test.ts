import { expect, test } from 'vitest';
import { poolScans } from '../../../../../adapters/simulator/systems/pools.ts';
import { pollFor } from '../../monitored-world.ts';
import { openStorageWorld, storageAlerts } from '../storage-world.ts';

test('the card of a degraded pool names the disk to pull and the time left', async () => {
  const world = await openStorageWorld();
  const node = world.simulator.world.node('ovh2');
  node.pools = new Map([['local-zfs', 'DEGRADED']]);
  node.faulted = new Map([['local-zfs', 'ata-ST4000-ovh2-B']]);
  await pollFor(world, 16);
  await world.oscar.reads('ZFS pool DEGRADED: local-zfs on ovh2', 'serial ZC1OVH2B, bay 2');
  poolScans(world.simulator.world).set('ovh2', 'resilver in progress 1T resilvered, 25.10% done, 02:05:11 to go');
  await pollFor(world, 6);
  await world.oscar.reads('about 2 h 5 min left');
  node.pools.clear();
  node.faulted.clear();
  await pollFor(world, 16);
  expect(await storageAlerts(world)).toEqual(['resolved: zfs-degraded, zfs-ok']);
});
