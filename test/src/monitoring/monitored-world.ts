import type { World } from '../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';

export const ONLY_MONITORING = { watch: true, automations: [], simulator: { speed: 1 } };

export const openMonitoredWorld = () => openTestWorld(ONLY_MONITORING);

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

/** Tasks and HA go on for these seconds. After each step the bot polls, and posts the alerts that are due. */
export async function runWithAlerts(world: World, seconds: number, step = 10): Promise<void> {
  for (let passed = 0; passed < seconds; passed += step) {
    world.clock.passes(step * 1000);
    world.tasks.passes(step * 1000);
    world.simulator.haRound();
    await world.polls();
    await world.bot.incidents.tick();
  }
  await world.settled();
}
