import { onTestFinished } from 'vitest';
import { openWorld, type World, type WorldOptions } from './bot-world.ts';

/** Opens a world that closes when the current test ends. */
export async function openTestWorld(options: WorldOptions = {}): Promise<World> {
  const world = await openWorld(options);
  onTestFinished(() => world.close());
  return world;
}
