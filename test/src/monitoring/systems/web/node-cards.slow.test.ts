import { expect, test } from 'vitest';
import { addSite } from '../../../../../adapters/simulator/systems/web.ts';
import { minutesPass, openProxyWorld } from './proxy-world.ts';

test.each([
  ['ovh4', 'Sites of 120 staging that are down: staging.example.org'],
  ['ovh1', 'Sites that need the proxy 101 proxy: metabase.example.org'],
])('sites that go with %s are named on its card, and open none', async (node, line) => {
  const world = await openProxyWorld();
  addSite(world.simulator.world, 'staging.example.org', 120);
  await minutesPass(world, 1, 1);
  await world.simulator.unplug(node);
  await minutesPass(world, 1, 1, 1, 3);
  await world.oscar.reads(`: ${node}`, 'Alert', line);
  await world.simulator.plug(node);
  await minutesPass(world, 1, 1, 1);
  expect((await world.store.incidents({})).filter(({ kind }) => kind.startsWith('site-'))).toEqual([]);
});
