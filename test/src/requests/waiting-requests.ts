import type { World, WorldOptions } from '../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';

/** Oscar's request waits for an approval, and its card has these words. */
export async function openWithRequest(line: string, words: string[], options?: WorldOptions): Promise<World> {
  const world = await openTestWorld(options);
  await world.oscar.says(line);
  await world.oscar.seesRequest(...words);
  return world;
}

export const openWithStop = (options?: WorldOptions) =>
  openWithRequest('ct stop 120', ['stop CT 120 staging'], options);

/** Alice has asked to destroy CT 115 and typed its number. */
export async function openWithDestroy(options?: WorldOptions): Promise<World> {
  const world = await openTestWorld(options);
  await world.alice.says('ct destroy 115');
  await world.alice.confirms('115');
  return world;
}

/** A reboot of CT 120 runs until the tasks are released, and an approved shutdown waits for it. */
export async function queueShutdown({ alice, becomes, oscar, tasks }: World): Promise<void> {
  await oscar.says('ct reboot 120');
  await oscar.seesRequest('reboot CT 120');
  tasks.hold();
  await alice.clicks('Approve', 'reboot CT 120');
  await becomes('running', 'ct reboot');
  await oscar.says('ct shutdown 120');
  await alice.clicks('Approve', 'shut down CT 120');
  await oscar.reads('shut down CT 120', 'Waits for run');
}
