import { expect, onTestFinished, test } from 'vitest';
import { openFleetWorld } from '../../../support/fakes/fleet-world.ts';

test('a power cut of one of two nodes without HA pages once, and names no false cause', async () => {
  const world = await openFleetWorld({
    at: '2027-01-12T09:00',
    clusters: ['z1'],
    isTidy: true,
    automations: [],
    nights: 1,
    snapshots: 0,
  });
  onTestFinished(() => world.close());
  const cluster = world.fleet.cluster('z1');
  await world.startBot();
  await world.passes(8, 4);

  const outage = await world.hears(async () => {
    await cluster.unplug('z1b', 'reset');
    await world.passes(6, 0.5);
  });
  expect(outage.pages).toHaveLength(1);
  expect(outage.messages.map(({ text }) => text)).toEqual([expect.stringContaining('that still run stay up.')]);
  await world.alice.says('quorum');
  await world.alice.reads('Nothing can be changed. No guest can start, even after a boot. Any that still run stay up.');

  const { messages } = await world.hears(async () => {
    await cluster.plug('z1b');
    await world.passes(8, 1);
  });
  expect(messages.map(({ text }) => text).join()).toContain('The cluster had lost its quorum, and z1b restarted.');
});
