import { expect, onTestFinished } from 'vitest';
import { openWorld, type World, type WorldOptions } from '../../support/fakes/bot-world.ts';
import type { Fault } from '../../support/platforms/faults.ts';

export const MINUTE = 60_000;
export const ALERT = 'OLDER copy of its store';

/** Opens a world whose test fails if one of its bots has broken down. */
export async function openRestartWorld(options: WorldOptions): Promise<World> {
  const world = await openWorld(options);
  onTestFinished(async () => {
    await world.close();
    expect(world.logged.filter((line) => line.startsWith('BROKEN'))).toEqual([]);
  });
  return world;
}

export function passes(world: World, ms: number): void {
  world.tasks.passes(ms);
  world.clock.passes(ms);
}

export const refuseHistory = (world: World, fault: Fault) =>
  world.slack.world.faults.next('conversations.history', ...Array.from({ length: 5000 }, () => fault));
