import { onTestFinished } from 'vitest';
import { openWorld, type World, type WorldOptions } from '../../support/fakes/bot-world.ts';

export async function open(options: WorldOptions = {}): Promise<World> {
  const world = await openWorld({ ...options, simulator: { speed: 0, ...options.simulator } });
  onTestFinished(() => world.close());
  return world;
}

export async function asks(world: World, line: string, title: string): Promise<void> {
  await world.oscar.says(line);
  await world.oscar.runsIt(title);
}
