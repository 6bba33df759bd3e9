import { GIB } from '../../../src/core/basics/byte-units.ts';
import { basculeRights } from './demo-world.ts';
import type { GuestSpec, SimulatedPveVersion, StorageSpec, WorldSpec } from './types.ts';
import { DEFAULT_PVE } from './versions.ts';

/** A site with one guest of each awkward kind. All run on pve2, except the two that serve a storage. */

export const UNTIDY_VMIDS = {
  replicated: 100,
  privileged: 101,
  bindMount: 102,
  sharedBindMount: 103,
  rawLines: 104,
  mountWithoutBackup: 105,
  protected: 106,
  haWithoutReplica: 107,
  backupServer: 108,
  usbDevice: 200,
  largeThinDisk: 201,
  diskWithoutBackup: 202,
  localAndSharedDisks: 203,
  cloudInit: 204,
  hookScript: 205,
  nas: 206,
  diskOnNas: 207,
} as const;

const HOOK_SCRIPT = 'local:snippets/pin-cores.sh';
const TUN_DEVICE = [
  'lxc.cgroup2.devices.allow: c 10:200 rwm',
  'lxc.mount.entry: /dev/net/tun dev/net/tun none bind,create=file',
].join('\n');

function container(vmid: number, name: string, storage: string, more: Partial<GuestSpec> = {}): GuestSpec {
  return { vmid, name, node: 'pve2', storage, onboot: true, ...more };
}

function vm(vmid: number, name: string, storage: string, more: Partial<GuestSpec> = {}): GuestSpec {
  const config = { agent: '1', ostype: 'l26', ide2: 'none,media=cdrom', ...more.config };
  return { ...container(vmid, name, storage), kind: 'qemu', disk: 32, ...more, config };
}

const GUESTS: readonly GuestSpec[] = [
  container(UNTIDY_VMIDS.replicated, 'wiki', 'local-zfs'),
  container(UNTIDY_VMIDS.privileged, 'legacy', 'local-lvm', { config: { unprivileged: 0 } }),
  container(UNTIDY_VMIDS.bindMount, 'photos', 'local-zfs', { config: { mp0: '/mnt/photos,mp=/srv/photos' } }),
  container(UNTIDY_VMIDS.sharedBindMount, 'media', 'local-zfs', {
    config: { mp0: '/mnt/pve/share/media,mp=/srv/media,shared=1' },
  }),
  container(UNTIDY_VMIDS.rawLines, 'vpn', 'local-lvm', { config: { lxc: TUN_DEVICE } }),
  container(UNTIDY_VMIDS.mountWithoutBackup, 'files', 'local-lvm', {
    moreDisks: [{ key: 'mp0', disk: 50, options: 'mp=/srv/files' }],
  }),
  container(UNTIDY_VMIDS.protected, 'vault', 'local-lvm', { protection: true }),
  container(UNTIDY_VMIDS.haWithoutReplica, 'shop', 'local-zfs'),
  container(UNTIDY_VMIDS.backupServer, 'keeper', 'local-zfs', { node: 'pve3', disk: 64 }),
  vm(UNTIDY_VMIDS.usbDevice, 'zigbee', 'local-lvm', { config: { usb0: 'host=10c4:ea60' } }),
  // Its disk is larger than the free space of any pool, and what it holds fits into each.
  vm(UNTIDY_VMIDS.largeThinDisk, 'archive', 'local-lvm', { disk: 500 }),
  vm(UNTIDY_VMIDS.diskWithoutBackup, 'recorder', 'local-zfs', {
    moreDisks: [{ key: 'scsi1', disk: 100, options: 'backup=0' }],
  }),
  vm(UNTIDY_VMIDS.localAndSharedDisks, 'erp', 'local-zfs', {
    moreDisks: [{ key: 'scsi1', disk: 100, storage: 'share' }],
  }),
  vm(UNTIDY_VMIDS.cloudInit, 'cloud', 'local-lvm', {
    drives: ['cloud-init'],
    config: { ciuser: 'debian', ipconfig0: `ip=10.1.0.${UNTIDY_VMIDS.cloudInit}/24,gw=10.1.0.254` },
  }),
  vm(UNTIDY_VMIDS.hookScript, 'build', 'local-zfs', { config: { hookscript: HOOK_SCRIPT } }),
  vm(UNTIDY_VMIDS.nas, 'filer', 'local-zfs', { node: 'pve1', disk: 64 }),
  vm(UNTIDY_VMIDS.diskOnNas, 'office', 'nas'),
];

const DISKS = ['images', 'rootdir'];
/** With the guests' own data, each pool of each node is about 60 % full. */
const POOL = { content: DISKS, total: 800 * GIB, used: 475 * GIB };

const STORAGES: readonly StorageSpec[] = [
  { id: 'local', type: 'dir', content: ['vztmpl', 'iso', 'snippets'], path: '/var/lib/vz', total: 94 * GIB },
  { id: 'local-zfs', type: 'zfspool', ...POOL },
  { id: 'local-lvm', type: 'lvmthin', ...POOL, hasThinPool: true },
  {
    id: 'share',
    type: 'nfs',
    content: DISKS,
    shared: true,
    total: 2000 * GIB,
    used: 1200 * GIB,
    place: { server: '10.0.0.9', export: '/export/share', path: '/mnt/pve/share' },
  },
  {
    id: 'nas',
    type: 'nfs',
    content: ['images', 'backup'],
    shared: true,
    total: 1000 * GIB,
    used: 600 * GIB,
    servedBy: UNTIDY_VMIDS.nas,
    place: { server: `10.1.0.${UNTIDY_VMIDS.nas}`, export: '/export/pve', path: '/mnt/pve/nas' },
  },
  {
    id: 'pbs',
    type: 'pbs',
    content: ['backup'],
    shared: true,
    total: 4000 * GIB,
    used: 2400 * GIB,
    servedBy: UNTIDY_VMIDS.backupServer,
    place: { server: `10.1.0.${UNTIDY_VMIDS.backupServer}`, datastore: 'main', username: 'pve@pbs' },
  },
];

export function untidyWorld(pve: SimulatedPveVersion = DEFAULT_PVE): WorldSpec {
  const others = GUESTS.map(({ vmid }) => vmid).filter((vmid) => vmid !== UNTIDY_VMIDS.backupServer);
  return {
    cluster: 'attic',
    nodes: ['pve1', 'pve2', 'pve3'].map((name) => ({ name })),
    storages: structuredClone([...STORAGES]),
    templates: [
      { volid: 'local:vztmpl/debian-13-standard_13.1-2_amd64.tar.zst', size: 129_000_000 },
      { volid: 'local:iso/debian-13.1.0-amd64-netinst.iso', size: 790_000_000 },
      { volid: HOOK_SCRIPT, size: 400, nodes: ['pve2'] },
    ],
    guests: structuredClone([...GUESTS]),
    replication: [{ id: `${UNTIDY_VMIDS.replicated}-0`, target: 'pve1', schedule: '*/15' }],
    ha: [{ sid: `ct:${UNTIDY_VMIDS.haWithoutReplica}`, state: 'started' }],
    backupJobs: [
      { id: 'backup-nightly', storage: 'pbs', schedule: '02:30', vmid: others.join() },
      { id: 'backup-keeper', storage: 'nas', schedule: '04:00', vmid: `${UNTIDY_VMIDS.backupServer}` },
    ],
    ...basculeRights(pve),
  };
}
