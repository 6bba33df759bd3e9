import { GIB } from '../../../src/core/basics/byte-units.ts';
import { basculeRights } from '../cluster/demo-world.ts';
import type { GuestSpec, NodeSpec, SimulatedPveVersion, StorageSpec, WorldSpec } from '../cluster/types.ts';

/** The parts of a site whose installations of Proxmox VE stand in for each other, such as a host and its spare. */

export interface InstallationSpec extends Partial<Omit<WorldSpec, 'nodes'>> {
  /** With one node it is a single host, and otherwise it needs `cluster`. */
  readonly nodes: readonly string[];
  /** The last byte of its first node's address in 10.1.0.0/24. Default 11. */
  readonly firstAddress?: number;
  /** The RAM of each node, in GiB. Default 64. */
  readonly memory?: number;
  /** Default: `local-zfs`. */
  readonly disks?: Pick<StorageSpec, 'id' | 'type'> & Partial<StorageSpec>;
  /** Default: one `backupServerStorage()`. */
  readonly backups?: readonly StorageSpec[];
  /** When its job backs up all guests to the first of `backups`. Default 03:00. */
  readonly job?: string | false;
}

/** `place` takes `namespace`, `username` and `encryption-key`. */
export const backupServerStorage = (id = 'pbs', place: Record<string, string> = {}): StorageSpec => ({
  id,
  type: 'pbs',
  content: ['backup'],
  shared: true,
  total: 8000 * GIB,
  place: { username: 'pve@pbs', ...place },
});

export function installationWorld(spec: InstallationSpec, pve: SimulatedPveVersion = '9.2'): WorldSpec {
  const {
    nodes,
    firstAddress = 11,
    memory = 64,
    disks,
    backups = [backupServerStorage()],
    job = '03:00',
    ...more
  } = spec;
  const nodeOf = (name: string, index: number): NodeSpec => {
    const ip = `10.1.0.${firstAddress + index}`;
    const bridges = [{ iface: 'vmbr0', cidr: `${ip}/24`, gateway: '10.1.0.1' }];
    return { name, ip, cores: 16, memory: memory * GIB, bridges };
  };
  const storage = backups[0]?.id;
  return {
    nodes: nodes.map(nodeOf),
    storages: [
      { id: 'local', type: 'dir', content: ['vztmpl', 'iso'], path: '/var/lib/vz', total: 94 * GIB },
      { id: 'local-zfs', type: 'zfspool', content: ['images', 'rootdir'], total: 900 * GIB, ...disks },
      ...structuredClone(backups),
    ],
    backupJobs: job && storage ? [{ id: 'nightly', storage, schedule: job, vmid: 'all' }] : [],
    ...basculeRights(pve),
    ...structuredClone(more),
  };
}

/** A guest that runs on `virt1` and starts at boot, unless `more` says otherwise. Its vmid gives its MAC address. */
export function siteGuest(vmid: number, name: string, more: Partial<GuestSpec> = {}): GuestSpec {
  const bytes = [1, vmid >> 8, vmid & 255].map((byte) => byte.toString(16).padStart(2, '0').toUpperCase());
  const mac = `BC:24:11:${bytes.join(':')}`;
  const config =
    more.kind === 'qemu'
      ? { net0: `virtio=${mac},bridge=vmbr0`, boot: 'order=scsi0' }
      : { net0: `name=eth0,bridge=vmbr0,gw=10.1.0.1,hwaddr=${mac},ip=10.1.0.${20 + (vmid % 200)}/24,type=veth` };
  const usual = { vmid, name, node: 'virt1', storage: 'local-zfs', disk: 8, onboot: true };
  return { ...usual, ...more, config: { ...config, ...more.config } as GuestSpec['config'] };
}
