import type { Answer, ProbeAnswer } from './cluster.ts';
import type { FilePath } from './effects.ts';
import type { GuestType, Json, NodeCall } from './plan.ts';
import type { NodeAnswer, NodeQuestions } from './systems.ts';

export type { FilePath };

/** dry-run looks and answers what it would do; probe says what became of a change (adapters/ssh/agent/README.md). */
export type Mode = 'run' | 'probe' | 'dry-run';

/** One request to the helper on a node, as it travels: one JSON object on its standard input, with `v: 1`. */
export interface NodeRequest {
  /** A verb of the helper, such as `hello`. */
  readonly verb: string;
  readonly mode: Mode;
  /** The run's id, or one made up for looking; the node writes it into its log and its answer. */
  readonly id: string;
  readonly args: Json;
}

export interface RequestLimits {
  /** From the moment the request is sent; 60 by default, at most an hour. */
  readonly seconds?: number;
  /** Of the answer; 1 MiB by default, at most 16 MiB. */
  readonly bytes?: number;
  /** The verb changes nothing even when it is run: a lost answer is then no doubt. */
  readonly looks?: boolean;
}

/** What a helper says about itself. */
export interface Hello {
  readonly version: string;
  /** Of its own file, hex. It finds a helper of another version; against root on that node nothing of ours helps. */
  readonly sha256: string;
  /** Verbs it knows, and those and the vmids (`100`, `200-299`) that the node's own config allows. */
  readonly known: readonly string[];
  readonly verbs: readonly string[];
  readonly vmids: readonly string[];
  readonly sudo: boolean;
  readonly jump: readonly string[];
  /** Data sets whose bind mounts it may work in. A program from before 1.5.0 knows none. */
  readonly binds?: readonly string[] | undefined;
}

/** A machine is not the one it was, or somebody stands in between. Nothing was sent to it. */
export interface ChangedKey {
  /** The node, or `the jump host`. */
  readonly node: string;
  readonly expected: readonly string[];
  readonly seen: string;
}

/** Work on the nodes that the Proxmox API cannot do. Everything throws Failed, whose `sent` says how far it got. */
export interface Ssh {
  /** Whether this node can be asked at all. */
  has(node: string): boolean;
  /** Asks the helper on a node and returns its answer, which is foreign data: parse it. */
  ask(node: string, request: NodeRequest, limits?: RequestLimits, archive?: AsyncIterable<Uint8Array>): Promise<Json>;
  /**
   * Asks for what follows the answer of a verb that sends an archive. Throws Failed, also half way; whoever reads it
   * holds it against its length and SHA-256.
   */
  pull(node: string, request: NodeRequest, seconds: number): AsyncIterable<Uint8Array>;
  /** Which program is there. Not held against the expected SHA-256, so that a doctor can tell. */
  hello(node: string): Promise<Hello>;
  /** Hears of every login that was given up because a machine shows another host key than the pinned one. */
  onChangedKey?(tell: (changed: ChangedKey) => void): void;
  close(): Promise<void>;
}

/** SSH access to the nodes of one cluster: a reader, and the writer that only a run may have. */
export interface SshConnection {
  /** Our name of the cluster. */
  readonly cluster: string;
  readonly reader: NodeReader;
  readonly writer: NodeWriter;
  close(): Promise<void>;
  /** As of {@link Shell}. */
  onChangedKey?(tell: (changed: ChangedKey) => void): void;
}

/** Doing what a plan asks of the nodes of one cluster. Holes of the calls are filled. */
export interface NodeWriter {
  /**
   * Failed.failure.sent says whether it may have been done. `onLog` hears how a long one gets on. `archive`: the bytes
   * of `call.archive`.
   */
  send(
    call: NodeCall,
    run: string,
    onLog?: (line: string) => void,
    archive?: AsyncIterable<Uint8Array>,
  ): Promise<Answer>;
  /** What became of that very call. Throws Failed when the node cannot tell now. */
  probe(call: NodeCall, run: string): Promise<ProbeAnswer>;
}

/**
 * Looking at nodes over SSH. Nothing here changes anything. All methods throw Failed: `unavailable` with what node
 * access would give, and how to set it up, where a node has none. Text is a container's own and hostile.
 */
export interface NodeReader {
  /** Whether this node can be asked at all. */
  has(node: string): boolean;
  /** Which program is there, and what root allows it. */
  hello(node: string): Promise<Hello>;
  zfsSnapshots(node: string, vmid: number): Promise<ZfsSnapshots>;
  users(node: string, vmid: number): Promise<readonly CtUser[]>;
  /** Every line of a jump account of this node. */
  jumpKeys(node: string, account: string): Promise<readonly JumpKey[]>;
  quorumFacts(node: string): Promise<QuorumFacts>;
  /** The TCP ports on which a running container of that node listens, without those that change at each start. */
  ports(node: string, vmid: number): Promise<readonly number[]>;
  /** Who can log in to that node as root, or with a password and use sudo. */
  logins(node: string): Promise<NodeLogins>;
  /** By question. */
  systemFacts(node: string, ask: NodeQuestions): Promise<Readonly<Record<string, NodeAnswer>>>;
  /** A guest of the node `from` that is off, as `node` has its settings: the API tells them only through `from`. */
  lostGuest(node: string, guest: LostGuestArgs): Promise<LostGuest>;
  /** What the nginx of a container serves. */
  webSites(node: string, vmid: number): Promise<WebSites>;
  /** Where a domain leads and whether a port is open, as container `vmid` sees it. */
  reached(node: string, asked: ReachArgs): Promise<Reached>;
  /** `volume`, as `storage:name`: count the path from that volume's root, which is how replicas on other nodes are read. */
  versions(node: string, vmid: number, path: FilePath, volume?: string): Promise<FileVersions>;
  stat(node: string, vmid: number, path: FilePath, from: string, volume?: string): Promise<FileFacts>;
  show(node: string, vmid: number, path: FilePath, from: string, volume?: string): Promise<FileShown>;
  /** Every name below a folder. It is undefined where they are too many; a program from before 1.3.0 refuses. */
  below(node: string, vmid: number, path: FilePath, from: string, volume?: string): Promise<FolderContents | undefined>;
  /** Whether its program leaves a copy beside a file to root alone, as it does since 1.3.0. */
  closesCopies(node: string): Promise<boolean>;
  /** Whether an undo there notices changes anywhere inside a restored folder, as it does since 1.5.0. */
  checksFolders(node: string): Promise<boolean>;
  /** Whether `lostGuest` there tells of raw mounts, cloud-init snippets and shared folders. Earlier programs do not. */
  tellsTies(node: string): Promise<boolean>;
  /** Whether its program knows a volume by its storage, as it does since 1.5.0, and not by its last name alone. */
  knowsStorages(node: string): Promise<boolean>;
  /** Whether its program looks into bind mounts, as it does since 1.5.0. */
  opensBindMounts(node: string): Promise<boolean>;
  /** How long a file or folder of a snapshot is as an archive, and its SHA-256. */
  packed(node: string, of: PackArgs): Promise<Packed>;
  /** That archive. `args`: of verb `file.pack`, with `bytes`. */
  pack(node: string, args: NodeCall['args']): AsyncIterable<Uint8Array>;
  /** What a change would do, as the program on the node reports it without doing it: throws what the change would throw. */
  dryRun(call: Pick<NodeCall, 'node' | 'verb' | 'args' | 'asIs'>): Promise<Json>;
}

/** Paths count from the folder. `target` is where a link leads, as it is written. */
export type FolderContents = readonly { readonly path: string; readonly target?: string }[];

/** So many names of a folder are listed; the helper has the same limit. */
export const MOST_LISTED = 20_000;

/** Which file or folder of which snapshot, or `live` of a replica; the path counts from the volume's root. */
export type PackArgs = FilePath & {
  readonly vmid: number;
  readonly volume: string;
  readonly from: string;
  /** Of the snapshot. */
  readonly guid?: string;
};

/** Bytes of an archive that travels through the bot; the helper has the same limit. */
export const ARCHIVE_LIMIT = 1024 ** 3;

export interface Packed {
  readonly bytes: number;
  readonly sha256: string;
  /** Left out: no archive can hold them. */
  readonly sockets: number;
}

export interface WebSites {
  /** Those that Bascule published. */
  readonly sites: readonly WebSite[];
  /** Names of all others, in lower case, wildcards too, and the file that has each. */
  readonly names: readonly { readonly name: string; readonly file: string }[];
}

export interface WebSite {
  readonly domain: string;
  /** Whose site it is, with its MAC address, and where that was when it was published. */
  readonly guest: number;
  readonly owner: string;
  readonly address: string;
  readonly port: number;
  /** Of the run that published it. */
  readonly marker: string;
  readonly https: boolean;
  /** Somebody has changed its file by hand since. */
  readonly edited: boolean;
}

export interface ReachArgs {
  readonly vmid: number;
  readonly domain: string;
  readonly address: string;
  readonly port: number;
}

export interface Reached {
  /** Of the domain; none: DNS does not know it. */
  readonly addresses: readonly string[];
  readonly open: boolean;
}

export interface LostGuestArgs {
  readonly vmid: number;
  readonly type: GuestType;
  readonly from: string;
}

export interface LostGuest {
  readonly quorate: boolean;
  /** `from` is in the cluster now. */
  readonly member: boolean;
  /** Disks, network, devices, sizes, lock and names, as they are written. Older programs tell fewer. */
  readonly config: Readonly<Record<string, string>>;
}

export interface ZfsSnapshots {
  readonly vmid: number;
  /** False: only replicas of a guest of another node are here. */
  readonly here: boolean;
  readonly volumes: readonly ZfsVolume[];
  /** Oldest first. */
  readonly snapshots: readonly ZfsSnapshot[];
  /** The program is older than 1.5.0, and leaves out snapshots with a blank in their names. */
  readonly omitsBlanks?: true;
}

export interface ZfsVolume {
  readonly dataset: string;
  /** A program from before 1.5.0 does not tell it. */
  readonly storage?: string | undefined;
  /** The last name of the data set, which a volume on another storage may have too. */
  readonly volume: string;
  readonly role: string;
  /** Bytes, its snapshots included. */
  readonly used: number;
  /** Bytes that deleting all its snapshots would free. A program from before 1.5.0 does not tell it. */
  readonly usedBySnapshots?: number | undefined;
}

export interface ZfsSnapshot {
  readonly dataset: string;
  readonly storage?: string | undefined;
  readonly volume: string;
  /** `rootfs`, `mp0` … */
  readonly role: string;
  readonly name: string;
  readonly class: 'autosnap' | 'replication' | 'vzdump' | 'base' | 'manual';
  /** Proxmox does not know of it. */
  readonly hidden: boolean;
  /** Epoch seconds. */
  readonly taken: number;
  /** Bytes only it holds. What several snapshots share counts for none of them, so a sum of these is too low. */
  readonly used: number;
  readonly guid: string;
  readonly holds: number;
}

export interface CtUser {
  readonly name: string;
  readonly uid: number;
  readonly shell: string;
  readonly home: string;
  /** No password lets anybody in. */
  readonly locked: boolean;
  readonly expired: boolean;
  readonly sudo: boolean;
  readonly groups: readonly string[];
  /** We made the account. */
  readonly ours: boolean;
  readonly note: string;
  /** Why its keys may not work or could not be read. */
  readonly troubles: readonly string[];
  readonly keys: readonly CtKey[];
}

/** One line of an authorized_keys file. */
export interface CtKey {
  readonly file: string;
  readonly line: number;
  readonly type?: string;
  readonly fingerprint?: string;
  readonly options?: string;
  readonly comment?: string;
  readonly marker?: string;
  readonly ours: boolean;
  /** Why the line is no key. */
  readonly unreadable?: string;
}

export type JumpKey = Omit<CtKey, 'file'>;

/** Nothing, only commands that a key names, with a key, or with a password. */
export type RootLogin = 'no' | 'command' | 'key' | 'password';

export interface NodeLogins {
  /** As root from anywhere but the cluster. */
  readonly outside: RootLogin;
  /** As root from each other node: Proxmox moves and replicates guests that way. */
  readonly nodes: readonly { readonly node: string; readonly address: string; readonly login: RootLogin }[];
  /** People who may use sudo, and can log in with a password. */
  readonly sudo: readonly string[];
}

export interface QuorumFacts {
  readonly quorate: boolean;
  readonly expected: number;
  readonly total: number;
  readonly needed: number;
  /** "Activity blocked": nothing that needs quorum is done here. */
  readonly blocked: boolean;
  readonly flags: readonly string[];
  /** The QDevice has the node id 0. */
  readonly members: readonly {
    readonly nodeid: number;
    readonly name: string;
    readonly votes: number;
    readonly local: boolean;
    /** How a node stands with the QDevice: `A,V,NMW` (alive, voting, no master wins); N before a letter: not. */
    readonly qdevice?: string;
  }[];
  /** Whom it reaches over each corosync link; an unreachable node is disconnected on all. Undefined: it does not know. */
  readonly links?: readonly {
    readonly link: number;
    readonly peers: readonly { readonly nodeid: number; readonly connected: boolean }[];
  }[];
}

/** Who else has the same data. A program from before 1.5.0 does not say. */
export interface Sharing {
  /** It is there where the path lies in a bind mount. `path` is the one that the node has for it. */
  readonly bind?: { readonly key: string; readonly dataset: string; readonly path: string } | undefined;
  /**
   * Other mounts of containers on that node, its own too, that hold the path or lie in it, and where each has that.
   * `vmid` is missing for a container that the node does not allow, or that has only its replica there.
   */
  readonly sharers?: readonly { readonly vmid?: number | undefined; readonly path: string }[] | undefined;
}

export interface FileVersions extends Sharing {
  readonly path: string;
  readonly dataset: string;
  readonly volume: string;
  /** Snapshots without the file. */
  readonly absent: number;
  readonly troubles: readonly { readonly from: string; readonly why: string; readonly real?: string }[];
  /** `live` first, then newest first. */
  readonly versions: readonly FileVersion[];
}

export interface FileVersion {
  /** `live`, or a snapshot's name. */
  readonly from: string;
  readonly class: string;
  readonly guid: string;
  /** Epoch seconds of the snapshot. */
  readonly taken: number;
  readonly hidden: boolean;
  readonly type: string;
  readonly size: number;
  readonly mode: string;
  readonly uid: number;
  readonly gid: number;
  /** Epoch seconds. */
  readonly mtime: number;
  /** How many names it has. */
  readonly links?: number;
  readonly sha256?: string;
  /** The same text: untouched in between. */
  readonly identity: string;
}

export interface FileFacts extends Sharing {
  readonly path: string;
  readonly from: string;
  readonly type: string;
  readonly size: number;
  readonly mode: string;
  readonly uid: number;
  readonly gid: number;
  readonly mtime: number;
  readonly links: number;
  /** Of a folder: everything below it; `complete` false when it was too much to count. */
  readonly entries?: number;
  readonly bytes?: number;
  readonly complete?: boolean;
}

export interface FileShown extends FileFacts {
  readonly text?: string;
  readonly binary?: boolean;
  readonly target?: string;
  readonly names?: readonly { readonly name: string; readonly type: string; readonly size: number }[];
  /** False: there is more than what is shown. */
  readonly whole?: boolean;
}
