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
  expect(world.guest(200)!.config['memory']).not.toBe(8192);
  await world.oscar.clicks('Restart 200', 'Restart needed');
  await world.nina.clicks('Approve', 'reboot VM 200');
  await world.becomes('done', 'vm reboot');
  expect(world.guest(200)!.config['memory']).toBe(8192);
});
