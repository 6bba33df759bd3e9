import { MINUTE } from '../../../src/core/basics/time-units.ts';
import { Dice } from '../requests/seeded-random.ts';
import { OUTAGE_EVENTS } from './events.ts';
import { type Judgement, judge } from './oracle.ts';
import { Person } from './person.ts';
import type { Scenario } from './scenario.ts';
import { OutageWorld } from './world.ts';

/** Plays one outage, from a healthy cluster to the last thing that was left to do, and judges its cards. */
export async function playOutage(scenario: Scenario): Promise<Judgement> {
  const world = await OutageWorld.open(scenario);
  // The scenario has used the throws of the seed itself.
  const dice = new Dice(~scenario.seed);
  const person = new Person(world, dice);
  try {
    if (scenario.ha === 'disarmed') world.simulator.disarmHa(dice.pick(['freeze', 'ignore'] as const));
    if (scenario.ha === 'balancer') world.simulator.switchBalancer(true);
    await world.passes(dice.below(4 * MINUTE));
    await world.startBot();
    await world.passes(70 + dice.below(MINUTE));
    await OUTAGE_EVENTS[scenario.outage](world, person, dice);
    await person.clearsUp();
    return judge(world, person);
  } finally {
    if (process.env['BASCULE_STORY']) console.log([JSON.stringify(scenario), ...world.transcript].join('\n'));
    await world.close();
  }
}
