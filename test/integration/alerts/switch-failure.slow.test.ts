import { expect, test } from 'vitest';
import { addCeph, setCephDisk } from '../../../adapters/simulator/systems/ceph.ts';
import { addBonds, setBondLeg } from '../../../adapters/simulator/systems/network.ts';
import { MONITORING_STARTED } from '../../../src/core/text/common-words.ts';
import { OPS, type World } from '../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';

/** The real detectors of several systems meet on one card. */
let world: World;

async function goesOn(minutes: number): Promise<void> {
  for (let passed = 0; passed < minutes; passed += 0.5) {
    world.clock.passes(30_000);
    world.tasks.passes(30_000);
    world.simulator.haRound();
    await world.polls();
  }
  await world.settled();
}

test('a switch that takes three legs and a Ceph disk is one message, and over when it is back', async () => {
  world = await openTestWorld({
    ssh: true,
    automations: [],
    simulator: { speed: 1 },
    cluster: { alerts: [{ slack: OPS }] },
  });
  const cluster = world.simulator.world;
  const switchIs = (up: boolean) => {
    for (const node of ['ovh1', 'ovh2', 'ovh3']) setBondLeg(cluster, node, up);
    setCephDisk(cluster, up ? 'ok' : 'down');
  };
  const cards = () =>
    world.oscar
      .sees()
      .filter((text) => /bond0|Ceph/.test(text) && !new RegExp(`Daily report|${MONITORING_STARTED}`).test(text));
  for (const add of [addBonds, addCeph]) add(cluster);
  await goesOn(4);
  switchIs(false);
  await goesOn(10);
  expect(cards()).toEqual([
    expect.stringMatching(/Likely the network.*ovh1, ovh2, ovh3 share.*Ceph.*\[Show network\] \[Show Ceph\]/s),
  ]);
  switchIs(true);
  await goesOn(10);
  expect(cards()).toEqual([expect.stringContaining('Resolved: ')]);
});
