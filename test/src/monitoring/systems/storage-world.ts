import { addSan } from '../../../../adapters/simulator/systems/san.ts';
import { addShare } from '../../../../adapters/simulator/systems/shares.ts';
import { OPS, type World } from '../../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../../support/fakes/test-world.ts';
import { pollFor } from '../monitored-world.ts';

/** A whole bot that has seen a healthy SAN and share. */
export async function openStorageWorld(): Promise<World> {
  const world = await openTestWorld({ ssh: true, watch: true, cluster: { alerts: [{ slack: OPS }] } });
  addSan(world.simulator.world);
  addShare(world.simulator.world);
  await pollFor(world, 16);
  return world;
}

export async function storageAlerts(world: World): Promise<string[]> {
  const all = await world.store.incidents({});
  const ours = all.filter(({ kind }) => /^(san|share|zfs|storage)-/.test(kind));
  return ours.map(({ state, news }) => `${state}: ${[...new Set(news.map(({ kind }) => kind))].join(', ')}`);
}
