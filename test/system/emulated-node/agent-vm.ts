import type { World } from '../../support/fakes/bot-world.ts';
import { until } from './asking.ts';
import { type Container, container } from './container.ts';
import { machine, NODE } from './machine.ts';
import { guestFile } from './start.ts';

/**
 * The machine is too slow for a VM within it. So a container plays one: the node has a VM's config for it, and reaches
 * it only through the real qemu-guest-agent that runs inside.
 */

/** The agent shares the machine's kernel, and must neither halt nor freeze that. */
const ALWAYS_BLOCKED = [
  'shutdown',
  'suspend-disk',
  'suspend-ram',
  'suspend-hybrid',
  'fsfreeze-freeze',
  'fsfreeze-freeze-list',
  'set-time',
];

export interface AgentVm extends Pick<Container, 'vmid' | 'mac' | 'root' | 'sh' | 'remove'> {
  /** Starts the agent anew. It refuses the commands that are named, such as `exec`. */
  restartAgent(...blocked: string[]): Promise<void>;
  stopAgent(): Promise<void>;
  /** Makes the simulated VM of that number this one. */
  mirror(world: World): void;
}

/** A running VM. Root has not allowed it yet. */
export async function agentVm(vmid: number, address?: string): Promise<AgentVm> {
  const guest = await container(vmid, { address });
  const config = `/etc/pve/qemu-server/${vmid}.conf`;
  const net0 = `virtio=${guest.mac},bridge=vmbr0`;
  await guest.start();
  await machine.put('/usr/sbin/qm', guestFile('qm'), '0755');
  await machine.sh(`
    rm /etc/pve/lxc/${vmid}.conf
    printf 'agent: 1\\nnet0: ${net0}\\n' > ${config}
    mkdir -p /run/qemu-server
    ln -sf ${guest.root}/var/qga.sock /run/qemu-server/${vmid}.qga`);

  const vm: AgentVm = {
    ...guest,
    async stopAgent() {
      await guest.sh('[ ! -f /var/qga.pid ] || kill -9 $(cat /var/qga.pid) || true; rm -f /var/qga.*');
    },
    async restartAgent(...blocked) {
      await vm.stopAgent();
      const names = [...ALWAYS_BLOCKED, ...blocked].map((name) => `guest-${name}`).join(',');
      await guest.sh(`
        qemu-ga --daemonize -m unix-listen -p /var/qga.sock -f /var/qga.pid -t /var -b ${names}
        ${until('[ -S /var/qga.sock ]')}`);
    },
    mirror(world) {
      const simulated = world.guest(vmid)!;
      simulated.node = NODE;
      Object.assign(simulated.config, { agent: '1', net0 });
    },
    async remove() {
      await machine.sh(`rm -f ${config} /run/qemu-server/${vmid}.qga /usr/sbin/qm`);
      await guest.remove();
    },
  };
  await vm.restartAgent();
  return vm;
}
