import { expect, test } from 'vitest';
import { addBonds, setBondLeg } from '../../../../../adapters/simulator/systems/network.ts';
import { addTunnels, setTunnel } from '../../../../../adapters/simulator/systems/vpn.ts';
import { OPS, type World } from '../../../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../../../support/fakes/test-world.ts';

async function minutesPass(world: World, ...steps: number[]): Promise<void> {
  for (const minutes of steps) {
    world.clock.passes(minutes * 60_000);
    await world.polls();
    await world.settled();
  }
}

test.each([
  [
    'a pulled bond leg',
    setBondLeg,
    'Bond leg DOWN: eno2 of bond0 on ovh3',
    'Resolved: bond0 on ovh3 has all its legs again',
  ],
  ['a cut tunnel between sites', setTunnel, 'VPN SPLIT: Strasbourg cannot reach Roubaix', 'Resolved: VPN connects'],
])('%s is posted once, and resolved when it is mended', async (_, set, title, resolved) => {
  const sites = { Roubaix: ['ovh1', 'ovh2'], Strasbourg: ['ovh3', 'ovh4'] };
  const world = await openTestWorld({ ssh: true, watch: true, cluster: { sites, alerts: [{ slack: OPS }] } });
  const cluster = world.simulator.world;
  const open = async () =>
    (await world.store.incidents({ states: ['open'] })).filter(({ kind }) => /^(network|vpn)-/.test(kind));
  addBonds(cluster);
  addTunnels(cluster);
  await minutesPass(world, 0, 16, 1);
  set(cluster, 'ovh3', false);
  await minutesPass(world, 1, 3, 3, 1);
  await world.oscar.reads(title);
  expect((await open()).map(({ news }) => news.length)).toEqual([1]);
  set(cluster, 'ovh3', true);
  await minutesPass(world, 1, 1);
  await world.oscar.reads(resolved);
  expect(await open()).toEqual([]);
});
