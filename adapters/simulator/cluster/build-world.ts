import { randomUUID } from 'node:crypto';
import { GIB, MIB } from '../../../src/core/basics/byte-units.ts';
import { DAY, HOUR, MINUTE, toMs } from '../../../src/core/basics/time-units.ts';
import { randomMacAddress, storedNetworkLine } from '../api/lxc-create.ts';
import { builtInRoles } from '../api/roles.ts';
import { nowInSeconds } from './clock.ts';
import { noteConfigWrite } from './identity.ts';
import type {
  ClusterState,
  NodeState,
  SimulatedGuest,
  SimulatedHaService,
  SimulatedReplicationJob,
  SimulatedStorage,
  SimulatedVolume,
} from './state.ts';
import type {
  GuestSpec,
  NodeSpec,
  SimulatedPveVersion,
  SimulatorClock,
  StorageSpec,
  TokenSpec,
  UserSpec,
  WorldSpec,
} from './types.ts';
import { apiVersionOf, runsPve93 } from './versions.ts';
import { World } from './world.ts';

const START_ERRORS = { lxc: 'lxc_start_main: 279 No container config specified', qemu: 'kvm: -id: invalid option' };

const SMALL_DRIVES = {
  efi: { key: 'efidisk0', name: 'disk-1', options: 'efitype=4m,size=1M', size: MIB },
  'cloud-init': { key: 'ide0', name: 'cloudinit', options: 'media=cdrom', size: 4 * MIB },
};

const byId = <T extends { id: string }>(items: T[]): Map<string, T> => new Map(items.map((item) => [item.id, item]));

/** Turns a written-down world into a running one. */
export function buildWorld(spec: WorldSpec, pve: SimulatedPveVersion, clock: SimulatorClock): World {
  const nodes = new Map(spec.nodes.map((node, index) => [node.name, buildNode(node, index, pve, clock)]));
  const storages: SimulatedStorage[] = spec.storages.map((each) => ({
    ...each,
    shared: each.shared ?? false,
    total: each.total ?? 500 * GIB,
    used: each.used ?? 0,
    path: each.path ?? defaultPath(each),
  }));
  const volumes: SimulatedVolume[] = [];
  const state = buildState(spec, pve, storages);
  for (const template of spec.templates ?? []) volumes.push(...templateVolumes(template, storages, [...nodes.keys()]));
  const guests = (spec.guests ?? []).map((each) => buildGuest(each, storages, volumes, clock));
  state.guests = new Map(guests.map((guest) => [guest.vmid, guest]));
  for (const { id, servedBy } of spec.storages) if (servedBy !== undefined) tieToServer(state, id, servedBy);
  for (const job of state.jobs.values()) seedReplication(job, state, nodes, volumes, clock);
  seedHa(state, nodes, clock);
  for (const each of spec.guests ?? []) if (each.pool !== undefined) state.pools.get(each.pool)?.vms.push(each.vmid);
  const qdevice = spec.qdevice && { ...spec.qdevice, connected: true };
  const world = new World({
    pve: apiVersionOf(pve),
    clock,
    cluster: spec.cluster,
    state,
    nodes,
    volumes,
    nextIdFrom: spec.nextIdFrom ?? 100,
    zone: spec.zone ?? 'UTC',
    qdevice,
  });
  world.hasTwoNodeRule = spec.hasTwoNodeRule ?? false;
  for (const guest of guests) if (runsPve93(world.node(guest.node))) noteConfigWrite(world, guest);
  return world;
}

/** A guest stops and starts in many ways, so the storage looks at its server whenever it is asked. */
function tieToServer({ storages, guests }: ClusterState, id: string, vmid: number): void {
  let isSwitchedOff = false;
  Object.defineProperty(storages.get(id), 'offline', {
    enumerable: true,
    get: () => isSwitchedOff || !guests.get(vmid)?.running,
    set: (value: boolean) => {
      isSwitchedOff = value;
    },
  });
}

/** Jobs have run before the world begins: the target holds a copy and the source remembers when. */
function seedReplication(
  job: SimulatedReplicationJob,
  state: ClusterState,
  nodes: Map<string, NodeState>,
  volumes: SimulatedVolume[],
  clock: SimulatorClock,
): void {
  const guest = state.guests.get(job.guest);
  const source = guest && nodes.get(guest.node);
  if (!guest || !source) return;
  job.source = source.name;
  const interval = 5 * MINUTE;
  const lastSync = Math.floor(nowInSeconds(clock) / interval) * interval - interval;
  source.replication.set(job.id, {
    lastSync,
    lastTry: lastSync,
    lastNode: source.name,
    failCount: 0,
    duration: 3.2,
    log: [],
  });
  for (const volume of [...volumes]) {
    if (volume.vmid === job.guest && volume.node === source.name && !volume.volid.includes('-cloudinit'))
      volumes.push({ ...volume, node: job.target, sent: lastSync });
  }
}

/** HA has settled before the world begins. */
function seedHa(state: ClusterState, nodes: Map<string, NodeState>, clock: SimulatorClock): void {
  const { manager, resources } = state.ha;
  if (resources.size === 0) return;
  const timestamp = nowInSeconds(clock);
  manager.master = [...nodes.keys()][0];
  manager.timestamp = timestamp;
  for (const resource of resources.values()) {
    const guest = state.guests.get(Number(resource.sid.split(':')[1]));

    if (!guest) continue;
    const service: SimulatedHaService = {
      node: guest.node,
      state: guest.running ? 'started' : 'stopped',
      uid: randomUUID().slice(0, 22),
    };
    if (guest.running) service.running = 1;
    manager.services[resource.sid] = service;
  }
  for (const name of nodes.keys()) {
    const active = Object.values(manager.services).some((service) => service.node === name);
    manager.nodeStatus[name] = 'online';
    manager.lrm[name] = { state: active ? 'active' : 'wait_for_agent_lock', mode: 'active', timestamp };
  }
}

function buildNode(spec: NodeSpec, index: number, pve: SimulatedPveVersion, clock: SimulatorClock): NodeState {
  const nodeid = spec.nodeid ?? index + 1;
  return {
    name: spec.name,
    pve: spec.pve ?? pve,
    nodeid,
    ip: spec.ip ?? `10.0.0.${nodeid}`,
    votes: spec.votes ?? 1,
    cores: spec.cores ?? 16,
    architecture: spec.architecture,
    memory: spec.memory ?? 64 * GIB,
    bridges: spec.bridges ?? [{ iface: 'vmbr0', cidr: `10.1.0.${nodeid}/24` }],
    powered: true,
    bootedAt: clock.now() - toMs((3 + index) * DAY),
    side: 0,
    replication: new Map(),
    strays: new Set(),
  };
}

function buildState(spec: WorldSpec, pve: SimulatedPveVersion, storages: SimulatedStorage[]): ClusterState {
  const builtIn = [...builtInRoles(apiVersionOf(pve))].map(([id, privs]) => [id, { privs, special: true }] as const);
  const customRoles = (spec.roles ?? []).map((role) => [role.id, { privs: role.privs, special: false }] as const);
  const users = [{ userid: 'root@pam' }, ...(spec.users ?? [])];
  return {
    guests: new Map(),
    keptConfigs: [],
    firewalls: new Map(),
    jobs: new Map(
      (spec.replication ?? []).map((job) => [
        job.id,
        { ...job, guest: Number(job.id.split('-')[0]), jobnum: Number(job.id.split('-')[1]) },
      ]),
    ),
    ha: buildHa(spec, pve),
    pools: byId((spec.pools ?? []).map((pool) => ({ ...pool, vms: [] }))),
    users: new Map(
      users.map((user: UserSpec) => [user.userid, { ...user, enable: user.enable ?? true, expire: user.expire ?? 0 }]),
    ),
    tokens: byId((spec.tokens ?? []).map(buildToken)),
    roles: new Map<string, { privs: string[]; special: boolean }>([...builtIn, ...customRoles]),
    acl: (spec.acl ?? []).map((each) => ({ ...each, propagate: each.propagate ?? true })),
    storages: byId(storages),
    vnets: byId(spec.vnets ?? []),
    networks: [...(spec.networks ?? [])],
    leases: new Map(),
    mappings: byId(spec.mappings ?? []),
    options: {},
    backupJobs: byId(
      (spec.backupJobs ?? []).map((job) => ({
        ...job,
        enabled: job.enabled ?? true,
        mode: 'snapshot',
        compress: 'zstd',
        pruneBackups: { 'keep-last': '3' },
      })),
    ),
  };
}

/** A rule of Proxmox 9 is a group in Proxmox 8, where each member names its group. */
const groupOf = (sid: string, { haRules = [] }: WorldSpec): string | undefined =>
  haRules.find(({ resources }) => resources.split(',').includes(sid))?.name;

function buildHa(spec: WorldSpec, pve: SimulatedPveVersion): ClusterState['ha'] {
  const rules: ClusterState['ha']['rules'] = new Map();
  const groups: ClusterState['ha']['groups'] = new Map();
  for (const [index, rule] of (spec.haRules ?? []).entries()) {
    const { name, nodes, resources, affinity } = rule;
    const strict = rule.strict ? 1 : 0;
    if (pve === '8.4') groups.set(name, { group: name, nodes, restricted: strict });
    else
      rules.set(name, {
        rule: name,
        type: 'node-affinity',
        nodes,
        resources,
        strict,
        order: index + 1,
        ...(affinity && { affinity }),
      });
  }
  return {
    resources: new Map(
      (spec.ha ?? []).map((each) => [
        each.sid,
        {
          sid: each.sid,
          type: each.sid.startsWith('ct:') ? ('ct' as const) : ('vm' as const),
          state: each.state,
          comment: each.comment,
          max_restart: each.maxRestart,
          max_relocate: each.maxRelocate,
          group: pve === '8.4' ? (each.group ?? groupOf(each.sid, spec)) : undefined,
          failback: each.failback === undefined ? undefined : Number(each.failback),
        },
      ]),
    ),
    rules,
    groups,
    manager: { nodeStatus: {}, unknownSince: {}, services: {}, requests: {}, orders: [], lrm: {} },
  };
}

function buildToken(spec: TokenSpec) {
  const [user = '', tokenid = ''] = spec.id.split('!');
  return {
    user,
    tokenid,
    secret: spec.secret ?? randomUUID(),
    privsep: spec.privsep ?? true,
    expire: spec.expire ?? 0,
    comment: spec.comment,
    id: spec.id,
  };
}

function templateVolumes(
  template: { volid: string; size?: number; nodes?: string[] },
  storages: SimulatedStorage[],
  nodes: string[],
): SimulatedVolume[] {
  const storage = template.volid.split(':')[0] as string;
  const shared = storages.find((each) => each.id === storage)?.shared;
  const kind = (['iso', 'snippets'] as const).find((each) => template.volid.includes(`:${each}/`)) ?? 'vztmpl';
  const format = { iso: 'iso', snippets: 'snippet', vztmpl: template.volid.endsWith('.gz') ? 'tgz' : 'tzst' }[kind];
  const volume: SimulatedVolume = {
    volid: template.volid,
    storage,
    content: kind,
    format,
    size: template.size ?? 47_734_379,
    used: template.size ?? 47_734_379,
    ctime: 1_795_220_634,
  };
  if (shared) return [volume];
  return (template.nodes ?? nodes).map((node) => ({ ...volume, node }));
}

function buildGuest(
  spec: GuestSpec,
  storages: SimulatedStorage[],
  volumes: SimulatedVolume[],
  clock: SimulatorClock,
): SimulatedGuest {
  const kind = spec.kind ?? 'lxc';
  const storage =
    storages.find((each) => each.id === (spec.storage ?? 'local-zfs')) ??
    storages.find((each) => (kind === 'lxc' ? /rootdir|ct-vol/ : /images|vm-vol/).test(each.content.join()));
  if (!storage) throw new Error(`no storage for guest ${spec.vmid}`);
  const root = diskVolume(spec, kind, storage, 0);
  volumes.push(root);
  const drives: SimulatedGuest['config'] = {};
  for (const { key, name, options, size } of (spec.drives ?? []).map((drive) => SMALL_DRIVES[drive])) {
    const volid = root.volid.replace('disk-0', name);
    volumes.push({ ...root, volid, size, used: size });
    drives[key] = `${volid},${options}`;
  }
  for (const [index, { key, disk, options, storage: id = storage.id }] of (spec.moreDisks ?? []).entries()) {
    const place = storages.find((each) => each.id === id);
    if (!place) throw new Error(`no storage ${id} for guest ${spec.vmid}`);
    const volume = diskVolume({ ...spec, disk }, kind, place, index + (spec.drives?.includes('efi') ? 2 : 1));
    volumes.push(volume);
    drives[key] = [volume.volid, options, `size=${disk}G`].filter(Boolean).join(',');
  }
  const running = spec.running ?? true;
  return {
    vmid: spec.vmid,
    kind,
    node: spec.node,
    config: { ...guestConfig(spec, kind, root, clock), ...drives, ...spec.config },
    pending: spec.pending && { ...spec.pending },
    lock: spec.lock,
    running,
    pid: running ? 2000 + spec.vmid : undefined,
    startedAt: running ? clock.now() - toMs((1 + (spec.vmid % 40)) * HOUR) : undefined,
    ...(spec.shutDownDaysAgo && { shutDownAt: nowInSeconds(clock) - spec.shutDownDaysAgo * DAY }),
    snapshots: [],
    template: spec.template ?? false,
    startFails: spec.startFails ? START_ERRORS[kind] : undefined,
  };
}

function diskVolume(
  spec: GuestSpec,
  kind: SimulatedGuest['kind'],
  storage: SimulatedStorage,
  number: number,
): SimulatedVolume {
  const size = spec.disk ?? 8;
  const zfs = storage.type === 'zfspool';
  const isSubvolume = kind === 'lxc' && zfs;
  const name = `${isSubvolume ? 'subvol' : 'vm'}-${spec.vmid}-disk-${number}`;
  const isFile = ['dir', 'nfs', 'btrfs'].includes(storage.type);
  const format = spec.format ?? 'raw';
  const ending = isFile || format === 'qcow2' ? `.${format}` : '';
  const volid = `${storage.id}:${isFile ? `${spec.vmid}/` : ''}${name}${ending}`;
  return {
    volid,
    storage: storage.id,
    node: storage.shared ? undefined : spec.node,
    vmid: spec.vmid,
    content: kind === 'lxc' ? 'rootdir' : 'images',
    format: isSubvolume ? 'subvol' : format,
    size: size * GIB,
    used: Math.min(size, 2) * GIB,
    ctime: 1_795_000_000,
  };
}

function guestConfig(
  spec: GuestSpec,
  kind: SimulatedGuest['kind'],
  root: SimulatedVolume,
  clock: SimulatorClock,
): SimulatedGuest['config'] {
  const disk = `${root.volid},size=${root.size / GIB}G`;
  const mac = randomMacAddress();
  const common: SimulatedGuest['config'] = {};
  if (spec.tags !== undefined) common.tags = spec.tags;
  if (spec.protection) common.protection = 1;
  if (spec.onboot) common.onboot = 1;
  if (kind === 'lxc')
    return {
      arch: 'amd64',
      ...common,
      hostname: spec.name,
      memory: 1024,
      swap: 256,
      ostype: 'debian',
      unprivileged: 1,
      rootfs: disk,
      net0: storedNetworkLine(`name=eth0,bridge=vmbr0,ip=10.1.0.${spec.vmid}/24,gw=10.1.0.254`, mac),
    };
  return {
    boot: 'order=scsi0;net0',
    ...common,
    name: spec.name,
    memory: '4096',
    net0: `virtio=${mac},bridge=vmbr0`,
    scsi0: disk,
    meta: `creation-qemu=10.0.2,ctime=${nowInSeconds(clock)}`,
    smbios1: `uuid=${randomUUID()}`,
    vmgenid: randomUUID(),
  };
}

function defaultPath({ id, type }: StorageSpec): string | undefined {
  if (!['dir', 'nfs', 'btrfs'].includes(type)) return undefined;
  return `/mnt/pve/${id}`;
}
