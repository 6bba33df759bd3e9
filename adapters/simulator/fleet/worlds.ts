import { GIB } from '../../../src/core/basics/byte-units.ts';
import { basculeRights } from '../cluster/demo-world.ts';
import type { GuestSpec, NodeSpec, SimulatedPveVersion, StorageSpec, WorldSpec } from '../cluster/types.ts';

/** The clusters of a site that has 17, with 39 nodes and 270 guests. All back up to one Backup Server and one NAS. */

interface ClusterSize {
  readonly nodes: number;
  readonly guests: number;
}

/**
 * `ceph` has Ceph, the `z` replicate with ZFS, and the `s` are single hosts. The nodes of `z3` are `z3a`, `z3b` and
 * `z3c`, and its guests `z3-g0` (103100), `z3-g1` and so on. The single hosts all count their guests from 100.
 */
const SIZES = {
  ceph: { nodes: 3, guests: 58 },
  z1: { nodes: 2, guests: 18 },
  z2: { nodes: 2, guests: 18 },
  z3: { nodes: 3, guests: 18 },
  z4: { nodes: 3, guests: 18 },
  z5: { nodes: 3, guests: 18 },
  z6: { nodes: 3, guests: 18 },
  z7: { nodes: 4, guests: 20 },
  z8: { nodes: 4, guests: 18 },
  z9: { nodes: 4, guests: 18 },
  z10: { nodes: 2, guests: 18 },
  s1: { nodes: 1, guests: 5 },
  s2: { nodes: 1, guests: 5 },
  s3: { nodes: 1, guests: 5 },
  s4: { nodes: 1, guests: 5 },
  s5: { nodes: 1, guests: 5 },
  s6: { nodes: 1, guests: 5 },
} as const satisfies Record<string, ClusterSize>;

export type FleetClusterName = keyof typeof SIZES;
const NAMES = Object.keys(SIZES) as FleetClusterName[];

/** A smaller site takes these first, so that it has both links that drop, and every kind of cluster soon. */
const MOST_TELLING: readonly FleetClusterName[] = ['z5', 's6', 'z1', 's1', 'z4', 'z9', 'ceph'];

/** Chooses so many of the 17 clusters. */
export function fleetClusterNames(count: number): readonly FleetClusterName[] {
  const chosen = [...new Set([...MOST_TELLING, ...NAMES])].slice(0, count);
  return NAMES.filter((name) => chosen.includes(name));
}

/** This node is empty, and switched off for good. */
export const RETIRED_NODE = 'z9d';
export const FLEET_DATASTORE = 'zpool';

export interface FleetWorldOptions {
  readonly pve?: SimulatedPveVersion;
  /** Where the Backup Server listens, on 127.0.0.1. */
  readonly backupServer: { readonly port: number; readonly fingerprint: string };
  /** The cluster has so many times its guests. */
  readonly scale?: number;
  /** The single hosts have no namespaces of their own, although their vmids are the same. */
  readonly oneNamespace?: boolean;
}

export const guestStorageOf = (name: string): string => (name === 'ceph' ? 'nvme' : 'local-zfs');

export function fleetWorld(name: FleetClusterName, options: FleetWorldOptions): WorldSpec {
  const nodes = nodesOf(name, options);
  const inUse = nodes.map((node) => node.name).filter((node) => node !== RETIRED_NODE);
  const guests = guestsOf(name, inUse, options);
  const nextNode = ({ node }: GuestSpec) => inUse[(inUse.indexOf(node) + 1) % inUse.length] ?? node;
  const isCeph = name === 'ceph';
  const replicated = nodes.length === 1 || isCeph ? [] : guests.filter(({ running }) => running);
  const underHa = nodes.length < 3 ? [] : guests.slice(0, isCeph ? 24 : 3).filter(({ running }) => running);
  const sidOf = ({ kind, vmid }: GuestSpec) => `${kind === 'lxc' ? 'ct' : 'vm'}:${vmid}`;
  return {
    cluster: nodes.length > 1 ? name : undefined,
    ceph: isCeph,
    nodes,
    guests,
    replication: replicated.map((guest) => ({ id: `${guest.vmid}-0`, target: nextNode(guest), schedule: '*/15' })),
    ha: underHa.map((guest) => ({ sid: sidOf(guest), state: 'started' })),
    haRules: (isCeph ? [] : underHa).map((guest, index) => ({
      name: `r${index}`,
      nodes: `${guest.node}:2,${nextNode(guest)}:1`,
      resources: sidOf(guest),
      strict: true,
    })),
    storages: storagesOf(name, options),
    templates: [{ volid: 'local:vztmpl/debian-13-standard_13.1-2_amd64.tar.zst', size: 129_000_000 }],
    backupJobs: [
      { id: 'to-pbs', storage: 'pbs', schedule: '22:00', vmid: 'all' },
      { id: 'to-nas', storage: 'nas', schedule: '01:00', vmid: 'all' },
    ],
    ...basculeRights(options.pve),
  };
}

function nodesOf(name: FleetClusterName, { scale = 1 }: FleetWorldOptions): NodeSpec[] {
  const place = NAMES.indexOf(name);
  return ['a', 'b', 'c', 'd'].slice(0, SIZES[name].nodes).map((letter, index) => ({
    name: `${name}${letter}`,
    memory: 256 * GIB * scale,
    cores: 40,
    ip: `127.1.${place}.${index + 1}`,
    bridges: [{ iface: 'vmbr0', cidr: `10.${place + 1}.0.${index + 1}/16`, gateway: `10.${place + 1}.0.254` }],
  }));
}

/** Every fourteenth guest is a VM, and every twelfth is stopped. */
function guestsOf(name: FleetClusterName, nodes: readonly string[], { scale = 1 }: FleetWorldOptions): GuestSpec[] {
  const place = NAMES.indexOf(name);
  const firstVmid = SIZES[name].nodes === 1 ? 100 : 100_100 + place * 1000;
  return Array.from({ length: SIZES[name].guests * scale }, (_, index): GuestSpec => {
    const isVm = index % 14 === 13;
    const running = index % 12 !== 4;
    return {
      vmid: firstVmid + index,
      name: `${name}-g${index}`,
      node: nodes[index % nodes.length] ?? '',
      storage: guestStorageOf(name),
      kind: isVm ? 'qemu' : 'lxc',
      running,
      onboot: running,
      config: isVm ? { agent: 1 } : { net0: containerCard(place, index) },
    };
  });
}

function containerCard(place: number, index: number): string {
  const tail = [place, Math.floor(index / 256), index % 256].map((byte) => byte.toString(16).padStart(2, '0'));
  const hwaddr = `BC:24:11:${tail.join(':').toUpperCase()}`;
  const ip = `10.${place + 1}.${1 + Math.floor(index / 128)}.${1 + (index % 128)}/16`;
  return `name=eth0,bridge=vmbr0,gw=10.${place + 1}.0.254,hwaddr=${hwaddr},ip=${ip},type=veth`;
}

function storagesOf(name: FleetClusterName, options: FleetWorldOptions): StorageSpec[] {
  const { backupServer, oneNamespace, scale = 1 } = options;
  const forBackups = { content: ['backup'], shared: true, total: 90_000 * GIB, used: 30_000 * GIB };
  const share = (id: string, server: string, folder: string): StorageSpec => ({
    id,
    type: 'nfs',
    ...forBackups,
    place: { server, export: folder, path: `/mnt/pve/${id}` },
  });
  const onServer: Record<string, string> = {
    server: '127.0.0.1',
    port: String(backupServer.port),
    datastore: FLEET_DATASTORE,
    username: 'pve@pbs',
    fingerprint: backupServer.fingerprint,
  };
  if (SIZES[name].nodes === 1 && !oneNamespace) onServer['namespace'] = name;
  return [
    { id: 'local', type: 'dir', content: ['vztmpl', 'iso'], path: '/var/lib/vz', total: 94 * GIB },
    {
      id: guestStorageOf(name),
      type: name === 'ceph' ? 'rbd' : 'zfspool',
      shared: name === 'ceph',
      content: ['images', 'rootdir'],
      total: 4000 * GIB * scale,
    },
    { id: 'pbs', type: 'pbs', ...forBackups, place: onServer },
    share('nas', '127.0.0.9', `/export/${name}`),
    ...(name === 'z4' ? [share('night', '127.0.0.10', '/night')] : []),
  ];
}
