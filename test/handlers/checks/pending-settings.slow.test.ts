import { expect, test } from 'vitest';
import { openQuietWorld } from './quiet-world.ts';

test('a reboot shows what is pending, and asks again for what was added after the approval', async () => {
  const world = await openQuietWorld();
  const guest = world.guest(200)!;
  guest.pending = { cores: 3 };
  await world.oscar.says('vm reboot 200');
  await world.nina.seesRequest('pending settings of VM 200', '→ 3');
  guest.pending = { cores: 3, cpu: 'host' };
  await world.nina.clicks('Approve', 'pending');
  await world.nina.reads('Asked again', 'cpu ');
  expect(world.writes()).toEqual([]);
  await world.nina.clicks('Approve', 'Asked again');
  await world.becomes('done', 'vm reboot');
  expect(guest.config).toMatchObject({ cores: 3, cpu: 'host' });
});

test('a drain asks for the pending settings only of a guest that has some', async () => {
  const world = await openQuietWorld();
  world.guest(104)!.pending = { features: 'nesting=1,keyctl=1' };
  const before = world.simulator.requests.length;
  await world.alice.says('node drain ovh2');
  await world.alice.seesRequest('pending settings of CT 104 mongodb: features');
  const paths = world.simulator.requests.slice(before).map(({ path }) => path);
  expect(paths.filter((path) => path.endsWith('/pending'))).toEqual([expect.stringContaining('/104/')]);
});
