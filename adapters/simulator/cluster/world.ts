import { createHash } from 'node:crypto';
import type { QdeviceConnection } from '../../../src/core/cluster/qdevice.ts';
import type { PveNotification } from '../notifications/index.ts';
import { GuestData } from './guest-data.ts';
import { GuestReports } from './guest-reports.ts';
import { Harms } from './harms.ts';
import { countQuorumVotes, nodesVisibleFrom, type SimulatedQdevice, type Votes } from './quorum.ts';
import { ReadOnlyDisks } from './read-only-disks.ts';
import { UnfinishedReceives } from './receives.ts';
import { originOfBackup } from './shared-backups.ts';
import type { ClusterState, NodeState, SimulatedGuest, SimulatedStorage, SimulatedVolume } from './state.ts';
import { reservedBytes } from './thick-lvm.ts';
import { ThinPools } from './thin-pools.ts';
import type { SimulatedApiVersion, SimulatorClock } from './types.ts';
import { DaemonWorkers } from './workers.ts';

export type NodePowerListener = (node: NodeState) => void;

/**
 * The state of one cluster and the questions everybody asks about it. Changes to /etc/pve go to `state`; a node
 * without quorum answers from its frozen copy.
 */
export class World {
  /** What all nodes have in common: 9.2 also for 9.3. Each node has its own release. */
  readonly pve: SimulatedApiVersion;
  /** Nodes of 9.2 lack the updates since August 2026. Routes ask `hasNewestRules`. */
  asRecorded = false;
  readonly clock: SimulatorClock;
  readonly cluster: string | undefined;
  readonly state: ClusterState;
  readonly nodes: Map<string, NodeState>;
  readonly volumes: SimulatedVolume[];
  /** For each storage that other clusters write to as well, this gives the volumes that they have put there. */
  readonly foreignVolumes = new Map<string, () => readonly SimulatedVolume[]>();
  /** For the same storages, this gives the owner of a group such as `ct/101`, if that is not the storage's user. */
  readonly otherGroupOwners = new Map<string, (group: string) => string | undefined>();
  readonly reports: GuestReports;
  readonly data: GuestData;
  readonly harms = new Harms();
  readonly workers: DaemonWorkers = new DaemonWorkers(this);
  readonly receives: UnfinishedReceives = new UnfinishedReceives(this);
  readonly readOnlyDisks: ReadOnlyDisks = new ReadOnlyDisks(this);
  readonly thinPools: ThinPools = new ThinPools(this);
  readonly nextIdFrom: number;
  /** The time zone of every node. */
  readonly zone: string;
  qdevice: SimulatedQdevice | undefined;
  hasTwoNodeRule = false;
  /** Called when a node loses its power, when it comes back, and when the reachability of any node changes. */
  readonly onPowerLoss: NodePowerListener[] = [];
  readonly onPowerUp: NodePowerListener[] = [];
  readonly onReachability: (() => void)[] = [];
  /** Called when a node is asked to shut down or reboot cleanly. */
  readonly onPowerCommand: ((node: NodeState, command: 'reboot' | 'shutdown') => void)[] = [];
  /** These get what a node would send to its notification targets. */
  readonly onNotice: ((notice: PveNotification) => void)[] = [];
  /** Ceph's own answers, if the cluster has Ceph. */
  ceph?: object;
  cephPools?: readonly object[];
  cephMap?: string;
  /** Called when a guest was rolled back to a snapshot. */
  readonly onRollback: ((guest: SimulatedGuest, snapshot: string) => void)[] = [];
  /** Called before a guest's configuration moves to a node without its disks being sent there. */
  readonly onReassign: ((guest: SimulatedGuest, to: string) => void)[] = [];
  #expectedVotes: number | undefined;
  /** These nodes got their quorum from `pvecm expected`, and no node has come or gone since. */
  #withStaleQuorum: string[] = [];
  /** The unplugged corosync links, such as `ovh2/1`. */
  readonly cutLinks = new Set<string>();
  /** Called when a volume was sent to another node; `at` is in epoch seconds. */ readonly onReplicated: ((
    job: string,
    volid: string,
    source: string,
    target: string,
    at: number,
  ) => void)[] = [];

  constructor(
    parts: Pick<World, 'pve' | 'clock' | 'cluster' | 'state' | 'nodes' | 'volumes' | 'nextIdFrom' | 'zone' | 'qdevice'>,
  ) {
    this.pve = parts.pve;
    this.clock = parts.clock;
    this.reports = new GuestReports(parts.clock);
    this.cluster = parts.cluster;
    this.state = parts.state;
    this.nodes = parts.nodes;
    this.volumes = parts.volumes;
    this.nextIdFrom = parts.nextIdFrom;
    this.zone = parts.zone;
    this.qdevice = parts.qdevice;
    this.data = new GuestData(this);
  }

  guest(vmid: number): SimulatedGuest | undefined {
    return this.state.guests.get(vmid);
  }

  node(name: string): NodeState {
    const node = this.nodes.get(name);
    if (!node) throw new Error(`this world has no node ${name}`);
    return node;
  }

  votes(name: string): Votes {
    const isConnected = (node: string) => this.qdeviceConnection(node) === 'connected';
    const votes = countQuorumVotes(this.nodes.values(), name, this.qdevice, isConnected, this.#expectedVotes);
    return this.hasTwoNodeRule ? { ...votes, needed: 1, quorate: votes.present >= 1 } : votes;
  }

  qdeviceConnection(node: string): QdeviceConnection {
    const { clients, connected, vmid } = this.qdevice ?? {};
    if (!this.qdevice || clients?.[node] === 'stopped') return 'stopped';
    const guest = this.guest(vmid ?? 0);
    const isReached = vmid === undefined || (guest?.running && this.reaches(node, guest.node));
    return connected && isReached ? (clients?.[node] ?? 'connected') : 'disconnected';
  }

  /** Acts like `pvecm expected`, which holds until more votes than that are present again. */
  expect(votes: number): void {
    const hadNone = [...this.nodes.keys()].filter((name) => !this.listsQuorum(name));
    this.#expectedVotes = votes;
    this.recount();
    this.#withStaleQuorum = hadNone;
  }

  /** What `/cluster/status` says, which is cached until the membership changes (recorded on 9.2). */
  listsQuorum(name: string): boolean {
    return this.quorate(name) && !this.#withStaleQuorum.includes(name);
  }

  /** A stand-alone host is always quorate. */
  quorate(name: string): boolean {
    if (this.cluster === undefined) return this.node(name).powered;
    return this.votes(name).quorate;
  }

  /** Does `from` see `to`? */
  reaches(from: string, to: string): boolean {
    return nodesVisibleFrom(this.nodes.values(), from).some((node) => node.name === to);
  }

  /** /etc/pve as that node has it. */
  viewFrom(name: string): ClusterState {
    return this.node(name).frozen ?? this.state;
  }

  /** Cuts the power: its tasks die, its guests stop, its listener goes dark. */
  unplug(name: string): void {
    const node = this.node(name);
    if (!node.powered) return;
    this.#recordLastSeen(node);
    node.powered = false;
    for (const guest of this.state.guests.values()) if (guest.node === name) this.halt(guest);
    node.strays.clear();
    for (const lost of this.onPowerLoss) lost(node);
    this.recount();
  }

  /** Power comes back; guests with `onboot` and no HA start again. */
  plug(name: string): void {
    const node = this.node(name);
    if (node.powered) return;
    node.powered = true;
    node.lrmMode = undefined;
    node.isGoingDown = false;
    // The others learn nothing of a boot while the network is split.
    if ([...this.nodes.values()].every(({ side }) => side === node.side)) node.lost = undefined;
    node.bootedAt = this.clock.now();
    node.hasNoReports = false;
    this.recount();
    for (const listener of this.onPowerUp) listener(node);
  }

  /** Splits the network: nodes of different groups do not see each other. Nodes not named form one more group. */
  partition(groups: string[][]): void {
    for (const node of this.nodes.values()) {
      node.side = groups.findIndex((group) => group.includes(node.name));
      this.#recordLastSeen(node);
    }
    this.recount();
  }

  heal(): void {
    for (const node of this.nodes.values()) {
      node.side = 0;
      if (node.powered) node.lost = undefined;
    }
    this.recount();
  }

  /** Whether requests for this guest go through HA. */
  isHaManaged(guest: SimulatedGuest, { ha }: ClusterState = this.state): boolean {
    const resource = ha.resources.get(haSidOf(guest));
    return resource !== undefined && resource.state !== 'ignored' && ha.manager.disarm?.mode !== 'ignore';
  }

  /** The guest stops, and its disks keep what it has written. */
  halt(guest: SimulatedGuest): void {
    this.data.flush(guest);
    haltGuest(guest);
  }

  /** Moves only the guest's configuration. If it runs on the old node, it keeps running there unseen. */
  reassign(guest: SimulatedGuest, to: string): void {
    const from = this.node(guest.node);
    if (guest.running && from.powered) from.strays.add(guest.vmid);
    this.halt(guest);
    for (const listener of this.onReassign) listener(guest, to);
    guest.node = to;
  }

  /** Storages that exist on a node, in configuration order. */
  storagesOf(name: string, state: ClusterState = this.state): SimulatedStorage[] {
    return [...state.storages.values()].filter((storage) => !storage.nodes || storage.nodes.includes(name));
  }

  /** Proxmox fails with this at every use of a storage whose pool is suspended or cannot be imported. */
  poolError(node: string, id: string): string | undefined {
    const { pools, exported } = this.node(node);
    if (pools?.get(id) === 'SUSPENDED') return `zfs error: cannot open '${id}': pool I/O is currently suspended`;
    if (!exported?.has(id)) return this.thinPools.activationError(node, id);
    return `could not activate storage '${id}', zfs error: cannot import '${id}': no such pool available`;
  }

  /** The same for a call outside a task, which a slow pool fails too. */
  listingError(node: string, id: string): string | undefined {
    if (!this.node(node).slowPools?.has(id)) return this.poolError(node, id);
    return "command 'zfs list -o name,volsize,origin,type,refquota -t volume,filesystem -d1 -Hp rpool/data' failed: got timeout";
  }

  /** `zpool export` of a healthy pool. Proxmox took 11 s to import it again (PVE 9.2). */
  exportPool(node: string, id: string): void {
    this.node(node).reimportAt = new Map(this.node(node).reimportAt).set(id, this.clock.now() + 11_000);
  }

  isPoolImported(node: string, id: string): boolean {
    const { exported, reimportAt } = this.node(node);
    return !exported?.has(id) && this.clock.now() >= (reimportAt?.get(id) ?? 0);
  }

  volumeOn(node: string, volid: string): SimulatedVolume | undefined {
    return this.volumes.find((volume) => volume.volid === volid && (volume.node ?? node) === node);
  }

  /** The backups on all storages, with those that other clusters have put there. */
  get backups(): SimulatedVolume[] {
    const foreign = [...this.foreignVolumes.values()].flatMap((list) => list());
    return [...this.volumes, ...foreign].filter(({ content }) => content === 'backup');
  }

  /** A Backup Server lets only the owner of a group add to it or remove from it. */
  requireGroupOwner(volid: string): void {
    const [, id = '', group = ''] = /^(.*?):backup\/(\w+\/\d+)\//.exec(volid) ?? [];
    const owner = this.otherGroupOwners.get(id)?.(group);
    const user = this.state.storages.get(id)?.place?.['username'];
    if (owner) throw new Error(`backup owner check failed (${user} != ${owner})`);
  }

  /** Also removes one that another cluster has made. */
  removeBackup(volid: string, node?: string): void {
    this.requireGroupOwner(volid);
    const foreign = this.foreignVolumes.get(volid.split(':')[0] ?? '')?.() ?? [];
    const origin = foreign.filter((backup) => backup.volid === volid).map(originOfBackup)[0];
    if (origin) origin.world.dropVolume(origin.volume.volid);
    else this.dropVolume(volid, node);
  }

  volumesOn(node: string, storage: string): SimulatedVolume[] {
    const own = this.volumes.filter(
      (volume) => volume.storage === storage && (volume.node === undefined || volume.node === node),
    );
    return own.concat(this.foreignVolumes.get(storage)?.() ?? []);
  }

  /** Bytes in use on that node's view of a storage. */
  used(node: string, storage: SimulatedStorage): number {
    const bytesOf = (volume: SimulatedVolume) =>
      storage.type === 'lvm' ? reservedBytes(this.state, volume) : volume.used;
    const volumes = this.volumesOn(node, storage.id).reduce((total, volume) => total + bytesOf(volume), 0);
    return Math.min(usableBytes(storage), storage.used + volumes + (this.#filled.get(storageKey(node, storage)) ?? 0));
  }

  available(node: string, storage: SimulatedStorage): number {
    return usableBytes(storage) - this.used(node, storage);
  }

  readonly #filled = new Map<string, number>();

  /** Leaves `free` bytes on a node's storage; a shared one is the same for all nodes. */
  fill(node: string, storageId: string, free = 0): void {
    const storage = this.state.storages.get(storageId);
    if (!storage) throw new Error(`this world has no storage ${storageId}`);
    this.reports.catchUpWith(node, storage);
    this.readOnlyDisks.change(storage, () => {
      this.#filled.delete(storageKey(node, storage));
      this.#filled.set(storageKey(node, storage), Math.max(0, storage.total - free - this.used(node, storage)));
    });
  }

  /** Takes away what {@link fill} has added. */
  drain(node: string, storageId: string): void {
    const storage = this.state.storages.get(storageId);
    if (!storage) throw new Error(`this world has no storage ${storageId}`);
    this.reports.catchUpWith(node, storage);
    this.readOnlyDisks.change(storage, () => this.#filled.delete(storageKey(node, storage)));
  }

  dropVolume(volid: string, node?: string): void {
    for (let index = this.volumes.length - 1; index >= 0; index--) {
      const volume = this.volumes[index] as SimulatedVolume;
      if (volume.volid === volid && (node === undefined || volume.node === undefined || volume.node === node)) {
        this.volumes.splice(index, 1);
      }
    }
  }

  /** Records what the other nodes last saw of a node that they are about to lose. */
  #recordLastSeen(node: NodeState): void {
    if (node.lost) return;
    const running = [...this.state.guests.values()].filter((guest) => guest.node === node.name && guest.running);
    node.lost = { at: this.clock.now(), running: new Map(running.map((guest) => [guest.vmid, guest.startedAt ?? 0])) };
  }

  /** A node that lost quorum keeps what it knew; one that has it again forgets that copy. */
  recount(): void {
    this.#withStaleQuorum = [];
    const mostVotes = Math.max(...[...this.nodes.keys()].map((name) => this.votes(name).present));
    if (this.#expectedVotes !== undefined && mostVotes > this.#expectedVotes) this.#expectedVotes = mostVotes;
    for (const node of this.nodes.values()) {
      if (!node.powered || this.quorate(node.name)) node.frozen = undefined;
      else node.frozen ??= structuredClone(this.state);
    }
    this.receives.timeOut();
    for (const listener of this.onReachability) listener();
  }
}

const storageKey = (node: string, { id, shared }: SimulatedStorage): string => (shared ? id : `${node}/${id}`);

export function haltGuest(guest: SimulatedGuest): void {
  guest.running = false;
  delete guest.halted;
  if (guest.hung) delete guest.isAgentSilent;
  delete guest.hung;
  delete guest.isFrozen;
  delete guest.hasAllLinksUp;
  guest.pid = undefined;
  guest.startedAt = undefined;
}

/** SHA-1 over the content, as Proxmox does: equal content, equal digest. */
export function digestOf(content: unknown): string {
  return createHash('sha1').update(JSON.stringify(content)).digest('hex');
}

export function guestDigest(guest: SimulatedGuest): string {
  const settings = Object.entries(guest.config).sort(([a], [b]) => (a < b ? -1 : 1));
  const content: unknown[] = [settings, guest.lock, guest.snapshots.map(({ name }) => name)];
  if (guest.pending) content.push(guest.pending);
  return digestOf(content);
}

export function configuredGuestName({ kind, config, vmid }: SimulatedGuest): string {
  if (kind === 'lxc') return String(config.hostname ?? `CT${vmid}`);
  return String(config.name ?? `VM ${vmid}`);
}

/** Proxmox's logs and errors call a guest `CT` or `VM`. */
export const kindLabel = ({ kind }: SimulatedGuest): string => (kind === 'lxc' ? 'CT' : 'VM');

/** `ct:103` */
export const haSidOf = (guest: Pick<SimulatedGuest, 'kind' | 'vmid'>): string =>
  `${guest.kind === 'lxc' ? 'ct' : 'vm'}:${guest.vmid}`;

/** Names a guest's task as Proxmox does: `vzstart` for a container, `qmstart` for a VM. */
export function simulatedTaskType({ kind }: SimulatedGuest, verb: string): string {
  if (kind === 'qemu' && verb === 'migrate') return 'qmigrate';
  const prefix = kind === 'lxc' ? 'vz' : 'qm';
  return `${prefix}${verb}`;
}

const usableBytes = ({ total, reserved = 0 }: SimulatedStorage): number => total - reserved;
