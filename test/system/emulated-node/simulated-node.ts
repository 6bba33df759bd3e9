import type { Simulator } from '../../../adapters/simulator/index.ts';
import { packagesOf } from '../../../adapters/simulator/systems/packages.ts';
import { toMs } from '../../../src/core/basics/time-units.ts';
import { machine, NODE } from './machine.ts';

/** This file ties the simulator's node to the machine, so that what the API says of a reboot is true of a real one. */

const HA_QUEUE = '/etc/pve/ha/crm_commands';

/** Proxmox's `ha-manager` only queues an order for HA's manager, and so does this one. */
export const installHaManager = (): Promise<void> =>
  machine.put('/usr/sbin/ha-manager', `#!/bin/sh\nmkdir -p /etc/pve/ha\necho "$3-$2 $4" >> ${HA_QUEUE}\n`, '0755');

export async function removeHaManager(): Promise<void> {
  await machine.sh('rm -rf /usr/sbin/ha-manager /etc/pve/ha');
}

export class SimulatedNodeOfMachine {
  readonly #simulator: Simulator;
  readonly #bridges;
  /** One for each order that the API has got. It resolves when the machine is up again, without pools and bridge. */
  readonly reboots: Promise<void>[] = [];

  constructor(simulator: Simulator) {
    this.#simulator = simulator;
    this.#bridges = simulator.world.node(NODE).bridges;
    // The simulator's own listener would make up a reboot.
    const { onPowerCommand } = simulator.world;
    onPowerCommand.splice(0, onPowerCommand.length, ({ name }, command) => {
      if (name !== NODE || command !== 'reboot') throw new Error(`The machine is not for a ${command} of ${name}`);
      this.reboots.push(this.#reboot());
    });
  }

  async #reboot(): Promise<void> {
    await machine.reboot(() => this.#simulator.shutDown(NODE, 'maintenance'));
    await this.mirror();
  }

  /** Makes the API say that the node is up, with the machine's uptime and kernel, and its bridge and pool if any. */
  async mirror(): Promise<void> {
    const links = await machine.sh('ls /sys/class/net');
    const hasPool = (await machine.tries('mountpoint /tank')).code === 0;
    const uptime = Number.parseFloat(await machine.sh('cat /proc/uptime'));
    const kernel = (await machine.sh('uname -r')).trim();
    const { world } = this.#simulator;
    Object.assign(packagesOf(world, NODE), { kernels: [kernel], runningKernel: kernel });
    const node = world.node(NODE);
    node.bridges = this.#bridges.filter(({ iface }) => links.split('\n').includes(iface));
    this.#simulator.switchStorage('tank', hasPool);
    // Plugging sets a time of boot, which no request must see.
    const plugged = this.#simulator.plug(NODE);
    node.bootedAt = world.clock.now() - toMs(uptime);
    await plugged;
  }

  /** Waits until the node program has given this order on the machine, and hands it to the simulator's HA. */
  async passOnMaintenance(order: 'enable' | 'disable'): Promise<void> {
    await machine.until(`grep -x '${order}-node-maintenance ${NODE}' ${HA_QUEUE}`);
    this.#simulator.world.state.ha.manager.orders.push({ node: NODE, maintenance: order === 'enable' });
  }
}
