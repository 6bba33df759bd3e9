import { expect, onTestFinished, test } from 'vitest';
import { openFleetWorld } from '../../../support/fakes/fleet-world.ts';

test.each([
  { access: 'with SSH', settings: {}, held: 1, label: 'no longer hanging' },
  { access: 'without SSH', settings: { shell: undefined }, held: 2, label: 'Still NOT READ' },
])('a hung zpool $access is posted once, leaves a worker, and is checked again', async ({ settings, held, label }) => {
  const world = await openFleetWorld({
    at: '2027-01-12T09:00',
    clusters: ['s1'],
    isTidy: true,
    automations: [],
    nights: 1,
    snapshots: 0,
    cluster: () => settings,
  });
  onTestFinished(() => world.close());
  const sim = world.fleet.cluster('s1');
  if ('shell' in settings) sim.nodeProgram('s1a').config!.verbs = [];
  const { workers } = sim.world;
  workers.proxyTimeoutMs = 0;
  await world.startBot();
  await world.passes(8, 4);

  workers.switchProgram('s1a', 'zpool', false);
  const { messages } = await world.hears(async () => {
    await world.passes(16, 2);
    await world.stopBot();
    await world.startBot();
    await world.passes(40, 4);
  });
  expect(messages.map(({ title }) => title)).toEqual([expect.stringMatching(/ZFS does NOT ANSWER on s1a: \w/)]);
  expect(workers.heldOn('s1a')).toHaveLength(held);

  workers.switchProgram('s1a', 'zpool', true);
  await world.alice.clicks('Check again');
  await world.alice.reads(label);
  if (held === 2) {
    await world.alice.says('alert recheck s1a force:yes');
    await world.alice.reads('no longer hanging');
  }
  await world.passes(4, 2);
  expect(await world.store.incidents({ cluster: 's1', states: ['open'] })).toEqual([]);
  expect(world.logged).toEqual([]);
});
