import { demoTroubles } from '../../../../../adapters/simulator/troubles.ts';
import { OPS, type World, type WorldOptions } from '../../../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../../../support/fakes/test-world.ts';
import { pollFor } from '../../monitored-world.ts';

/** A whole bot while the switches of the demo fill disks. */

export async function openSpaceWorld(options: WorldOptions): Promise<World> {
  const watch = { health: '1min' };
  const world = await openTestWorld({ watch: true, cluster: { alerts: [{ slack: OPS }], watch }, ...options });
  await pollFor(world, 2);
  return world;
}

export const trouble = (id: string) => demoTroubles.find((one) => one.id === id)!;
