import { expect, test } from 'vitest';
import { openTestWorld } from '../../support/fakes/test-world.ts';

test('whoever would delete a replica hears of the damaged pool that monitoring has found', async () => {
  const world = await openTestWorld();
  const { node } = world.guest(103)!;
  world.simulator.world.node(node).damaged = new Map([['local-zfs', 26]]);
  await world.polls();

  await world.oscar.says('replication renew 103-0');
  const { plan } = await world.becomes('waiting');

  expect(plan.risks).toContainEqual({ code: 'damaged-pool', says: expect.stringContaining(`local-zfs on ${node}`) });
});
