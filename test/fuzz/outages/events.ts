import { MINUTE } from '../../../src/core/basics/time-units.ts';
import type { SeededRandom } from '../requests/seeded-random.ts';
import type { Person } from './person.ts';
import { GUESTS, type Scenario } from './scenario.ts';
import type { OutageWorld } from './world.ts';

/** What goes wrong in each kind of outage, and when the person is called. */
type Outage = (world: OutageWorld, person: Person, random: SeededRandom) => Promise<void>;

export const OUTAGE_EVENTS: Readonly<Record<Scenario['outage'], Outage>> = {
  async 'power cut'({ simulator, scenario: { home } }, person) {
    await simulator.unplug(home);
    await person.attends([home]);
  },

  /** The bot still reaches the node, which resets itself and boots without its cluster. */
  async 'cut cable'({ simulator, scenario: { home } }, person) {
    simulator.partition([home]);
    await person.attends([home]);
  },

  /** The node boots by itself: before, during or soon after its fencing. */
  async 'quick return'(world, person, random) {
    const { home } = world.scenario;
    await world.simulator.unplug(home);
    world.after(30 + random.below(5 * MINUTE), () => world.simulator.plug(home));
    await person.attends([home], { returnsByItself: true });
  },

  /** The cluster loses its quorum, at once or during the first failover. */
  async 'two nodes'(world, person, random) {
    const { home, others } = world.scenario;
    const second = random.pick(others);
    await world.simulator.unplug(home);
    await world.passes(random.pick([0, 0, 30, 3 * MINUTE]));
    await world.simulator.unplug(second);
    await person.attends([home, second]);
  },

  /** The same node fails again, or the one that took its guests. The first outage may not be cleared up yet. */
  async 'second outage'(world, person, random) {
    const { home, others } = world.scenario;
    await world.simulator.unplug(home);
    await person.attends([home]);
    if (random.chance(0.6)) await person.clearsUp();
    await world.passes(2 * MINUTE + random.below(MINUTE));
    const { node } = world.simulator.world.guest(GUESTS.notes)!;
    world.referenceNode = others.find((other) => other !== node) ?? home;
    await world.simulator.unplug(node);
    await person.attends([node]);
  },

  /** The bot lives in a guest that HA manages, or in one that waits for its node. */
  async 'bot dies'(world, person, random) {
    const { simulator, scenario } = world;
    await world.killBot();
    await simulator.unplug(scenario.home);
    const returnsByItself = random.chance(0.4);
    if (returnsByItself) world.after(30 + random.below(5 * MINUTE), () => simulator.plug(scenario.home));
    const host = returnsByItself ? GUESTS.plain : GUESTS.notes;
    // If its guest does not start, somebody starts the bot on another machine.
    await world.passesUntil(() => simulator.world.guest(host)!.running, 6 * MINUTE);
    await world.passes(5 + random.below(MINUTE));
    await world.startBot();
    await person.attends([scenario.home], { returnsByItself });
  },
};
