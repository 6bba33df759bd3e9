import { accessIn, HOUR } from '../../integration/ssh-access/ssh-access.ts';
import type { WorldOptions } from '../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';
import { beginAt, moment } from '../../support/setup/time.ts';

/** The bot starts a little earlier, however long that takes, and then its time stands at this moment. */
export async function openAt(at: string, options: WorldOptions) {
  beginAt(moment(at) - HOUR / 12);
  const world = await openTestWorld({ watch: true, automations: [], simulator: { speed: 0 }, ...options });
  const cards = (title: string) => world.oscar.sees().filter((text) => text.includes(title));

  /** Turns the clocks of the bot and of the cluster, and waits for all that is due by then. */
  async function turnTo(at: number): Promise<void> {
    world.tasks.passes(Math.max(0, at - world.tasks.now()));
    world.clock.passes(at - world.clock.now());
    // A round that is under way has read the clock already.
    await world.bot.schedules.settled();
    world.bot.schedules.tick();
    await world.bot.incidents.tick();
    await world.settled();
  }

  world.clock.stands();
  await turnTo(world.clock.now());
  await turnTo(moment(at));
  return { world, cards, turnTo, ...accessIn(() => world) };
}
