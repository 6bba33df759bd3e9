import { afterEach, expect, test } from 'vitest';
import { IS_FULL_RUN } from '../setup/extent.ts';
import { type FleetWorld, type FleetWorldOptions, openFleetWorld } from '../support/fakes/fleet-world.ts';

/** How many messages one cause makes on a site of many clusters. No limit depends on their number. */
const CLUSTERS = IS_FULL_RUN ? 17 : 4;

let world: FleetWorld;
const open = async (options: FleetWorldOptions) => {
  world = await openFleetWorld({ clusters: CLUSTERS, ...options });
};

afterEach(async () => {
  await world.close();
  expect(world.logged).toEqual([]);
});

test('a new bot starts to monitor every cluster', async () => {
  await open({ at: '2027-01-12T09:00' });
  const { messages } = await world.hears(async () => {
    await world.startBot();
    await world.passes(4);
    await world.passes(56, 14);
  });
  const text = messages.map((message) => message.text).join('\n');
  for (const name of world.fleet.names) expect(text).toContain(name);
});
