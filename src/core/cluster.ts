import type {
  ArchivedGuest,
  Backup,
  BackupFile,
  BackupJob,
  BackupPlace,
  BackupWeight,
  RunningBackup,
} from './backups.ts';
import type { Ceph } from './ceph.ts';
import type { BackupSource, Effect } from './effects.ts';
import type { GuestLookout } from './guest-now.ts';
import type { Settings, StorageUse, StoredVolume } from './guest-settings.ts';
import type { Guest, GuestDetail, GuestSetup, GuestType, Snapshots, Volume } from './guests.ts';
import type { HaHome, HaManager, HaService, HaSetup } from './ha.ts';
import type { Period, Sample } from './history.ts';
import type { Json } from './json.ts';
import type { Membership, Node, NodeDetail } from './membership.ts';
import type { Observation } from './news.ts';
import type { Probe, ProbeAnswer, Trace } from './probe.ts';
import type { Keep } from './pve/retention.ts';

export type { Backup, BackupFile, BackupJob, BackupPlace, BackupWeight, RunningBackup } from './backups.ts';
export type {
  Device,
  Guest,
  GuestDetail,
  GuestSetup,
  GuestType,
  NetworkCard,
  RawLine,
  Snapshot,
  Snapshots,
  Snippet,
  Volume,
} from './guests.ts';
export type { HaHome, HaManager, HaRule, HaService, HaSetup } from './ha.ts';
export type { Member, Membership, Node, NodeDetail } from './membership.ts';
export type { ProbeAnswer, Trace } from './probe.ts';

/**
 * Looking at a cluster. Nothing here changes anything. A view lives for one request and remembers what it was
 * told, so that one answer is drawn from one look. All methods throw Failed; names are matched without regard
 * to case and come back as Proxmox spells them.
 */
export interface ClusterReader {
  /** Our name of the cluster, as in the config. */
  readonly name: string;
  /** The token that it reads with, without its secret: `bascule@pve!operate`. */
  readonly tokenId?: string | undefined;
  /** Begins the questions about the whole cluster that most plans and checks come to ask, so that they take one round trip. */
  readAhead?(): void;
  version(): Promise<PveVersion>;
  /** Votes and members as a node with quorum reports them; when none has it, as the node that answered does. */
  membership(): Promise<Membership>;
  nodes(): Promise<readonly Node[]>;
  /** Whether that node answers at any address of its API, whatever the others say of it: one that is cut off does. */
  stillAnswers(node: string): Promise<boolean>;
  node(name: string): Promise<NodeDetail>;
  /** What Proxmox has recorded of its load, oldest first. It may reach further back than the period. */
  nodeHistory(name: string, period: Period): Promise<readonly Sample[]>;
  guestHistory(guest: Pick<Guest, 'vmid' | 'node' | 'type'>, period: Period): Promise<readonly Sample[]>;
  /** Guests without templates, sorted by vmid. */
  guests(): Promise<readonly Guest[]>;
  /** Guests that were made into templates: no list has them, but backup jobs take them too. */
  guestTemplates(): Promise<readonly Guest[]>;
  /** Those of one node as it reports them itself: the list of the cluster shows a guest that has just moved as stopped. */
  guestsOf(node: string): Promise<readonly Guest[]>;
  /** Numbers of the guests that have a network card there, so run there, wherever their configuration is. */
  cardsOn(node: string): Promise<readonly number[]>;
  guestDetail(guest: Pick<Guest, 'vmid' | 'node' | 'type'>): Promise<GuestDetail>;
  /**
   * The same with one question, for looks at all guests: state and load are those of the list, seconds old, and what is
   * pending (`next`) is not read.
   */
  guestConfigured(guest: Guest): Promise<GuestDetail>;
  /** What is set, and what waits for the next start of a running guest. */
  settings(guest: Pick<Guest, 'vmid' | 'node' | 'type'>): Promise<Settings>;
  /** Whether a running VM can take the connections that the firewall of that node knows with it; not with 8. */
  movesConnections(node: string): Promise<boolean>;
  /** How many guests Proxmox itself works on at once: a setting of the datacenter. */
  workers(): Promise<number>;
  /** Every storage of one node, with what it holds and how much is free there. */
  storages(node: string): Promise<readonly Storage[]>;
  /** All that our token may see on a storage, as that node sees it. */
  contents(node: string, storage: string): Promise<readonly StoredVolume[]>;
  /** CT templates on that node's storages, newest name first. */
  templates(node: string): Promise<readonly Template[]>;
  /** CT templates that the node can download: plain distributions first, of these the newest. */
  offeredTemplates(node: string): Promise<readonly OfferedTemplate[]>;
  /** Its bridges and vnets of SDN. Proxmox leaves out those on which our token has no right. */
  bridges(node: string): Promise<readonly string[]>;
  /** The zone of each vnet of SDN that our token may audit, by the name of the vnet. */
  vnetZones(): Promise<ReadonlyMap<string, string>>;
  /** What Proxmox itself has against moving this guest. It throws where the guest is locked. */
  moveObjections(guest: Pick<Guest, 'vmid' | 'node' | 'type'>): Promise<MoveObjections>;
  /** The IPv4 and IPv6 addresses of all its interfaces, as they are written. */
  nodeAddresses(node: string): Promise<readonly string[]>;
  /** Smallest free vmid outside `skip`, within `range` if given; asks Proxmox, since guests may be hidden from our token. */
  nextVmid(skip: ReadonlySet<number>, range?: readonly [number, number]): Promise<number>;
  vmidFree(vmid: number): Promise<boolean>;
  replicationJobs(): Promise<readonly ReplicationJob[]>;
  /** State of the jobs of guests that are on that node now; epoch seconds, 0 = never. */
  replicationState(node: string): Promise<readonly ReplicationState[]>;
  haServices(): Promise<readonly HaService[]>;
  /** One for each guest that is under HA. */
  haHomes(): Promise<readonly HaHome[]>;
  /** Rules and groups with all who are in them. */
  haSetup(): Promise<HaSetup>;
  haManager(): Promise<HaManager>;
  /** By `ct:103`: the node whose maintenance made HA move the guest, and to which HA wants to bring it back. */
  haTakenFrom(): Promise<ReadonlyMap<string, string>>;
  /** Undefined where there is no Ceph. */
  ceph(): Promise<Ceph | undefined>;
  /** Finished backups of a guest over the storages we may read; empty may also mean: no right to see them. */
  backups(guest: Pick<Guest, 'vmid' | 'node'>): Promise<readonly Backup[]>;
  /** Finished backups of all guests on one storage, as that node sees it; none of guests whose backups we may not read. */
  storedBackups(node: string, storage: string): Promise<readonly Backup[]>;
  /** Storages for backups that our token may see. */
  backupPlaces(): Promise<readonly BackupPlace[]>;
  /** By each ZFS storage that our token may see, the data set that holds its volumes: `rpool/data`. */
  zfsPools(): Promise<ReadonlyMap<string, string>>;
  /** Backup jobs as they are configured; throws no-privilege without Sys.Audit. */
  backupJobs(): Promise<readonly BackupJob[]>;
  /** Backups that run on that node now, our own and, with Sys.Audit, those of others. */
  runningBackups(node: string): Promise<readonly RunningBackup[]>;
  /** When it was created or restored on the node that it is on, if that was after `since`. Both are epoch seconds. */
  madeAt(guest: Pick<Guest, 'vmid' | 'node'>, since: number): Promise<number | undefined>;
  /** What that storage keeps of each guest where a backup job has no rule of its own. */
  backupRule(node: string, storage: string): Promise<Keep>;
  /** How many unprotected backups of one guest that storage takes from that node; undefined: any number. */
  backupLimit(node: string, storage: string): Promise<number | undefined>;
  /** Snapshots that Proxmox knows; replication's own and those made with zfs or rbd on the node are not among them. */
  snapshots(guest: Pick<Guest, 'vmid' | 'node' | 'type'>): Promise<Snapshots>;
  /** Whether every volume of the guest can be snapshotted; one that cannot spoils it for the whole guest. */
  canSnapshot(guest: Pick<Guest, 'vmid' | 'node' | 'type'>): Promise<boolean>;
  /** The settings that a rollback to this snapshot brings back. */
  snapshotSetup(guest: Pick<Guest, 'vmid' | 'node' | 'type'>, snapshot: string): Promise<GuestSetup>;
  /** Disks and mounts as its snapshots have them; the key says of which: `mp0 in snapshot v1`. */
  snapshotVolumes(guest: Pick<Guest, 'vmid' | 'node' | 'type'>): Promise<readonly Volume[]>;
  /**
   * Volume ids of every disk on that node that has the number of this guest, whether its configuration names it or not.
   * Empty also where our token may not see disks.
   */
  disksOf(guest: Pick<Guest, 'vmid' | 'node'> & { readonly type?: GuestType }): Promise<readonly string[]>;
  /** Milliseconds that a node's clock is ahead of ours; our token needs Sys.Audit there. */
  clockAhead(node: string): Promise<number>;
  /**
   * What a folder of a container's backup on PBS holds; throws not-found when there is no such folder. `path` is as
   * inside the container, `volid` of {@link backups}.
   */
  backupFiles(node: string, storage: string, volid: string, path: string): Promise<readonly BackupFile[]>;
  /** Whose backup it is: its number may have been another container's then. */
  backupOwner(node: string, volid: string): Promise<{ readonly name?: string; readonly mac?: string }>;
  /** The guest in a backup, of any kind; throws where that node cannot read it. */
  backupGuest(node: string, volid: string): Promise<ArchivedGuest>;
  /** A file out of a backup on PBS, at most `limit` bytes of it. */
  backupFile(node: string, storage: string, volid: string, path: string, limit: number): Promise<Uint8Array>;
  /**
   * A file or folder out of a backup on PBS as a tar archive: of the same source always the same bytes. Throws Failed,
   * also half way.
   */
  backupArchive(source: BackupSource): AsyncIterable<Uint8Array>;
  /** What that archive is, read through once, or until it is longer than may travel. */
  weighBackup(source: BackupSource): Promise<BackupWeight>;
  /** Our token's own privileges: path → privilege names. */
  permissions(): Promise<ReadonlyMap<string, ReadonlySet<string>>>;
}

/** What one person may see of a cluster; what is hidden looks as if it did not exist. */
export interface VisibleCluster extends ClusterReader {
  /** By vmid or name; throws not-found with near names, conflict when a name is not unique. */
  findGuest(wanted: string, type?: GuestType): Promise<Guest>;
  /**
   * A guest that was destroyed and has backups that `node`, or any, can read: only for who may restore it wherever it
   * was. From then on this view shows its backups.
   */
  findGone(wanted: string, type?: GuestType, node?: string): Promise<Guest | undefined>;
  /** Reads the configuration of every guest that could use a volume there, also of those that this view hides. */
  storageUse(node: string, storage: Storage): Promise<StorageUse>;
}

/** One configured cluster: a fresh reader per request, and the writer that only a run may have. */
export interface ClusterConnection {
  readonly name: string;
  reader(): ClusterReader;
  /**
   * One GET as it is answered, of the first node that answers: for the watch. `endpoint` with its query:
   * `/nodes/ovh1/tasks?limit=50`. `not`: nodes that are not to be asked; the one that answers then is asked first from
   * now on. Never throws.
   */
  look(endpoint: string, options?: { readonly not?: readonly string[] }): Promise<Observation>;
  /** The same of every address there is, all at once: what each node says of itself. Nobody is preferred afterwards. */
  lookEverywhere(endpoint: string): Promise<readonly Observation[]>;
  readonly writer: Cluster;
  readonly lookout: GuestLookout;
  close(): Promise<void>;
}

/** Changing a cluster. Only running steps hold one, and it refuses any call outside their approved plan. */
export interface Cluster {
  readonly name: string;
  /**
   * Makes the call, its holes filled. Failed.failure.sent says whether it may have been executed. `onLog` hears how a
   * long one gets on.
   */
  send(call: Effect, onLog?: (line: string) => void): Promise<Answer>;
  /** Follows a task to its end, tolerating unreachable nodes for two minutes; throws Failed sent unknown after that. */
  followTask(upid: string, onLog?: (line: string) => void): Promise<TaskEnd>;
  probe(probe: Probe, trace: Trace): Promise<ProbeAnswer>;
}

/** What a call answered: the UPID of the task it started, or nothing. */
export interface Answer {
  readonly upid?: string;
  /** What it did, in one line for people. */
  readonly says?: string;
  /** Lines for the thread, such as a script's output. */
  readonly log?: readonly string[];
  /** Small facts for the result card, such as the name a file got; kept with the step. */
  readonly result?: Json;
  /** It was so already: nothing was changed, so there is nothing to take back. */
  readonly already?: boolean;
}

export interface TaskEnd {
  /** `OK` and `WARNINGS: n` are success; everything else is not. */
  readonly ok: boolean;
  readonly warnings: number;
  /** The exit status in Proxmox's words. */
  readonly exit: string;
  /** `unexpected status`: the task was killed hard and its effects are unknown. */
  readonly killed: boolean;
  /** The last lines of the log. */
  readonly log: readonly string[];
  /** The words of its warnings, line by line. */
  readonly warned?: readonly string[];
  /** Of a task that failed: the lines of its log that say why. */
  readonly cause?: readonly string[];
  /** As of {@link Answer}. */
  readonly result?: Json;
}

export interface PveVersion {
  readonly major: number;
  readonly minor: number;
  /** As printed by the node, for example `9.2.11`. */
  readonly text: string;
}

export interface Storage {
  readonly id: string;
  /** Proxmox's type: `zfspool`, `dir`, `nfs`, `pbs` … */
  readonly type: string;
  readonly content: readonly string[];
  readonly shared: boolean;
  readonly active: boolean;
  /** Bytes. */
  readonly free?: number;
  readonly total?: number;
}

/** Devices are named by their keys: `hostpci0`. */
export interface MoveObjections {
  /** What a running VM cannot take along: devices, and such settings as `clipboard=vnc`. */
  readonly notAlive: readonly string[];
  /** Mapped devices that it can take along while it runs. */
  readonly alive: readonly string[];
  /** By node, what that lacks; `ha`: a rule of HA keeps the guest from there. */
  readonly nodes: ReadonlyMap<
    string,
    { readonly storages: readonly string[]; readonly devices: readonly string[]; readonly ha: boolean }
  >;
}

export interface Template {
  /** For ostemplate: `local:vztmpl/debian-13-standard_13.1-2_amd64.tar.zst`. */
  readonly volid: string;
  /** `debian-13-standard_13.1-2_amd64`. */
  readonly name: string;
  readonly storage: string;
}

/** A template that Proxmox would download. */
export interface OfferedTemplate {
  /** As Proxmox calls it: `debian-13-standard_13.1-2_amd64.tar.zst`. */
  readonly file: string;
  readonly name: string;
  /** `download.proxmox.com` */
  readonly from: string;
}

export interface ReplicationJob {
  /** `103-0`. */
  readonly id: string;
  readonly guest: number;
  readonly source?: string;
  readonly target: string;
  readonly schedule: string;
  readonly disabled: boolean;
  readonly comment: string;
  /** Megabytes a second; undefined: no limit. */
  readonly rate?: number;
  /** Marked for removal; the id stays taken until the next scheduler round. */
  readonly removing: boolean;
}

export interface ReplicationState {
  readonly id: string;
  readonly guest: number;
  readonly source?: string;
  readonly target: string;
  readonly lastSync: number;
  readonly lastTry: number;
  readonly nextSync: number;
  readonly failCount: number;
  readonly error?: string;
  /** Seconds. */
  readonly duration?: number;
  readonly running: boolean;
}
