import { expect, onTestFinished, test } from 'vitest';
import { stopNodeGuests } from '../../../adapters/simulator/cluster/shutdown.ts';
import { SILENCE_RECORDS } from '../../../src/core/alerts/incident.ts';
import { formatStamp } from '../../../src/core/plans/plan.ts';
import { openFleetWorld } from '../../support/fakes/fleet-world.ts';

async function openSite(name: 'z1' | 's1' = 'z1') {
  const site = { at: '2027-01-12T09:00', isTidy: true, automations: [], nights: 1, snapshots: 0, scale: 0.25 };
  const world = await openFleetWorld({ ...site, clusters: [name] });
  onTestFinished(() => world.close());
  await world.startBot();
  await world.passes(4, 4);
  return { world, simulator: world.fleet.cluster(name) };
}

test('a UPS that shuts both nodes down gets one line while they still run, without a mention, and not again after a restart', async () => {
  const { world, simulator } = await openSite();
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
  const { world, simulator } = await openSite();
  const value = { id: 's', cluster: 'z1', node: 'z1b', until: '20270112T130000Z', reason: 'new RAM', by: 'alice' };
  await world.store.writeRecord({ shelf: SILENCE_RECORDS, key: 's', value, run: 'r', at: world.now() }, []);
  const { messages } = await world.hears(async () => {
    for (const node of simulator.nodes) void stopNodeGuests(simulator, node, 'shutdown');
    await world.passes(0.5, 0.25);
  });
  expect(messages.map(({ title }) => title)).toEqual([expect.stringContaining('Shutdown started on z1a:')]);
});

test('the end of a maintenance window calls nobody about a plug that was pulled during it', async () => {
  const { world, simulator } = await openSite('s1');
  const value = { id: 's', cluster: 's1', node: 's1a', reason: 'new RAM', by: 'alice' };
  const until = formatStamp(world.now() + 30 * 60_000);
  const record = { shelf: SILENCE_RECORDS, key: 's', value: { ...value, until }, run: 'r', at: world.now() };
  await world.store.writeRecord(record, []);
  const heard = await world.hears(async () => {
    await simulator.unplug('s1a');
    await world.passes(8, 2);
    await simulator.plug('s1a');
    await world.passes(30, 3);
  });
  expect(heard).toEqual({ messages: [], replies: [], pages: [] });
});
