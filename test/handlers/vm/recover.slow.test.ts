import { afterEach, expect, test } from 'vitest';
import { openWorld, type World } from '../../support/fakes/bot-world.ts';

let world: World;
afterEach(() => world.close());

test('a VM whose node is off starts from its replica', async () => {
  world = await openWorld({ ssh: true });
  await world.oscar.says('replication add vmid:200 target:ovh2');
  await world.oscar.runsIt('replicate VM 200');
  await world.becomes('done', 'replication add');
  const isCopied = () => {
    world.simulator.replicationRound();
    return world.simulator.world.volumes.some(({ node, vmid }) => node === 'ovh2' && vmid === 200);
  };
  world.clock.passes(300_000);
  await expect.poll(isCopied, { timeout: 15_000 }).toBe(true);
  await world.simulator.unplug('ovh4');
  await world.oscar.says('vm recover 200 seen:"power is off in the panel"');
  await world.nina.clicks('Approve', 'docker-staging');
  await world.becomes('done', 'vm recover');
  expect(world.guest(200)).toMatchObject({ node: 'ovh2', running: true });
});
