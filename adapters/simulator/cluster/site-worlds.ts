import { GIB } from '../../../src/core/basics/byte-units.ts';
import { basculeRights, demoWorld } from './demo-world.ts';
import type { GuestSpec, SimulatedPveVersion, WorldSpec } from './types.ts';
import { untidyWorld } from './untidy-world.ts';
import { DEFAULT_PVE } from './versions.ts';

/** Sites whose habits differ from those of the demo, so that nothing counts on its names, storages or network. */

/** The line of a container's first card as Proxmox stores it, with its keys in alphabetical order. */
function containerCard(vmid: number, settings: Readonly<Record<string, string | number>>): string {
  const tail = vmid.toString(16).padStart(4, '0').toUpperCase();
  const hwaddr = `BC:24:11:00:${tail.slice(0, 2)}:${tail.slice(2)}`;
  const pairs = Object.entries({ ...settings, hwaddr, type: 'veth' }).map(([key, value]) => `${key}=${value}`);
  return ['name=eth0', ...pairs.sort()].join(',');
}

function homeContainer(vmid: number, name: string, card: Readonly<Record<string, string>> = { ip: 'dhcp' }): GuestSpec {
  const config = { swap: 512, net0: containerCard(vmid, { bridge: 'vmbr0', firewall: 1, ...card }) };
  return { vmid, name, node: 'pve', storage: 'local-lvm', onboot: true, config };
}

function homeNode(name: string, ip: string) {
  const bridges = [{ iface: 'vmbr0', cidr: `${ip}/24`, gateway: '192.168.1.1' }];
  return { name, ip, cores: 4, memory: 32 * GIB, bridges };
}

/** One host as the installer leaves it, with LVM-thin, behind a home router that serves DHCP. */
export const homeLabWorld = (pve: SimulatedPveVersion = DEFAULT_PVE): WorldSpec => ({
  nodes: [homeNode('pve', '192.168.1.10')],
  networks: [{ bridge: 'vmbr0', dhcp: '192.168.1.100-192.168.1.199/24' }],
  storages: [
    { id: 'local', type: 'dir', content: ['vztmpl', 'iso', 'backup'], path: '/var/lib/vz', total: 94 * GIB },
    { id: 'local-lvm', type: 'lvmthin', content: ['images', 'rootdir'], total: 350 * GIB, hasThinPool: true },
    { id: 'usb', type: 'dir', content: ['backup'], total: 1800 * GIB, used: 200 * GIB },
  ],
  templates: [{ volid: 'local:vztmpl/debian-12-standard_12.12-1_amd64.tar.zst', size: 126_000_000 }],
  guests: [
    homeContainer(100, 'pihole', { ip: '192.168.1.2/24', gw: '192.168.1.1' }),
    homeContainer(101, 'jellyfin'),
    homeContainer(102, 'nextcloud'),
    homeContainer(103, 'paperless'),
    { ...homeContainer(104, 'playground'), onboot: false, running: false },
    { vmid: 105, kind: 'qemu', name: 'homeassistant', node: 'pve', storage: 'local-lvm', disk: 32, onboot: true },
  ],
  backupJobs: [{ id: 'backup-nightly', storage: 'usb', schedule: '03:00', vmid: 'all' }],
  ...basculeRights(pve),
});

const INSTALLER_ISO = 'local:iso/debian-13.1.0-amd64-netinst.iso';

/** Four VMs as Proxmox's wizard makes them and two containers, half of them on each of these nodes. */
function mostlyVms(storage: string, first: string, second = first): GuestSpec[] {
  const wizard = { agent: '1', ostype: 'l26', boot: 'order=scsi0;ide2;net0', ide2: 'none,media=cdrom' };
  const vm = (vmid: number, name: string, node: string, more: GuestSpec['config']) =>
    ({ vmid, name, node, kind: 'qemu', disk: 32, onboot: true, storage, config: { ...wizard, ...more } }) as const;
  // An ISO on a local storage blocks migrations, so it stays in its drive only on a single host.
  const ide2 = first === second ? `${INSTALLER_ISO},media=cdrom` : wizard.ide2;
  return [
    { ...vm(100, 'homeassistant', first, { bios: 'ovmf', description: 'Runs the heating.\n' }), drives: ['efi'] },
    vm(101, 'docker', second, { ide2 }),
    vm(102, 'office', second, { ide2, description: '# Accounting\n\nIn use on weekdays.\n' }),
    { ...vm(103, 'cloud', first, { bios: 'ovmf', ipconfig0: 'ip=dhcp' }), drives: ['efi', 'cloud-init'] },
    { ...homeContainer(104, 'pihole'), storage, node: second },
    { ...homeContainer(105, 'tools'), storage, node: first },
  ];
}

const oneHostWorld = (pve: SimulatedPveVersion = DEFAULT_PVE): WorldSpec => ({
  ...homeLabWorld(pve),
  templates: homeLabWorld(pve).templates?.concat({ volid: INSTALLER_ISO }),
  guests: mostlyVms('local-lvm', 'pve'),
});

/** Two nodes that replicate every guest to each other, without HA or a QDevice. Neither has quorum alone. */
function twoNodesWorld(pve: SimulatedPveVersion = DEFAULT_PVE): WorldSpec {
  const guests = mostlyVms('local-zfs', 'pve1', 'pve2');
  const other = (node: string) => (node === 'pve1' ? 'pve2' : 'pve1');
  return {
    ...homeLabWorld(pve),
    cluster: 'home',
    nodes: [homeNode('pve1', '192.168.1.11'), homeNode('pve2', '192.168.1.12')],
    storages: demoWorld(pve).storages,
    guests,
    replication: guests.map(({ vmid, node }) => ({ id: `${vmid}-0`, target: other(node), schedule: '*/15' })),
    backupJobs: [{ id: 'backup-nightly', storage: 'backups', schedule: '03:00', vmid: 'all' }],
  };
}

const COMPANY_NODES = ['pve1', 'pve2', 'pve3'];

function companyContainer(vmid: number, name: string, card: Readonly<Record<string, string | number>>): GuestSpec {
  const config = { swap: 0, ostype: 'ubuntu', net0: containerCard(vmid, card) };
  return { vmid, name, node: `pve${(vmid % 3) + 1}`, storage: 'ceph-vm', onboot: true, protection: true, config };
}

/** The addresses on the vnet come from a list that somebody keeps, and have nothing to do with the vmids. */
const onVnet = (host: number) => ({ bridge: 'apps', ip: `10.30.0.${host}/24`, gw: '10.30.0.1', ip6: 'auto' });
const inVlan = (host: number) => ({ bridge: 'vmbr0', tag: 20, ip: `10.20.0.${host}/24`, gw: '10.20.0.1' });

/** Three nodes with Ceph and HA. Their guests are in VLANs and on a vnet of SDN, and never in the nodes' network. */
export function companyWorld(pve: SimulatedPveVersion = DEFAULT_PVE): WorldSpec {
  const { acl = [], ...rights } = basculeRights(pve);
  const vnetGrants = ['bascule@pve', 'bascule@pve!operate'].map((ugid) => ({
    path: '/sdn/zones/office/apps',
    role: 'BasculeNetwork',
    ugid,
  }));
  return {
    cluster: 'office',
    ceph: true,
    nodes: COMPANY_NODES.map((name, index) => ({
      name,
      ip: `10.10.0.${11 + index}`,
      cores: 32,
      memory: 256 * GIB,
      bridges: [{ iface: 'vmbr0', cidr: `10.10.0.${11 + index}/24`, gateway: '10.10.0.1', vlanAware: true }],
    })),
    vnets: [{ id: 'apps', zone: 'office', tag: 30, subnets: [{ cidr: '10.30.0.0/24', gateway: '10.30.0.1' }] }],
    networks: [{ bridge: 'apps', slaac: 'fd00:30::/64' }],
    storages: [
      { id: 'local', type: 'dir', content: ['vztmpl', 'iso'], path: '/var/lib/vz', total: 94 * GIB },
      { id: 'local-lvm', type: 'lvmthin', content: ['images', 'rootdir'], total: 350 * GIB },
      { id: 'ceph-vm', type: 'rbd', content: ['images', 'rootdir'], shared: true, total: 6000 * GIB },
      {
        id: 'nas',
        type: 'nfs',
        content: ['backup', 'vztmpl'],
        shared: true,
        total: 16_000 * GIB,
        used: 3000 * GIB,
        place: { server: '10.10.0.5', export: '/export/pve', path: '/mnt/pve/nas' },
      },
    ],
    templates: [
      { volid: 'nas:vztmpl/ubuntu-24.04-standard_24.04-2_amd64.tar.zst', size: 142_000_000 },
      { volid: 'nas:vztmpl/debian-12-standard_12.12-1_amd64.tar.zst', size: 126_000_000 },
    ],
    guests: [
      companyContainer(100, 'intranet', onVnet(21)),
      companyContainer(101, 'gitlab', onVnet(22)),
      companyContainer(102, 'tickets', onVnet(25)),
      companyContainer(103, 'grafana', onVnet(40)),
      companyContainer(110, 'dns1', inVlan(110)),
      companyContainer(111, 'dns2', inVlan(111)),
      {
        vmid: 200,
        kind: 'qemu',
        name: 'erp',
        node: 'pve1',
        storage: 'ceph-vm',
        disk: 200,
        protection: true,
        config: { net0: 'virtio=BC:24:11:00:00:C8,bridge=vmbr0,tag=40' },
      },
    ],
    ha: [
      { sid: 'ct:100', state: 'started' },
      { sid: 'vm:200', state: 'started' },
    ],
    backupJobs: [{ id: 'backup-nightly', storage: 'nas', schedule: '01:00', vmid: 'all' }],
    ...rights,
    acl: [...acl, ...vnetGrants],
  };
}

/** `npm run simulator -- --site NAME` starts one of these. */
export const SITE_WORLDS = {
  demo: demoWorld,
  homelab: homeLabWorld,
  company: companyWorld,
  'one-host': oneHostWorld,
  'two-nodes': twoNodesWorld,
  untidy: untidyWorld,
} as const;
export type SimulatedSiteName = keyof typeof SITE_WORLDS;
