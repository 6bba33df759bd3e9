import { expect, test } from 'vitest';
import { driveOf, poolStalls, replaceDrive } from '../../../../../adapters/simulator/systems/drives.ts';
import { pollFor } from '../../monitored-world.ts';
import { openStorageWorld } from '../storage-world.ts';

test('a worn SSD and a stalled pool are posted and end, and a sleeping disk is not woken', async () => {
  const world = await openStorageWorld();
  const { world: cluster } = world.simulator;
  driveOf(cluster, 'ovh1', 'sda').isAsleep = true;
  driveOf(cluster, 'ovh3', 'sdb').lifeLeft = 8;
  world.clock.passes(86_400_000);
  poolStalls(cluster).set('ovh2', Math.floor(world.clock.now() / 1000));
  await pollFor(world, 8);
  await world.oscar.reads('Drive WORN on ovh3: /dev/sdb, 8 % of its life left', 'serial ZC1OVH3B');
  await world.oscar.reads('ZFS pool STALLS: local-zfs on ovh2');
  expect(driveOf(cluster, 'ovh1', 'sda').isAsleep).toBe(true);
  replaceDrive(cluster, 'ovh3', 'sdb');
  poolStalls(cluster).clear();
  await pollFor(world, 16);
  await world.oscar.reads('No longer seen: drive ZC1OVH3B on ovh3, which was replaced by ZC1OVH3BN');
  await world.oscar.reads('Resolved: The disks of ovh2 answer in time again');
});
