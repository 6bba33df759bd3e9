import { join } from 'node:path';
import { addSites } from '../../../../../adapters/simulator/systems/web.ts';
import type { World } from '../../../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../../../support/fakes/test-world.ts';

export async function minutesPass(world: World, ...steps: number[]): Promise<void> {
  for (const minutes of steps) {
    world.clock.passes(minutes * 60_000);
    world.tasks.passes(minutes * 60_000);
    await world.polls();
  }
}

const template = join(import.meta.dirname, '../../../../../adapters/simulator/demo-site.conf');

export async function openProxyWorld(): Promise<World> {
  const world = await openTestWorld({ ssh: true, cluster: { house: { proxy: { vmid: 101, template } } } });
  addSites(world.simulator.world);
  await minutesPass(world, 0, 1);
  return world;
}
