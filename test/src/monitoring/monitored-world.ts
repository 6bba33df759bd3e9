import { onTestFinished } from 'vitest';
import { openWorld, type World, type WorldOptions } from '../../support/fakes/bot-world.ts';

/** Opens a bot that is closed with the test. Without options, it does nothing but monitor. */
export async function openMonitoredWorld(options: WorldOptions = ONLY_MONITORING): Promise<World> {
  const world = await openWorld(options);
  onTestFinished(() => world.close());
  return world;
}

export const ONLY_MONITORING = { watch: true, automations: [], simulator: { speed: 1 } };

/** The bot polls each minute, while tasks and HA stand still. */
export async function pollFor(world: World, minutes: number): Promise<void> {
  for (let passed = 0; passed < minutes; passed++) {
    world.clock.passes(60_000);
    await world.polls();
  }
}

/** Tasks and HA go on, and the bot polls after each step. */
export async function runClusterFor(world: World, minutes: number, stepMinutes = 0.5): Promise<void> {
  for (let passed = 0; passed < minutes; passed += stepMinutes) {
    world.clock.passes(stepMinutes * 60_000);
    world.tasks.passes(stepMinutes * 60_000);
    world.simulator.haRound();
    await world.polls();
  }
}
