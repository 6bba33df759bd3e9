import { expect, test } from 'vitest';
import { openQuietWorld } from './quiet-world.ts';

test('a colleague must approve replication enable if it deletes the lost changes on a failed node', async () => {
  const world = await openQuietWorld();
  const { state } = world.simulator.world;
  world.guest(104)!.node = 'ovh1';
  state.jobs.get('104-0')!.disable = true;
  world.simulator.replicationRound();
  await world.oscar.says('replication enable 104-0');
  await world.oscar.seesRequest('ovh2 may have the only copy of the last changes of CT 104');
  expect(world.writes()).toEqual([]);
  await world.nina.clicks('Approve', 'enable replication 104-0');
  await world.becomes('done', 'replication enable');
});
