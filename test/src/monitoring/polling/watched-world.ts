import type { News } from '../../../../src/core/alerts/news.ts';
import type { World, WorldOptions } from '../../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../../support/fakes/test-world.ts';

/** The watch over a simulated cluster: both clocks are turned by hand, and rounds are looks of ten seconds. */
export async function watched(options: WorldOptions = {}) {
  const world = await openTestWorld({ watch: true, ...options, simulator: { speed: 1, ...options.simulator } });
  const news: News[] = [];
  const listen = (to: World) => {
    const { incidents } = to.bot;
    const take = incidents.take.bind(incidents);
    incidents.take = async (cluster, some) => {
      await take(cluster, some);
      news.push(...some);
    };
  };
  listen(world);
  return { world, news, listen, kinds: () => news.map(({ kind }) => kind) };
}

export async function goesOn(world: World, seconds: number): Promise<void> {
  for (let passed = 0; passed < seconds; passed += 10) {
    world.clock.passes(10_000);
    world.tasks.passes(10_000);
    world.simulator.haRound();
    await world.polls();
  }
}
