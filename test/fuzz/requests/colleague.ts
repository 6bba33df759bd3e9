import type { SimulatedGuest } from '../../../adapters/simulator/cluster/state.ts';
import type { Simulator } from '../../../adapters/simulator/index.ts';
import type { SeededRandom } from './seeded-random.ts';

/** What somebody does to a guest in Proxmox's own web page, without a word to the bot. Each says whether it was possible. */
const CHANGES = {
  stops(guest: SimulatedGuest, simulator: Simulator) {
    if (!guest.running || isManaged(guest, simulator)) return false;
    guest.running = false;
    return true;
  },
  moves(guest: SimulatedGuest, simulator: Simulator, random: SeededRandom) {
    const { nodes, world } = simulator;
    const target = random.pick(nodes.filter((node) => node !== guest.node));
    const disks = world.volumes.filter(({ vmid, content }) => vmid === guest.vmid && content !== 'backup');
    const hasReplica = [...world.state.jobs.values()].some((job) => job.guest === guest.vmid);
    if (hasReplica || disks.some(({ node }) => node !== guest.node)) return false;
    if (isManaged(guest, simulator) || !world.reaches(guest.node, target) || world.node(target).isGoingDown)
      return false;
    for (const moved of [guest, ...disks]) Object.assign(moved, { node: target });
    return true;
  },
  'switches the start at boot of'({ config }: SimulatedGuest) {
    config['onboot'] = config['onboot'] === 1 ? 0 : 1;
    return true;
  },
  'adds a card on a local bridge to'({ config, kind, node, vmid }: SimulatedGuest, { world }: Simulator) {
    if (kind !== 'lxc' || 'net1' in config) return false;
    world.node(node).bridges.push({ iface: `vmbr${vmid}` });
    config['net1'] = `name=eth1,bridge=vmbr${vmid},hwaddr=BC:24:11:77:00:${(vmid % 256).toString(16).padStart(2, '0')}`;
    return true;
  },
  'disables the replication of'({ vmid }: SimulatedGuest, { world }: Simulator) {
    const jobs = [...world.state.jobs.values()].filter((job) => job.guest === vmid && !job.disable);
    for (const job of jobs) job.disable = true;
    return jobs.length > 0;
  },
  'starts a backup of'(guest: SimulatedGuest, { tasks }: Simulator) {
    guest.lock = 'backup';
    tasks.start({ node: guest.node, type: 'vzdump', id: String(guest.vmid) }, async (run) => {
      await run.pass(50).finally(() => Object.assign(guest, { lock: undefined }));
    });
    return true;
  },
};

export type Change = keyof typeof CHANGES;

const isManaged = ({ kind, vmid }: SimulatedGuest, { world }: Simulator): boolean =>
  world.state.ha.resources.has(`${kind === 'lxc' ? 'ct' : 'vm'}:${vmid}`);

/** Returns what was done, or nothing where Proxmox would have refused it. */
export function changeInProxmox(
  guest: SimulatedGuest,
  simulator: Simulator,
  random: SeededRandom,
  change = random.pick<Change>(['stops', 'starts a backup of', ...(Object.keys(CHANGES) as Change[])]),
): Change | undefined {
  const { tasks, world } = simulator;
  const isBusy = tasks.of(guest.node).some(({ id, status }) => status === 'running' && id === String(guest.vmid));
  const { powered, isGoingDown } = world.node(guest.node);
  if (isBusy || guest.lock || !powered || isGoingDown || !world.quorate(guest.node)) return undefined;
  return CHANGES[change](guest, simulator, random) ? change : undefined;
}
