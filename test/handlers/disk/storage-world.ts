import { demoWorld, type SimulatedPveVersion } from '../../../adapters/simulator/index.ts';
import type { World, WorldOptions } from '../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';

/** `tank` is on every node, `fast` cannot be replicated, and only ovh2 has `solo`. */
export async function openWithStorages(pve: SimulatedPveVersion, options: WorldOptions = {}) {
  const demo = demoWorld(pve);
  const content = ['images', 'rootdir'];
  const total = 500 * 1024 ** 3;
  const storages = [
    ...demo.storages,
    { id: 'tank', type: 'zfspool', content, total } as const,
    { id: 'fast', type: 'lvmthin', content, total } as const,
    { id: 'solo', type: 'zfspool', content, total, nodes: ['ovh2'] } satisfies (typeof demo.storages)[number],
  ];
  return openTestWorld({
    ...options,
    simulator: { ...options.simulator, pve, world: { ...demo, storages } },
  });
}

export const configOf = (world: World, vmid: number) => world.guest(vmid)!.config;

export async function approveDestruction(world: World, title: string, vmid: number) {
  await world.oscar.clicks('Approve', title);
  await world.nina.clicks('Approve', title);
  await world.alice.reads(title, 'nina approved');
  await world.alice.confirms(String(vmid));
}
