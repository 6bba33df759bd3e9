import { openWorld, type World, type WorldOptions } from '../fakes/bot-world.ts';
import { machine } from './machine.ts';

/** The whole bot, with the simulator as Proxmox's API. SSH leads to the machine, and to no other node. */
export function worldOnMachine(options: WorldOptions = {}): Promise<World> {
  return openWorld({ ...options, ssh: true, cluster: { shell: machine.shell, ...options.cluster } });
}
