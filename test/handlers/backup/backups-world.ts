import type { World, WorldOptions } from '../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';

export async function open(options: WorldOptions = {}): Promise<World> {
  return openTestWorld({ ...options, simulator: { speed: 0, ...options.simulator } });
}

export async function asks(world: World, line: string, title: string): Promise<void> {
  await world.oscar.says(line);
  await world.oscar.runsIt(title);
}

export async function makeBackup(world: World, vmid: number): Promise<void> {
  await asks(world, `backup run vmid:${vmid} storage:backups`, `${vmid} `);
  await world.becomes('done', 'backup run');
}
