import type { SimulatedFileSystem } from '../disks/vm-file-systems.ts';
import type { BridgeSpec, MappingSpec, NetworkSpec, ReplicationSpec, SimulatedPveVersion, VnetSpec } from './types.ts';

/**
 * These types are the simulated cluster at run time. They are plain data, because a node that loses quorum keeps a
 * frozen copy.
 */

export interface SimulatedSnapshot {
  name: string;
  description: string;
  snaptime: number;
  parent?: string;
  /** `prepare` while being made, `delete` while being deleted, and for good when that was cut off. */
  snapstate?: string;
  /** The snapshot includes the VM's memory. */
  vmstate?: boolean;
  config: Record<string, string | number>;
}

export interface SimulatedGuest {
  vmid: number;
  kind: 'lxc' | 'qemu';
  node: string;
  /** Keys as in the configuration file, without `lock` and `digest`. Its raw lines are one text, under `lxc`. */
  config: Record<string, string | number>;
  /** Settings that wait for the guest's next start. A null removes the setting then. */
  pending?: Record<string, string | number | null>;
  lock?: string;
  running: boolean;
  pid?: number;
  /** Epoch milliseconds of the start. */
  startedAt?: number;
  /** Epoch seconds of a shutdown before the simulation began. Only the list of its own tasks shows it. */
  shutDownAt?: number;
  /** Oldest first. */
  snapshots: SimulatedSnapshot[];
  /** The snapshot from which the guest's current state descends. */
  parent?: string;
  /** Snapshots of its disks that were made with zfs on the node, which no API shows. Epoch seconds. */
  onDisk?: { name: string; at: number }[];
  template: boolean;
  /** The version of its systemd. It is known only of containers that were made from a template. */
  systemd?: number;
  /** Every start fails inside the task with this text. */
  startFails?: string;
  /** Every card of this VM is connected, also one with `link_down=1`. Only a stop ends that. */
  hasAllLinksUp?: boolean;
  /** The process of this VM runs, and its processor stands still. */
  halted?: 'io-error' | 'paused' | 'internal-error' | 'guest-panicked';
  /** Its kernel has panicked, or its QEMU is frozen. `hangVm` sets it, and a stop ends it. */
  hung?: 'kernel' | 'qemu';
  hangsAtBoot?: boolean;
  ignoresShutdown?: boolean;
  /** This task holds the lock on its config file while it runs. */
  heldBy?: string;
  /** The list of the cluster shows this status, whatever the true one is. */
  listedAs?: string;
  /** Its node has not reported it since it came, which takes up to 10 s: the list of the cluster shows it as stopped. */
  unreported?: boolean;
  /** By the key of a disk, the bytes that are used inside it. */
  filled?: Record<string, number>;
  /** What it has moved on average since its start. By default that is a little, and depends on its number. */
  bytesPerSecond?: { disk?: number; network?: number };
  /** Its guest agent is configured, and does not answer. */
  isAgentSilent?: boolean;
  /** Its file systems were frozen and never thawed. A stop ends that. */
  isFrozen?: boolean;
  /** The thaw after its next snapshot times out, which leaves it frozen. */
  thawFails?: boolean;
  /** `e2fsck` finds something to repair in the container's file system. */
  needsFsck?: boolean;
  /** How long the freeze of a backup, snapshot, clone or replication lasts, and when a task last began one. */
  freezeSeconds?: number;
  freezeBeganAt?: number;
  /** Its guest agent is set up to refuse these commands, such as `get-fsinfo`. */
  agentForbids?: readonly string[];
  /** Its guest agent answers, but may run no commands, runs in Windows, or is confined by SELinux. */
  agentTrouble?: 'blocked' | 'windows' | 'selinux';
  /** A test may make its package manager fail. */
  installTrouble?: 'no-network' | 'locked' | 'disk-full';
  /** Its guest agent carries out this many changing commands, and falls silent before it has answered the last. */
  agentStopsAfter?: number;
  /** How the disks of a VM are laid out, in its backups too. */
  fileSystems?: readonly SimulatedFileSystem[];
  /** Its guest agent claims these addresses, whatever it has. */
  agentAddresses?: string[];
  /** It runs, and answers no ping. */
  dropsPings?: boolean;
  /** The Backup Server crashes during its next backup. */
  nextUploadCrashes?: boolean;
  /** The Backup Server's client may not read these folders. */
  unreadableFolders?: readonly string[];
}

export interface SimulatedReplicationJob extends ReplicationSpec {
  guest: number;
  jobnum: number;
  source?: string;
  removeJob?: 'local' | 'full';
}

export interface HaResource {
  sid: string;
  type: 'ct' | 'vm';
  state?: string;
  max_restart?: number;
  max_relocate?: number;
  comment?: string;
  group?: string;
  failback?: number;
  'auto-rebalance'?: number;
}

export interface SimulatedHaRule {
  rule: string;
  type: 'node-affinity' | 'resource-affinity';
  resources: string;
  nodes?: string;
  strict?: number;
  affinity?: string;
  disable?: number;
  comment?: string;
  order: number;
}

export interface HaGroup {
  group: string;
  nodes: string;
  restricted?: number;
  nofailback?: number;
  comment?: string;
}

export interface SimulatedHaService {
  node: string;
  state: string;
  uid: string;
  running?: number;
  target?: string;
  /** Where somebody asked it to go; taken up in the next round. */
  wanted?: string;
  failedNodes?: string[];
  /** The node that it left for maintenance. */
  maintenance_node?: string | undefined;
}

/**
 * `restart` is a node that reboots, `shutdown` one that is switched off, and `maintenance` either where
 * `shutdown_policy` is `migrate`.
 */
export type LrmMode = 'restart' | 'shutdown' | 'maintenance';

export interface HaManagerState {
  master?: string;
  /** Epoch seconds. */
  timestamp?: number;
  disarm?: { mode: 'freeze' | 'ignore'; state: 'disarming' | 'disarmed' };
  nodeStatus: Record<string, string>;
  /** When each node was last seen by the manager, epoch milliseconds. */
  unknownSince: Record<string, number>;
  services: Record<string, SimulatedHaService>;
  /** The requests to each node. An entry stays, empty, once its request has ended. */
  requests: Record<string, { maintenance?: 1 }>;
  /** Orders that the manager has not yet taken up (/etc/pve/ha/crm_commands). */
  orders: { node: string; maintenance: boolean }[];
  /** By node, what its LRM wrote last. */
  lrm: Record<string, { state: string; mode: string; timestamp: number }>;
}

export interface SimulatedPool {
  id: string;
  comment?: string;
  vms: number[];
}

export interface User {
  userid: string;
  enable: boolean;
  expire: number;
  comment?: string;
}

export interface SimulatedToken {
  /** `bascule@pve!operate` */
  id: string;
  user: string;
  tokenid: string;
  secret: string;
  privsep: boolean;
  expire: number;
  comment?: string;
}

export interface Acl {
  path: string;
  role: string;
  ugid: string;
  propagate: boolean;
}

export interface SimulatedStorage {
  id: string;
  type: string;
  content: string[];
  shared: boolean;
  nodes?: string[];
  total: number;
  used: number;
  path?: string;
  /** The ZFS data set that holds its volumes, if that is not named like the storage. */
  pool?: string;
  hasThinPool?: true;
  /** Where its server is: `server`, `export` … */
  place?: Readonly<Record<string, string>>;
  /** Its retention, `keep-last=3`. */
  keep?: string;
  /** It does not answer: its content cannot be read, and nothing is written to it. */
  offline?: boolean;
  /** It is offline, and a call that activates it gets no answer. */
  hangs?: boolean;
  /** When it went offline, in epoch milliseconds. Its last numbers are shown for five more minutes. */
  offlineSince?: number;
  /** The bytes of `total` that only root may use. */
  reserved?: number;
  /** It is exported read-only. Proxmox and `stat -f` go on calling it healthy. */
  takesNoWrites?: boolean;
  /** Its export was replaced. */
  mountState?: 'stale' | 'ok';
  /** Root counts as the user nobody on it, and may write to `dump/`. */
  squashesRoot?: boolean;
  /** It is switched off in Proxmox. */
  isDisabled?: boolean;
  /** Its Backup Server refuses new backups with this error. */
  writeError?: string;
  /** Its datastore has Verify New Snapshots, and a verification takes so many seconds. */
  verifiesNewFor?: number;
}

export interface SimulatedBackupJob {
  id: string;
  storage: string;
  schedule: string;
  /** `all`, or numbers; none for a job of a pool. */
  vmid: string;
  /** Numbers that a job for all leaves out. */
  exclude?: string;
  pool?: string;
  /** Only this node runs it. */
  node?: string;
  enabled: boolean;
  comment?: string;
  mode: string;
  compress?: string;
  pruneBackups?: Record<string, string>;
  notesTemplate?: string;
  excludedPaths?: string[];
}

/** All that lives in /etc/pve, shared by the quorate nodes. */
/** A config under another name, such as `101.conf.kept-1`, with the copy of its firewall file. No API shows it. */
export interface KeptConfig {
  readonly number: number;
  readonly guest: SimulatedGuest;
  readonly firewall: string | undefined;
}

export interface ClusterState {
  keptConfigs: KeptConfig[];
  /** The text of each guest's firewall file. A backup holds it, and no rule has an effect. */
  firewalls: Map<number, string>;
  /** The switch of the datacenter. It has no effect either. */
  isFirewallOn?: boolean;
  guests: Map<number, SimulatedGuest>;
  jobs: Map<string, SimulatedReplicationJob>;
  ha: {
    resources: Map<string, HaResource>;
    rules: Map<string, SimulatedHaRule>;
    groups: Map<string, HaGroup>;
    manager: HaManagerState;
  };
  pools: Map<string, SimulatedPool>;
  users: Map<string, User>;
  tokens: Map<string, SimulatedToken>;
  roles: Map<string, { privs: string[]; special: boolean }>;
  acl: Acl[];
  storages: Map<string, SimulatedStorage>;
  vnets: Map<string, VnetSpec>;
  networks: NetworkSpec[];
  /** The addresses that DHCP servers have given out, by their range and the MAC address. */
  leases: Map<string, string>;
  mappings: Map<string, MappingSpec>;
  backupJobs: Map<string, SimulatedBackupJob>;
  /** What is set in datacenter.cfg beside what every cluster has. */
  options: {
    max_workers?: number;
    'next-id'?: { lower?: number; upper?: number; enforce?: 0 | 1; unique?: 0 | 1 };
    crs?: { ha?: string; 'ha-auto-rebalance'?: 0 | 1; 'ha-auto-rebalance-hold-duration'?: number };
    'registered-tags'?: string[];
    'user-tag-access'?: { 'user-allow'?: 'none' | 'list' | 'existing' | 'free'; 'user-allow-list'?: string[] };
    'tag-style'?: { 'case-sensitive'?: 0 | 1; ordering?: 'config' | 'alphabetical' };
  };
}

/** A volume on one node's storage, or on a shared one (`node` missing). */
export interface SimulatedVolume {
  volid: string;
  storage: string;
  node?: string;
  vmid?: number;
  content: 'rootdir' | 'images' | 'vztmpl' | 'iso' | 'snippets' | 'backup' | 'import';
  format: string;
  /** Bytes. */
  size: number;
  used: number;
  /** The bytes of `used` that several snapshots hold together, so that they count for none of them. */
  sharedBySnapshots?: number;
  /** Its data set is not mounted on the node. */
  unmounted?: boolean;
  ctime: number;
  notes?: string;
  protected?: boolean;
  /** Identifies the disk whatever its name, and copies share it. It is missing on disks older than the simulation. */
  made?: string;
  /** When a replica was last sent here, in epoch seconds. */
  sent?: number;
  /** So many looks into a VM's backup still get a 503. Default: the first. */
  slowAnswers?: number;
  /** The download of a file from a VM's backup ends after so many bytes, without an error. */
  breaksOffAt?: number;
  /** The guest's configuration in a backup. Without it the current one is used. */
  config?: string;
  /** The backup is still being uploaded to a Backup Server, or the server crashed meanwhile. */
  unfinished?: boolean;
  isUploading?: boolean;
  /** This file of the backup is corrupt or cut short. Unlike a chunk, no other backup shares it. */
  brokenFile?: 'manifest' | 'index';
  /** The bad chunks, each with its file. Without a path, every file is affected. */
  damage?: readonly { chunk: 'lost' | 'corrupt'; path?: string }[];
  verification?: { state: 'ok' | 'failed'; upid: string };
  /** A verification holds its lock, so its protection cannot be changed. Epoch seconds. */
  verifying?: { since: number; until: number };
  /** The backup has separate archives for metadata and for data. */
  split?: boolean;
  /** The folders that the backup lacks, because its client could not read them. */
  skipped?: readonly string[];
  /** The guest's firewall file in a backup. */
  firewall?: string;
  /** The backup is encrypted with this key. */
  keyFingerprint?: string;
  /** Its storage has lost that key, or has another one now. */
  keyTrouble?: 'missing' | 'wrong';
}

/** What only the node itself knows: /var/lib/pve-manager/pve-replication-state.json. Epoch seconds, 0 = never. */
export interface SimulatedReplicationState {
  lastSync: number;
  lastTry: number;
  lastNode: string;
  failCount: number;
  error?: string;
  duration?: number;
  runningSince?: number;
  /** A rollback took the snapshot of the last run away. */
  lostBase?: boolean;
  log: string[];
}

export interface NodeState {
  name: string;
  pve: SimulatedPveVersion;
  nodeid: number;
  ip: string;
  votes: number;
  cores: number;
  /** It is undefined for x86-64. */
  architecture?: 'aarch64';
  memory: number;
  bridges: BridgeSpec[];
  powered: boolean;
  /** What its LRM reports while the node shuts down or reboots cleanly. */
  lrmMode?: LrmMode | undefined;
  /** It has begun to shut down or reboot, and still has power. */
  isGoingDown?: boolean;
  /** Its pvestatd has hung for over five minutes, so nothing is known of it, its guests and its storages. */
  hasNoReports?: boolean;
  /** The `tmpdir` of its vzdump.conf. */
  tmpdir?: string;
  /** The `exclude-path` of its vzdump.conf. */
  excludedPaths?: string[];
  /** Health of ZFS pools that are not ONLINE. */
  pools?: Map<string, string>;
  /** ZFS storages whose pools are not imported. */
  exported?: Set<string>;
  /** By storage, when pvestatd imports a pool again that was merely exported. Any listing does so at once. */
  reimportAt?: Map<string, number>;
  /** The pools of these storages work, but too slowly for the ten seconds that Proxmox allows outside a task. */
  slowPools?: Set<string>;
  /** By storage, when its missing or slow pool was first found to send no report. */
  unreportedSince?: Map<string, number>;
  /** By pool: bytes in data sets beside its storage. The pool is larger by as much. */
  besides?: Map<string, number>;
  /** By pool: disks that ZFS has given up. */
  faulted?: Map<string, string>;
  /** By pool, the number of data errors that no copy could repair. */
  damaged?: Map<string, number>;
  /** Epoch seconds. */
  certificateEnds?: number;
  /** Packages that could be updated. */
  updates?: string[];
  /** Epoch milliseconds. */
  bootedAt: number;
  /** Which side of a network split it is on; all 0 when whole. */
  side: number;
  /** When the others lost sight of it, and what its guests were last reported as. */
  lost?: { at: number; running: Map<number, number> };
  /** What it remembers of /etc/pve since it lost quorum. */
  frozen?: ClusterState;
  replication: Map<string, SimulatedReplicationState>;
  /** Guests that run on it although their configuration is on another node by now. */
  strays: Set<number>;
}
