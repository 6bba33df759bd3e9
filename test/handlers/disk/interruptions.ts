import { DEFAULT_PVE } from '../../../adapters/simulator/index.ts';
import { Interrupted } from '../../../src/runs/abort-signal.ts';
import { TWO_OTHERS, type World } from '../../support/fakes/bot-world.ts';
import { openWithStorages } from './storage-world.ts';

export const DAY_MS = 86_400_000;

/** CT 117 is protected and runs. A test interrupts a change of its disks at one write of the journal. */
export const openToInterrupt = () =>
  openWithStorages(DEFAULT_PVE, { automations: [], config: { policy: TWO_OTHERS }, simulator: { taskMs: 5 } });

export const wiki = (world: World) => world.guest(117)!;

/** Resolves once the journal has written `moment`, such as `add done`, and `act` has begun. */
export function whenJournalWrites(world: World, moment: string, act: () => unknown): Promise<void> {
  const { store } = world;
  const write = store.writeStep;
  return new Promise((resolve) => {
    store.writeStep = async (row, audit) => {
      await write.call(store, row, audit);
      if (`${row.name} ${row.state}` !== moment) return;
      store.writeStep = write;
      resolve();
      await act();
    };
  });
}

/** `meanwhile` happens while no bot runs. */
export async function killAt(
  world: World,
  moment: string,
  start: (world: World) => Promise<void>,
  meanwhile: () => void,
) {
  const killed = whenJournalWrites(world, moment, () => {
    // A process that is gone writes nothing more, and so sends nothing more.
    world.store.writeStep = () => Promise.reject(new Interrupted('the process is gone'));
    throw new Interrupted('the process is gone');
  });
  await start(world);
  await killed;
  await world.restart(meanwhile);
}
