import type { ArchiveGap } from '../../../src/core/backups/archive-source.ts';
import type { ArchivedGuest, BackupStorage, ServerPruneJob } from '../../../src/core/backups/backups.ts';
import type {
  Backup,
  BackupJob,
  CtTemplate,
  GuestDetail,
  HaManager,
  HaPlacement,
  HaService,
  HaSetup,
  Membership,
  NetworkCard,
  Node,
  OfferedTemplate,
  ReplicationJob,
  ReplicationState,
  RunningBackup,
  Snapshot,
  Storage,
  VisibleCluster,
  Volume,
} from '../../../src/core/cluster/cluster.ts';
import type { GuestSetting, StoredVolume } from '../../../src/core/cluster/guest-settings.ts';
import type { GuestSetup, TagRules } from '../../../src/core/cluster/guests.ts';
import type { LoadSample } from '../../../src/core/cluster/load-history.ts';
import type { StorageServer } from '../../../src/core/cluster/storage-servers.ts';
import type { ProxmoxTask } from '../../../src/core/cluster/tasks.ts';
import { fail } from '../../../src/core/failure.ts';
import { parseGuestSetup } from '../../../src/core/pve/guest-config.ts';
import type { NextIdRule } from '../../../src/core/pve/next-id.ts';
import type { BackupRetention } from '../../../src/core/pve/retention.ts';
import { readStorageUse } from '../../../src/core/pve/volume-use.ts';
import type { CephSummary } from '../../../src/core/systems/ceph.ts';
import type { ZfsCopyReport } from '../../../src/core/systems/zfs-copies.ts';
import type { Twin } from '../../../src/core/twins/twin.ts';
import { copiedAt } from './replication-times.ts';

/** A guest of the fake world; everything a detail adds has a default. */
export interface FakeGuest extends Partial<GuestDetail> {
  readonly vmid: number;
  readonly name: string;
  readonly node: string;
}

/** A cluster as plain data, changed freely by tests before they ask. */
export interface FakeWorld {
  /** The storage configuration has these beside `backups`. */
  moreBackupStorages?: BackupStorage[];
  name: string;
  version: { major: number; minor: number; text: string };
  nodes: Node[];
  membership?: Partial<Membership>;
  guests: FakeGuest[];
  /** By node. */
  storages: Record<string, Storage[]>;
  /** By the id of the storage. */
  diskServers?: Record<string, string>;
  /** The storages that a guest or a node serves, as the running bot remembers them. */
  storageServers?: StorageServer[];
  /** Only a storage that is asked itself shows that it is not active any more. */
  haveStoragesJustFailed?: boolean;
  templates: Record<string, CtTemplate[]>;
  isoImages?: string[];
  /** If there are any, the history of another guest cannot be read. */
  histories?: Record<number, LoadSample[] | undefined>;
  /** Templates that any node could download. */
  offered?: OfferedTemplate[];
  bridges: Record<string, string[]>;
  /** By node: the addresses of its interfaces. */
  addresses?: Record<string, string[]>;
  jobs: ReplicationJob[];
  states: ReplicationState[];
  replicationLogs?: Record<string, string[]>;
  services: HaService[];
  /** Where HA may run its guests; those that are not here may run anywhere. */
  homes?: HaPlacement[];
  /** Rules or groups; else those of {@link homes}. */
  setup?: HaSetup;
  /** HA itself; else it is well. */
  manager?: HaManager;
  /** By `ct:103`: the node whose maintenance made HA move it. */
  takenFrom?: Record<string, string>;
  ceph?: CephSummary;
  nextIdRule?: NextIdRule;
  /** By node, the ids of the storages. */
  failedThinPools?: Record<string, string[]>;
  tagRules?: Partial<TagRules>;
  pools?: string[];
  /** Models of processors, by node. */
  processors?: Record<string, string>;
  /** `node`: on a storage of that node alone. */
  backups: (Omit<Backup, 'protected'> & Partial<Backup> & { readonly node?: string })[];
  backupJobs: BackupJob[];
  /** By node. */
  runningBackups: Record<string, RunningBackup[]>;
  /** By vmid, in epoch seconds. */
  madeAt?: Record<number, number>;
  /** With it, the storage `backups` is on a Backup Server. */
  serverPruneJobs?: readonly ServerPruneJob[] | 'unread';
  /** Those clusters share the storage `backups`. */
  vmidsOfOtherClusters?: readonly number[];
  /** Every guest has these copies in other clusters. */
  twins?: Twin[];
  /** The ZFS copies of the guests of another cluster, `prod`. */
  foreignCopies?: ZfsCopyReport;
  backupLimit?: number;
  /** By node: the `exclude-path` of its vzdump.conf. */
  excludedPaths?: Record<string, readonly string[]>;
  /** Of the storages; undefined: all are kept. */
  backupRule?: BackupRetention;
  /** Files of backups on PBS: by volid, then by path. */
  /** `size`: other than that of its text; null for a further name of a file, which is listed without one. */
  /** Of backups that are of another container than their number says now. */
  backupOwners: Record<string, { name?: string; mac?: string }>;
  /** What a backup holds, where it is other than its guest now. */
  archived?: Record<string, Partial<Omit<ArchivedGuest, 'setup'>> & { readonly setup?: Partial<GuestSetup> }>;
  backupFiles: Record<string, Record<string, { type?: string; text?: string; mtime?: number; size?: number | null }>>;
  /** Proxmox breaks off while it packs a folder, and nobody is told. */
  archiveGap?: ArchiveGap;
  /** What the archive of its folder says about any file in a backup. */
  fileOwner?: { uid: number; gid: number; mode: number };
  /** By vmid, oldest first. */
  snapshots: Record<number, Snapshot[]>;
  /** By vmid: settings beside those that its details tell, and those that wait for its next start. */
  settings?: Record<number, Record<string, GuestSetting>>;
  /** By node and storage, `ovh1/local-zfs`; else the disks and backups that are known otherwise. */
  contents?: Record<string, StoredVolume[]>;
  /** By vmid: disks that only a snapshot still has. */
  snapshotVolumes?: Record<number, Volume[]>;
  /** By vmid: how the settings in its snapshots differ from those of now. */
  snapshotSetups?: Record<number, Partial<GuestDetail>>;
  /** Disks by the number in their name that no configuration names. */
  strays?: Record<number, string[]>;
  /** By node: guests that run there although their configuration is elsewhere. */
  copies?: Record<string, readonly number[]>;
  /** Nodes that still answer by themselves, though the others miss them. */
  answering?: readonly string[];
  /** By vmid: the nodes that have its disks; else its own and those of its replicas. */
  disksOn?: Record<number, readonly string[]>;
  /** No node lists these volumes, although a config names them. */
  lostDisks?: readonly string[];
  /** Guests of which a disk cannot be snapshotted. */
  unable: number[];
  permissions: Record<string, string[]>;
  /** Milliseconds that the nodes' clocks are ahead; undefined: nobody may look. */
  ahead?: number;
  /** What every node has done lately. */
  tasks?: ProxmoxTask[];
  /** The nodes have forgotten the tasks before this time. */
  tasksKeptSince?: number;
  /** Methods that throw, with the reason. */
  broken: Partial<Record<keyof VisibleCluster, string>>;
  /** Names of the methods that were called. */
  asked: string[];
}

export const GIB = 1024 ** 3;
/** What the calls of most plans need. */
export const ROUTINE_RIGHTS = [
  ...['CPU', 'Disk', 'Memory', 'Network', 'Options'].map((part) => `VM.Config.${part}`),
  ...['VM.Allocate', 'VM.Migrate', 'VM.PowerMgmt', 'VM.Snapshot', 'Datastore.AllocateSpace', 'Sys.PowerMgmt'],
];

/** 2026-11-15 14:02:11 in Paris. */
export const NOW = Date.UTC(2026, 10, 15, 13, 2, 11);

export const zfs = (free: number): Storage => ({
  id: 'local-zfs',
  type: 'zfspool',
  content: ['images', 'rootdir'],
  shared: false,
  active: true,
  free,
  total: 900 * GIB,
});
const local: Storage = {
  id: 'local',
  type: 'dir',
  content: ['vztmpl', 'iso', 'backup'],
  shared: false,
  active: true,
  free: 40 * GIB,
  total: 90 * GIB,
};
const backups: Storage = {
  id: 'backups',
  type: 'nfs',
  content: ['backup'],
  shared: true,
  active: true,
  free: 5000 * GIB,
  total: 8000 * GIB,
};
const template = (name: string): CtTemplate => ({ volid: `local:vztmpl/${name}.tar.zst`, name, storage: 'local' });
const node = (name: string, memoryUsed: number): Node => ({
  name,
  online: true,
  cpu: 0.12,
  cores: 16,
  memoryUsed: memoryUsed * GIB,
  memoryTotal: 64 * GIB,
  uptime: 864_000,
});

/** Four nodes on two sites, three containers, one VM, one replication job. */
export function fourNodes(): FakeWorld {
  const names = ['ovh1', 'ovh2', 'ovh3', 'ovh4'];
  const each = <T>(value: () => T) => Object.fromEntries(names.map((name) => [name, value()]));
  return {
    name: 'off',
    version: { major: 9, minor: 2, text: '9.2.11' },
    nodes: names.map((name, index) => node(name, 20 + index * 5)),
    guests: [
      {
        vmid: 103,
        name: 'robotoff',
        node: 'ovh1',
        status: 'running',
        uptime: 7200,
        mac: 'BC:24:11:00:01:03',
        networks: [card('10.1.0.103/24')],
        memoryUsed: GIB,
        memoryTotal: 4 * GIB,
      },
      {
        vmid: 110,
        name: 'metabase',
        node: 'ovh1',
        status: 'stopped',
        mac: 'BC:24:11:00:01:10',
        networks: [card('10.1.0.110/24')],
      },
      {
        vmid: 117,
        name: 'wiki',
        node: 'ovh2',
        status: 'running',
        tags: ['prod'],
        mac: 'BC:24:11:00:01:17',
        networks: [card('10.1.0.117/24')],
      },
      { vmid: 200, name: 'win', node: 'ovh3', type: 'qemu', status: 'running', networks: [], mac: 'BC:24:11:00:02:00' },
    ],
    storages: each(() => [zfs(412 * GIB), { ...local }, { ...backups }]),
    templates: each(() => [
      template('debian-13-standard_13.1-2_amd64'),
      template('debian-13-standard_13.1-1_amd64'),
      template('debian-12-standard_12.7-1_amd64'),
    ]),
    bridges: each(() => ['vmbr0']),
    jobs: [job('103-0', 'ovh1', 'ovh3')],
    states: [
      {
        id: '103-0',
        guest: 103,
        source: 'ovh1',
        target: 'ovh3',
        ...copiedAt(NOW / 1000 - 180),
        lastTry: NOW / 1000 - 180,
        nextSync: NOW / 1000 + 120,
        failCount: 0,
        duration: 4.2,
        running: false,
      },
    ],
    services: [],
    backups: [
      {
        vmid: 110,
        volid: 'backups:backup/vzdump-lxc-110.tar.zst',
        storage: 'backups',
        at: NOW / 1000 - 36_000,
        size: 2 * GIB,
      },
    ],
    backupJobs: [backupJob('nightly', [103, 117])],
    runningBackups: {},
    backupOwners: {},
    backupFiles: {},
    snapshots: {
      103: [
        snapshot('autodaily261114020001', 36),
        snapshot('before-upgrade', 5, { description: 'v2\nbascule:r-0', parent: 'autodaily261114020001' }),
      ],
      200: [snapshot('golden', 240)],
    },
    unable: [],
    permissions: {
      '/': [
        'Sys.Audit',
        'VM.Audit',
        'VM.Backup',
        'Datastore.Allocate',
        'VM.Replicate',
        'VM.Snapshot.Rollback',
        ...ROUTINE_RIGHTS,
      ],
    },
    broken: {},
    asked: [],
  };
}

export const anywhere = (sid: string): HaPlacement => ({
  sid,
  nodes: [],
  strict: false,
  failback: true,
  together: [],
  apart: [],
});

export function backupJob(id: string, vmids: readonly number[], more: Partial<BackupJob> = {}): BackupJob {
  return { id, enabled: true, schedule: '02:30', storage: 'backups', all: false, vmids, exclude: [], ...more };
}

/** A good backup of that guest on the storage `backups`, so many hours old. */
export function backup(vmid: number, hours: number, more: Partial<Backup> = {}): Backup {
  const at = NOW / 1000 - hours * 3600;
  const volid = `backups:backup/vzdump-lxc-${vmid}-${at}.tar.zst`;
  return { vmid, volid, storage: 'backups', at, size: 2 * GIB, protected: false, ...more };
}

/** The same under the name that vzdump gives it: only those are pruned. */
export function prunable(
  vmid: number,
  hours: number,
  type: 'lxc' | 'qemu' = 'lxc',
  more: Partial<Backup> = {},
): Backup {
  const [day, time] = new Date(NOW - hours * 3_600_000).toISOString().slice(0, 19).replaceAll(/[-:]/g, '_').split('T');
  const storage = more.storage ?? 'backups';
  return backup(vmid, hours, { volid: `${storage}:backup/vzdump-${type}-${vmid}-${day}-${time}.tar.zst`, ...more });
}

export function snapshot(name: string, hours: number, more: Partial<Snapshot> = {}): Snapshot {
  return { name, at: NOW / 1000 - hours * 3600, description: '', usable: true, memory: false, ...more };
}

export function card(ip: string): NetworkCard {
  return { name: 'eth0', bridge: 'vmbr0', ip, gateway: '10.1.0.1' };
}

export function job(id: string, source: string, target: string, more: Partial<ReplicationJob> = {}): ReplicationJob {
  return {
    id,
    guest: Number(id.split('-')[0]),
    source,
    target,
    schedule: '*/5',
    disabled: false,
    comment: '',
    removing: false,
    ...more,
  };
}

const rootfs = (vmid: number): Volume => ({
  key: 'rootfs',
  storage: 'local-zfs',
  volid: `local-zfs:subvol-${vmid}-disk-0`,
  size: '8G',
  replicate: true,
  mountpoint: '/',
});

/** With what the reader derives from the name and the size of a volume. */
function derived(volume: Volume): Volume {
  const { bytes, unlimited, owner, base } = parseGuestSetup({ mp0: `${volume.volid},size=${volume.size}` }).volumes[0]!;
  return { bytes, unlimited, owner, base, ...volume };
}

function detailed(guest: FakeGuest): GuestDetail {
  return {
    type: 'lxc',
    status: 'stopped',
    tags: [],
    template: false,
    cores: 2,
    protection: false,
    onboot: true,
    unprivileged: true,
    description: '',
    networks: [card(`10.1.0.${guest.vmid}/24`)],
    swap: 256,
    digest: 'd1',
    ...guest,
    volumes: (guest.volumes ?? [rootfs(guest.vmid)]).map(derived),
  };
}

/** Looks at a {@link FakeWorld}. `sees` filters guests, as for an asker who may not see all. */
export function fakeView(world: FakeWorld, sees: (vmid: number) => boolean = () => true): VisibleCluster {
  const guestTemplates = () => world.guests.filter(({ template, vmid }) => template && sees(vmid)).map(detailed);
  const guests = () =>
    world.guests
      .filter((guest) => sees(guest.vmid) && !guest.template)
      .map(detailed)
      .sort((a, b) => a.vmid - b.vmid);
  const known = (vmid: number) => {
    const found = world.guests.find((guest) => guest.vmid === vmid && sees(vmid) && !guest.template);
    return found && detailed(found);
  };
  const knownTemplate = (vmid: number) => guestTemplates().find((guest) => guest.vmid === vmid);
  const nodeUp = (name: string) => {
    if (world.nodes.find((candidate) => candidate.name === name)?.online) return;
    fail('unavailable', {
      what: `${name} did not answer`,
      why: 'No route to host',
      next: 'wait',
      sent: 'no',
      status: 595,
    });
  };
  const reader: VisibleCluster = {
    name: world.name,
    version: async () => world.version,
    membership: async () => membershipOf(world),
    nodes: async () => world.nodes,
    stillAnswers: async (node) => world.answering?.includes(node) ?? false,
    async node(name) {
      const found = world.nodes.find((candidate) => candidate.name.toLowerCase() === name.toLowerCase());
      if (!found) return fail('not-found', { what: `${name} was not found`, why: 'no such node', next: 'node list' });
      nodeUp(found.name);
      return {
        ...found,
        pveVersion: '9.2.11',
        kernel: '6.17.2-1-pve',
        load: [0.5, 0.4, 0.3],
        rootUsed: 9 * GIB,
        rootTotal: 90 * GIB,
        ...(world.processors?.[found.name] ? { cpuModel: world.processors[found.name]! } : {}),
      };
    },
    packageVersion: async () => undefined,
    isFirewallOn: async () => false,
    maxWorkers: async () => 4,
    nextIdRule: async () => world.nextIdRule,
    failedThinPools: async (node) => world.failedThinPools?.[node] ?? [],
    tagRules: async () => ({ isCaseSensitive: false, registered: [], ...world.tagRules }),
    pools: async () => world.pools ?? ['data', 'web'],
    canMigrateConntrack: async () => world.version.major >= 9,
    guests: async () => guests(),
    guestsOf: async (name) => guests().filter((guest) => guest.node === name),
    guestTemplates: async () => guestTemplates(),
    async findGuest(wanted, type, takes) {
      const found = [...guests(), ...(takes?.orTemplate ? guestTemplates() : [])].filter(
        (guest) => (String(guest.vmid) === wanted || guest.name === wanted) && (!type || guest.type === type),
      );
      return found[0] ?? fail('not-found', { what: `${wanted} was not found`, why: 'no such guest', next: 'ct list' });
    },
    guestsLeftInBackups: async () => ({ guests: [], storagesWithoutKey: [] }),
    findDestroyedGuest: async () => undefined,
    storageUse: (name, storage) => readStorageUse(name, storage, fakeView(world), ({ vmid }) => sees(vmid)),
    async guestDetail({ vmid, node }) {
      nodeUp(node);
      const template = knownTemplate(vmid);
      if (template) return template;
      return known(vmid) ?? fail('not-found', { what: `${vmid} was not found`, why: 'no such guest', next: 'ct list' });
    },
    imageDiskBytes: async () => undefined,
    vnetZones: async () => new Map(),
    migrationObstacles: async () => ({ notAlive: [], alive: [], nodes: new Map() }),
    guestDetailFromConfig(guest) {
      return this.guestDetail(guest);
    },
    async settings({ vmid }) {
      const { cores, memoryTotal, onboot, swap, type } = known(vmid) ?? knownTemplate(vmid)!;
      const now = {
        cores,
        ...(onboot && { onboot: 1 }),
        memory: (memoryTotal ?? 2 * GIB) / 1024 ** 2,
        ...(type === 'lxc' ? { swap } : {}),
      };
      const told = Object.entries(now).map(([key, value]) => [key, { now: String(value) }] as const);
      return new Map<string, GuestSetting>([...told, ...Object.entries(world.settings?.[vmid] ?? {})]);
    },
    pendingSettings: async ({ vmid }) =>
      new Map(Object.entries(world.settings?.[vmid] ?? {}).filter(([, { next }]) => next !== undefined)),
    async contents(node, storage) {
      nodeUp(node);
      return (
        world.contents?.[`${node}/${storage}`] ??
        guests().flatMap(({ vmid, volumes, type }) =>
          volumes
            .filter((volume) => volume.storage === storage && known(vmid)?.node === node)
            .map(({ volid, size = '0G' }) => ({
              ...{ volid, vmid, content: type === 'lxc' ? 'rootdir' : 'images', at: 0, protected: false },
              size: Number.parseInt(size, 10) * GIB,
            })),
        )
      );
    },
    async storages(name, needed = []) {
      nodeUp(name);
      const hasFailed = ({ id }: Storage) => world.haveStoragesJustFailed && needed.includes(id);
      return (world.storages[name] ?? []).map((storage) =>
        hasFailed(storage) ? { ...storage, active: false } : storage,
      );
    },
    async offeredTemplates() {
      return world.offered ?? [];
    },
    async templates(name) {
      nodeUp(name);
      return { found: world.templates[name] ?? [], unread: inactiveStorages(world, name, 'vztmpl') };
    },
    async isoImages(name) {
      nodeUp(name);
      return { found: world.isoImages ?? [], unread: inactiveStorages(world, name, 'iso') };
    },
    nodeHistory: async () => [],
    async guestHistory({ vmid }) {
      if (!world.histories) return [];
      return world.histories[vmid] ?? fail('unavailable', { what: 'no history', why: 'no answer', next: 'try again' });
    },
    async nodeAddresses(name) {
      nodeUp(name);
      return world.addresses?.[name] ?? [];
    },
    async nodeInterfaces(name) {
      nodeUp(name);
      return (world.bridges[name] ?? []).map((bridge) => ({ name: bridge, subnets: [{ cidr: '10.1.0.2/24' }] }));
    },
    vnetSubnets: async () => [],
    containerInterfaces: async () => [],
    vmInterfaces: async () => fail('no-privilege', { what: 'Not read', why: 'The token may not ask', next: '' }),
    async bridges(name) {
      nodeUp(name);
      return world.bridges[name] ?? [];
    },
    async nextVmid(skip, range = [100, 999_999_999]) {
      for (let vmid = range[0]; vmid <= range[1]; vmid += 1) {
        if (!skip.has(vmid) && !world.guests.some((guest) => guest.vmid === vmid)) return vmid;
      }
      return fail('conflict', { what: 'no number was found', why: 'the range is full', next: 'widen it' });
    },
    sharedVmids: async () => ({
      storageByVmid: new Map(world.vmidsOfOtherClusters?.map((vmid) => [vmid, 'backups'])),
      hasGap: false,
    }),
    twinsOf: async () => world.twins ?? [],
    foreignCopies: async () => (world.foreignCopies ? [{ cluster: 'prod', report: world.foreignCopies }] : []),
    vmidFree: async (vmid) => !world.guests.some((guest) => guest.vmid === vmid),
    vmidRefusal: async (vmid) =>
      world.guests.some((guest) => guest.vmid === vmid) ? `The number ${vmid} is taken` : undefined,
    replicationJobs: async () => world.jobs.filter((each) => sees(each.guest)),
    nodeLog: async (_, { since = 0, until = 0 }) => ({ lines: [], total: 0, zone: 'UTC', since, until }),
    async replicationLog(name, id) {
      nodeUp(name);
      return world.replicationLogs?.[id] ?? [];
    },
    async replicationState(name) {
      nodeUp(name);
      return world.states.filter((state) => state.source === name && sees(state.guest));
    },
    haServices: async () => world.services,
    haPlacements: async () =>
      world.services.map(({ sid }) => world.homes?.find((home) => home.sid === sid) ?? anywhere(sid)),
    haSetup: async () => world.setup ?? setupOf(world),
    haManager: async () => world.manager ?? managerOf(world),
    haMaintenanceOrigins: async () => new Map(Object.entries(world.takenFrom ?? {})),
    ceph: async () => world.ceph,
    backups: async ({ vmid, node }) => ({
      unread: inactiveStorages(world, node, 'backup'),
      found: world.backups
        .filter((backup) => backup.vmid === vmid && (backup.node ?? node) === node)
        .map((backup) => ({ protected: false, ...backup })),
    }),
    async storedBackups(name, storage) {
      nodeUp(name);
      return world.backups
        .filter((backup) => backup.storage === storage && sees(backup.vmid) && (backup.node ?? name) === name)
        .map((backup) => ({ protected: false, ...backup }));
    },
    poolFill: async () => new Map(),
    storageServers: async () => world.storageServers ?? [],
    diskServers: async () => new Map(Object.entries(world.diskServers ?? {})),
    zfsPools: async () =>
      new Map([
        ['local-zfs', 'rpool/data'],
        ['tank', 'tank'],
      ]),
    backupStorages: async () => [
      {
        id: 'backups',
        type: world.serverPruneJobs ? 'pbs' : 'nfs',
        settings: { server: '10.0.0.9', export: '/export/backups' },
        shared: true,
        encrypted: false,
      },
      ...(world.moreBackupStorages ?? []),
    ],
    backupJobs: async () => world.backupJobs,
    storageRetention: async () => world.backupRule ?? 'all',
    excludedPaths: async (node) => world.excludedPaths?.[node] ?? [],
    backupLimit: async () => world.backupLimit,
    guestCreatedAt: async ({ vmid }) => world.madeAt?.[vmid],
    serverPruneJobs: Array.isArray(world.serverPruneJobs)
      ? async () => world.serverPruneJobs as ServerPruneJob[]
      : undefined,
    tasks: async () => ({ tasks: world.tasks ?? [], keptSince: world.tasksKeptSince }),
    async taskWithLog(upid) {
      const task = world.tasks?.find((one) => one.upid === upid);
      if (!task) throw new Error(`this view has no task ${upid}`);
      return { ...task, lines: [] };
    },
    async runningBackups(name) {
      nodeUp(name);
      return world.runningBackups[name] ?? [];
    },
    snapshots: async ({ vmid }) => {
      const all = world.snapshots[vmid] ?? [];
      const base = all.at(-1)?.name;
      return { all, ...(base ? { base } : {}) };
    },
    async backupFiles(name, _storage, volid, path) {
      nodeUp(name);
      const folder = path === '/' ? '/' : `${path}/`;
      const below = Object.entries(world.backupFiles[volid] ?? {}).filter(([file]) => file.startsWith(folder));
      if (below.length === 0)
        fail('not-found', { what: `${path} was not listed`, why: 'not found in catalog', next: 'look elsewhere' });
      return below
        .filter(([file]) => !file.slice(folder.length).includes('/'))
        .map(([file, { type = 'file', text = '', mtime = 0, size = Buffer.byteLength(text) }]) => ({
          name: file.slice(folder.length),
          type,
          ...(type === 'file' ? { mtime, ...(size === null ? {} : { size }) } : {}),
        }));
    },
    async backupOwner(name, volid) {
      nodeUp(name);
      const vmid = Number(/\/ct\/(\d+)\//.exec(volid)?.[1]);
      return world.backupOwners[volid] ?? { name: world.guests.find((guest) => guest.vmid === vmid)?.name ?? '' };
    },
    async backupGuest(name, volid) {
      nodeUp(name);
      const { vmid } =
        world.backups.find((backup) => backup.volid === volid) ??
        fail('not-found', { what: volid, why: 'it is gone', next: 'n' });
      const owner = world.guests.find((guest) => guest.vmid === vmid) ?? { vmid, name: `gone-${vmid}`, node: name };
      const { next: _pending, ...now } = detailed(owner);
      const { setup, ...other } = world.archived?.[volid] ?? {};
      const ip = `10.1.0.${vmid}/24`;
      return {
        name: now.name,
        ...(now.mac ? { mac: now.mac } : {}),
        setup: { ...now, ...setup },
        cards: [{ key: 'net0', ip, gateway: '10.1.0.1', rest: 'name=eth0,bridge=vmbr0,type=veth' }],
        disks: [{ key: 'rootfs', storage: 'local-zfs', mountpoint: '/', size: 8 * GIB, held: true, rest: '' }],
        ...other,
      };
    },
    async backupFile(name, _storage, volid, path, limit) {
      nodeUp(name);
      const found = world.backupFiles[volid]?.[path];
      if (!found)
        return fail('not-found', { what: `${path} was not read`, why: 'no such file', next: 'look elsewhere' });
      return Buffer.from(found.text ?? '').subarray(0, limit);
    },
    openVmBackup: async () => fail('internal', { what: 'w', why: 'only the simulator has disks of VMs', next: 'n' }),
    backupFileOwner: async () => world.fileOwner,
    async *backupArchive() {
      yield await fail('internal', { what: 'w', why: 'no plan reads an archive itself', next: 'n' });
    },
    async summarizeBackupArchive({ node: name, volid, pathBase64 }) {
      nodeUp(name);
      const path = Buffer.from(pathBase64, 'base64').toString();
      const files = Object.entries(world.backupFiles[volid] ?? {}).filter(([file]) =>
        `${file}/`.startsWith(`${path}/`),
      );
      const text = files.map(([file, { text = '' }]) => `${file} ${text}`).join();
      return {
        bytes: 10_240,
        sha256: Buffer.from(text.padEnd(32, '.')).toString('hex').slice(0, 64),
        entries: files.length,
        below: files.map(([file]) => file.slice(path.length + 1)).filter(Boolean),
        owner: { uid: 0, gid: 33, mode: 0o750 },
        gap: world.archiveGap,
      };
    },
    async vmidsWithInterfacesOn(node) {
      nodeUp(node);
      const own = guests().filter((guest) => guest.node === node && guest.status === 'running');
      return [...own.map(({ vmid }) => vmid), ...(world.copies?.[node] ?? []).filter(sees)];
    },
    cpuTypes: async () => ['kvm64', 'host', 'x86-64-v2-AES', 'x86-64-v3'],
    nodeDns: async () => ({}),
    clockAheadMs: async () =>
      world.ahead ?? fail('no-privilege', { what: 'w', why: 'Sys.Audit is missing', next: 'n' }),
    canSnapshot: async ({ vmid }) => !world.unable.includes(vmid),
    snapshotSetup: async ({ vmid }) => ({ ...detailed(known(vmid)!), ...world.snapshotSetups?.[vmid] }),
    snapshotVolumes: async ({ vmid }) => world.snapshotVolumes?.[vmid] ?? [],
    async disksOf({ vmid, node }) {
      nodeUp(node);
      const nodes = world.disksOn?.[vmid] ?? [known(vmid)?.node, ...copiesOf(world, vmid)];
      if (!nodes.includes(node)) return [];
      return [
        ...(known(vmid)?.volumes ?? []).flatMap(({ owner, volid }) => (owner === vmid ? [volid] : [])),
        ...(world.strays?.[vmid] ?? []),
      ].filter((volid) => !world.lostDisks?.includes(volid));
    },
    permissions: async () =>
      new Map(Object.entries(world.permissions).map(([path, privileges]) => [path, new Set(privileges)])),
  };
  return watched(reader, world);
}

function setupOf({ homes = [], version }: FakeWorld): HaSetup {
  const named = Map.groupBy(
    homes.filter(({ rule }) => rule !== undefined),
    ({ rule = '' }) => rule,
  );
  const rules = [...named].map(([name, own]) => {
    const { nodes, strict, failback } = own[0]!;
    return { name, nodes, strict, failback, guests: own.map(({ sid }) => sid), disabled: false };
  });
  return { kind: version.major >= 9 ? 'rules' : 'groups', rules };
}

function managerOf({ nodes, services }: FakeWorld): HaManager {
  if (services.length === 0) return { nodes: [], arming: 'armed' };
  const state = (name: string) => (services.some(({ node }) => node === name) ? 'active' : 'idle');
  return {
    master: { node: nodes[0]!.name, state: 'active' },
    nodes: nodes.map(({ name, online }) => ({ node: name, state: online ? state(name) : 'old timestamp - dead?' })),
    arming: 'armed',
  };
}

const copiesOf = ({ jobs }: FakeWorld, vmid: number): readonly string[] =>
  jobs.filter(({ guest }) => guest === vmid).map(({ target }) => target);

/** Notes every call, and breaks those the world says are broken. */
function watched(reader: VisibleCluster, world: FakeWorld): VisibleCluster {
  return new Proxy(reader, {
    get(target, key: keyof VisibleCluster) {
      const member = target[key];
      if (typeof member !== 'function') return member;
      return (...given: never[]) => {
        world.asked.push(key);
        const why = world.broken[key];
        if (why) return Promise.reject(brokenBecause(key, why));
        return (member as (...given: never[]) => unknown).apply(target, given);
      };
    },
  });
}

function brokenBecause(key: string, why: string): unknown {
  try {
    return fail('unavailable', { what: `${key} was not answered`, why, next: 'try again' });
  } catch (error) {
    return error;
  }
}

function membershipOf(world: FakeWorld): Membership {
  const members = world.nodes.map(({ name, online }) => ({ name, online, votes: 1 }));
  const expected = members.length;
  const present = members.filter((member) => member.online).length;
  const needed = Math.floor(expected / 2) + 1;
  return {
    clusterName: 'off',
    asked: world.nodes.find((each) => each.online)?.name ?? 'nobody',
    at: NOW,
    quorate: present >= needed,
    members,
    expected,
    present,
    needed,
    votesKnown: true,
    cutOff: [],
    ...world.membership,
  };
}

const inactiveStorages = (world: FakeWorld, node: string, kind: string) =>
  (world.storages[node] ?? [])
    .filter(({ active, disabled, content }) => !active && !disabled && content.includes(kind))
    .map((storage) => ({ ...storage, why: `Storage ${storage.id} is not active on ${node}` }));

export const withNodesOff = (world: FakeWorld, ...names: string[]) => {
  world.nodes = world.nodes.map((node) => (names.includes(node.name) ? { ...node, online: false } : node));
  return world;
};
