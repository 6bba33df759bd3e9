import { expect, onTestFinished, test } from 'vitest';
import { stopNodeGuests } from '../../../adapters/simulator/cluster/shutdown.ts';
import { SILENCE_RECORDS } from '../../../src/core/alerts/incident.ts';
import { openFleetWorld } from '../../support/fakes/fleet-world.ts';

async function openTwoNodes() {
  const site = { at: '2027-01-12T09:00', isTidy: true, automations: [], nights: 1, snapshots: 0, scale: 0.25 };
  const world = await openFleetWorld({ ...site, clusters: ['z1'] });
  onTestFinished(() => world.close());
  await world.startBot();
  await world.passes(4, 4);
  return { world, simulator: world.fleet.cluster('z1') };
}

test('a UPS that shuts both nodes down gets one line while they still run, without a mention, and not again after a restart', async () => {
  const { world, simulator } = await openTwoNodes();
  const first = await world.hears(async () => {
    for (const node of simulator.nodes) {
      void stopNodeGuests(simulator, node, 'shutdown');
      await world.passes(0.25, 0.25);
    }
  });
  expect(first).toMatchObject({ messages: [{ calls: false }], replies: [], pages: [] });
  await expect.poll(() => world.alice.sees().at(-1)).toContain('Shutdown started on z1a, z1b');

  const later = await world.hears(async () => {
    await world.passes(2);
    for (const node of simulator.nodes) await simulator.unplug(node);
    await world.stopBot();
    await world.startBot();
    await world.passes(3);
  });
  expect(later).toEqual({ messages: [], replies: [], pages: [] });
});

test('a maintenance window explains the shutdown of its node, and of no other', async () => {
  const { world, simulator } = await openTwoNodes();
  const value = { id: 's', cluster: 'z1', node: 'z1b', until: '20270112T130000Z', reason: 'new RAM', by: 'alice' };
  await world.store.writeRecord({ shelf: SILENCE_RECORDS, key: 's', value, run: 'r', at: world.now() }, []);
  const { messages } = await world.hears(async () => {
    for (const node of simulator.nodes) void stopNodeGuests(simulator, node, 'shutdown');
    await world.passes(0.5, 0.25);
  });
  expect(messages.map(({ title }) => title)).toEqual([expect.stringContaining('Shutdown started on z1a:')]);
});
