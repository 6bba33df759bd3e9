import { demoWorld } from '../../../adapters/simulator/cluster/demo-world.ts';
import type { SimulatedPveVersion, StorageSpec, WorldSpec } from '../../../adapters/simulator/cluster/types.ts';
import { DEFAULT_PVE } from '../../../adapters/simulator/index.ts';
import { openWorld, type World, type WorldOptions } from '../../support/fakes/bot-world.ts';
import { machine, NODE } from './machine.ts';

/** The simulated cluster has the machine's second pool. Its CT 103 and 104 lie on the machine's node. */
export function clusterAroundMachine(pve: SimulatedPveVersion = DEFAULT_PVE): WorldSpec {
  const demo = demoWorld(pve);
  const tank: StorageSpec = { id: 'tank', type: 'zfspool', content: ['images', 'rootdir'], nodes: [NODE] };
  return { ...demo, storages: [...demo.storages, tank] };
}

/** The whole bot, with the simulator as Proxmox's API. SSH leads to the machine, and to no other node. */
export function worldOnMachine(options: WorldOptions = {}): Promise<World> {
  const world = clusterAroundMachine(options.pve);
  return openWorld({
    ...options,
    ssh: true,
    simulator: { world, speed: 0, ...options.simulator },
    cluster: { shell: machine.shell, ...options.cluster },
  });
}

/** Makes the API say of a container what the machine has: its disks, its network card, and whether it runs. */
export async function mirror(world: World, vmid: number): Promise<void> {
  const guest = world.guest(vmid)!;
  const config = await machine.sh(`cat /etc/pve/lxc/${vmid}.conf`);
  for (const [, key, value] of config.matchAll(/^(rootfs|mp\d+|net0): (.*)$/gm)) guest.config[key!] = value!;
  guest.running = (await machine.tries(`lxc-info -n ${vmid} -sH`)).out.trim() === 'RUNNING';
}
