import { expect, test } from 'vitest';
import { APPROVAL_NEEDED } from '../../../src/core/text/common-words.ts';
import type { World } from '../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';

async function goesOn(world: World, seconds: number): Promise<void> {
  for (let passed = 0; passed < seconds; passed += 20) {
    world.clock.passes(20_000);
    world.tasks.passes(20_000);
    world.simulator.haRound();
    await world.settled();
  }
}

test('recover and replication keep wait while the cluster cannot be read, and are cancelled after the node returns', async () => {
  const config = { policy: { preset: 'strict' } };
  const world = await openTestWorld({ ssh: true, automations: [], config, simulator: { speed: 1, past: true } });
  await world.polls();
  await world.simulator.unplug('ovh2');
  await goesOn(world, 240);
  await world.polls();
  await world.alice.says('replication keep ovh2');
  await world.alice.reads(APPROVAL_NEEDED, 'keep the lost changes');
  await world.alice.says('recover 104 seen:"power is off in the panel"');
  await world.alice.seesRequest('start CT 104');
  const showsOverride = (title: string) =>
    JSON.stringify(world.alice.screen(title).blocks).includes('Emergency override');
  expect(['start CT 104', 'keep the lost changes'].map(showsOverride)).toEqual([true, false]);
  world.simulator.onRequest({ method: 'GET', path: /replication/ }, { kind: 'answer', status: 403, reason: 'Denied' });
  await goesOn(world, 60);
  expect(await world.store.requests({ states: ['waiting'] })).toHaveLength(2);
  await world.simulator.plug('ovh2');
  await goesOn(world, 400);
  await world.alice.reads('Cancelled: start CT 104', 'ovh2 is back');
  await world.alice.reads('Cancelled: keep the lost changes', 'no longer applies', 'overwritten');
});
