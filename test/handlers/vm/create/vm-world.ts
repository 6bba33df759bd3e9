import {
  DEFAULT_PVE,
  DEMO_VM_SETTINGS,
  demoWorld,
  type WorldSpec,
  withVmSources,
} from '../../../../adapters/simulator/index.ts';
import type { World, WorldOptions } from '../../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../../support/fakes/test-world.ts';
import { endOfRun } from '../../guest/end-of-run.ts';

interface Site extends Pick<WorldOptions, 'pve' | 'ssh' | 'watch' | 'automations'> {
  readonly ct?: object;
  readonly vm?: object;
  readonly change?: (spec: WorldSpec) => WorldSpec;
}

export async function openWithVmSources({
  pve = DEFAULT_PVE,
  ssh = false,
  ct,
  vm,
  change = (spec) => spec,
  ...more
}: Site = {}) {
  return openTestWorld({
    ...more,
    pve,
    ssh,
    github: true,
    simulator: { world: change(withVmSources(demoWorld(pve))), systems: ssh },
    cluster: { house: { ct: { replicateTo: ['ovh3', 'ovh1'], ...ct }, vm: { ...DEMO_VM_SETTINGS, ...vm } } },
  });
}

export async function approve(world: World, line: string) {
  await world.oscar.says(line);
  const card = await world.oscar.seesRequest('create VM 202 builder');
  await world.alice.clicks('Approve');
  return card;
}

export async function create(world: World, line: string) {
  await approve(world, line);
  return endOfRun(world);
}

export const volumesOf = (world: World, vmid: number) =>
  world.simulator.world.volumes.filter((volume) => volume.vmid === vmid);
export const remains = (world: World) => [world.guest(202), ...volumesOf(world, 202)].filter(Boolean);

const SHARED = { id: 'nas', type: 'nfs', content: ['images'], shared: true, total: 1024 ** 4, used: 0 } as const;
export const onSharedStorage = (spec: WorldSpec): WorldSpec => ({
  ...spec,
  storages: [...(spec.storages ?? []), { ...SHARED, content: [...SHARED.content] }],
  guests: spec.guests?.map((guest) => {
    if (guest.vmid !== 9000) return guest;
    return { ...guest, storage: 'nas', config: { ...guest.config, ide2: 'nas:vm-9000-cloudinit,media=cdrom' } };
  }),
});
