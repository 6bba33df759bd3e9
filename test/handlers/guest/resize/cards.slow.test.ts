import { expect, test } from 'vitest';
import { openTestWorld } from '../../../support/fakes/test-world.ts';

test('vm resize says that new memory of a running VM waits for a full stop and start, which then brings it', async () => {
  const world = await openTestWorld();
  await world.oscar.says('vm resize 200 memory:8G disk:+20G');
  const asked = await world.oscar.reads('resize VM 200 docker-staging: memory 8 GiB, scsi0 100 GiB');
  expect(asked).toContain('docker-staging gets the new memory only with a full stop and start.');
  expect(asked).toContain('somebody must then grow the partition');
  await world.oscar.runsIt('resize VM 200');
  await world.becomes('done', 'vm resize');
  const done = await world.oscar.reads('Restart needed: VM 200 docker-staging gets memory 8 GiB at its next start');
  expect(done).toContain('The VM has scsi0 100 GiB already.');
  expect(done).toContain('vm reboot vmid:200');
  expect(done).toContain('growpart');
  expect(world.guest(200)!.config['memory']).not.toBe(8192);
  await world.oscar.clicks('Restart 200', 'Restart needed');
  await world.nina.clicks('Approve', 'reboot VM 200');
  await world.becomes('done', 'vm reboot');
  expect(world.guest(200)!.config['memory']).toBe(8192);
});

test('ct resize gives a running container more memory, cores and disk, which it has at once', async () => {
  const world = await openTestWorld();
  await world.oscar.says('ct resize 120 memory:4096 cores:4 disk:+10G');
  const asked = await world.oscar.reads('resize CT 120 staging: 4 cores, memory 4 GiB, rootfs 18 GiB');
  expect(asked).toContain('staging keeps running, and gets the new sizes immediately.');
  expect(asked).toContain('Growing rootfs cannot be undone.');
  await world.oscar.runsIt('resize CT 120');
  await world.becomes('done', 'ct resize');
  await world.oscar.reads('Resized: CT 120 staging has 4 cores, memory 4 GiB, rootfs 18 GiB');
  expect(world.guest(120)).toMatchObject({ running: true, config: { cores: 4, memory: 4096 } });
  expect(world.guest(120)!.config['rootfs']).toContain('size=18G');
  expect(world.writes()).toEqual(['PUT /nodes/ovh4/lxc/120/config', 'PUT /nodes/ovh4/lxc/120/resize']);
});
