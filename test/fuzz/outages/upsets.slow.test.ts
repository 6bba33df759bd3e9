import { expect, onTestFinished, test } from 'vitest';
import { MINUTE } from '../../../src/core/basics/time-units.ts';
import { SEED, storyCount } from '../../support/setup/extent.ts';
import { harms } from './oracle.ts';
import { describeScenario, GUESTS, upsetScenarioOf } from './scenario.ts';
import { playOutage } from './story.ts';
import { OutageWorld } from './world.ts';

// No guest may ever run twice, and the changes of a recovered guest may be deleted only by an approved plan that
// names it. This test checks that where it is hardest. On two nodes, or on more with HA, the person uses `recover`
// and `node return` for several guests. The seed chooses one of their steps: just before it begins or is recorded as
// done, the node returns, the bot crashes, or both. The cards must then still lead back to normal. Where they have no
// button, the person types what they ask for: closing a run whose result is unknown, starting a guest, or resuming a
// job.

/** In the first the node returns during `recover`, and in the second the bot crashes during `node return`. */
const SAMPLE = [5, 7];
/** In this one the node returns after a job was disabled, and before its guest is moved. */
const GIVEN_UP = 354_772_889;
/** In this one the bot crashes and the node returns, between the move of a guest and its start. */
const ONLY_MOVED = 354_772_923;
/** In this one an earlier result is drawn again before monitoring has seen the last recovered guest run. */
const JUST_RECOVERED = 354_772_922;
/** In these the bot crashes just after it has ended a receive, and just after it has moved a config. */
const STEP_HAS_WORKED = [152_076_371, 725_673_011];

const askedFor = process.env['BASCULE_OUTAGES'];
const fresh = Array.from({ length: Number(askedFor ?? storyCount(40)) }, (_, index) => SEED + index);

const known = [...SAMPLE, GIVEN_UP, ONLY_MOVED, JUST_RECOVERED, ...STEP_HAS_WORKED];
const seeds = new Set([...(askedFor === undefined ? known : []), ...fresh]);

for (const scenario of [...seeds].map(upsetScenarioOf)) {
  test(`no guest runs twice, and no change is deleted unasked, with ${describeScenario(scenario)}`, async () => {
    expect((await playOutage(scenario)).violations).toEqual([]);
  });
}

test('the oracle notices both harms when somebody starts a guest by hand while its node is only cut off', async () => {
  const world = await OutageWorld.open(upsetScenarioOf(5));
  onTestFinished(() => world.close());
  const { simulator, scenario } = world;
  await world.passes(10);
  simulator.partition([scenario.home]);
  simulator.world.expect(1);
  await world.passes(10);
  expect([...harms(world)]).toEqual([]);

  const guest = simulator.world.guest(GUESTS.plain)!;
  simulator.world.reassign(guest, scenario.spare);
  guest.running = true;
  await world.passes(10);
  simulator.heal();
  await world.passesUntil(() => world.truth.copies[0]?.overwrittenAt !== undefined, 40 * MINUTE);
  expect([...harms(world)]).toEqual([
    expect.stringContaining('103 ran twice'),
    expect.stringContaining('no approved plan named it, but the changes of 103'),
  ]);
});
