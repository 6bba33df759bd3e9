import { afterEach, expect, test } from 'vitest';
import { summarizeCluster } from '../../src/spread/summaries.ts';
import { type FleetWorld, openFleetWorld } from '../support/fakes/fleet-world.ts';

let world: FleetWorld;
afterEach(() => world.close());

async function shutDown(cluster: 's1' | 'z1' | 'z3', node: string) {
  const site = { at: '2027-01-12T09:00', isTidy: true, automations: [], nights: 1, snapshots: 0, scale: 0.25 };
  world = await openFleetWorld({ ...site, clusters: [cluster] });
  await world.startBot();
  await world.passes(8, 4);
  const simulator = world.fleet.cluster(cluster);
  const done = simulator.shutDown(node, 'shutdown');
  while (simulator.world.node(node).powered) await world.passes(0.25, 0.25);
  await done;
  return simulator;
}

const pagesWithin = async (minutes: number, step: number) =>
  (await world.hears(() => world.passes(minutes, step))).pages.filter(({ state }) => state === 'alerting');

test.each([
  ['s1', 's1a', 'NO ANSWER'],
  ['z1', 'z1b', 'quorum'],
  ['z3', 'z3a', '103103 z3-g3 DOWN'],
] as const)(
  'on %s a node that was shut down pages after 15 minutes, also across a restart',
  async (cluster, node, title) => {
    await shutDown(cluster, node);
    expect(await pagesWithin(6, 1)).toEqual([]);
    await world.stopBot();
    await world.startBot();
    expect(await pagesWithin(6, 2)).toEqual([]);
    // With `spread`, the leader learns it from the owner's summary.
    expect(summarizeCluster(world.bot.poller, cluster)?.pulse).toContain('shutDownAt');
    expect(await pagesWithin(4, 2)).toMatchObject([{ title: expect.stringContaining(title) }]);
  },
);

test('a power cut just after a reboot pages without that delay', async () => {
  const simulator = await shutDown('z1', 'z1b');
  await world.passes(2);
  await simulator.plug('z1b');
  await world.passes(4);
  await simulator.unplug('z1b');
  expect(await pagesWithin(3, 1)).toHaveLength(1);
});
