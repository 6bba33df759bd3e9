import type { Effects } from '../cluster/faults.ts';
import type { Tasks } from '../cluster/tasks.ts';
import type { World } from '../cluster/world.ts';
import type { Disks } from '../disks/index.ts';
import type { ArgsOf, Checks } from './fields.ts';
import type { Outside } from './outside.ts';

/** What was done, as it is written down on the node. */
export interface RestoreRecord {
  readonly from: string;
  readonly overwrite: boolean;
  readonly stamp: string;
  /** Missing in records from before 1.5.0. */
  readonly dataset?: string | undefined;
  readonly volume: string;
  readonly point: string;
  readonly target: string;
  readonly kept: boolean;
  /** The mode that the kept one had before it was closed to others. */
  readonly keptMode?: number | undefined;
  readonly state: 'begun' | 'done' | 'undoing' | 'undone';
  /** Epoch seconds. */
  readonly at: number;
  readonly ino?: number;
  readonly ctime?: string;
  /** A digest of all that is below a restored folder. Programs before 1.5.0 wrote none. */
  readonly tree?: string | undefined;
}

/** The node as verbs see it: its parts, and what a test sets or reads. */
export interface AgentState {
  readonly node: string;
  readonly world: World;
  readonly tasks: Tasks;
  readonly effects: Effects;
  readonly disks: Disks;
  /** Lower-case hex, as `hello` answers it. */
  readonly sha256: string;
  readonly version: string;
  /** Names of all verbs, sorted. */
  readonly known: string[];
  /** The node's own accounts, lines of /etc/passwd. */
  passwd: string;
  /** Account of the node to the text of its file in /etc/ssh/bascule-jump. */
  readonly jumpKeys: Map<string, string>;
  /** What restores were recorded, by `VMID-RUN`. */
  readonly records: Map<string, RestoreRecord>;
  /** How the node was set up, for `setup.facts`; files are sound unless said otherwise. */
  readonly setup: {
    permitRootLogin: string;
    sudo: string[];
    keyFingerprint: string;
    files: Record<string, 'missing' | 'writable'>;
  };
  /** How root logs in from outside and from other nodes, and who may use sudo and has a password. */
  readonly logins: AgentLogins;
  readonly log: AgentLogLine[];
  /** Addresses that answer its ping although the cluster misses the node behind them. */
  readonly answering: Set<string>;
  readonly outside: Outside;
  /** On which ports a running container listens. */
  readonly listens: (vmid: number) => readonly number[];
  /** What a post-install script does. */
  readonly script: (text: string, vmid: number) => ScriptEnd;
  /** Whole seconds since the epoch. */
  now(): number;
  /** Something in a container or on the node really changed. */
  happened(kind: string, id: string | number): void;
}

type RootLogin = 'no' | 'command' | 'key' | 'password';

export interface AgentLogins {
  outside: RootLogin;
  between: RootLogin;
  sudo: string[];
}

/** /etc/bascule-node.json as its owner means it. */
export interface AgentConfig {
  /** `"100-199"` or `205` */
  vmids: readonly (string | number)[];
  verbs: readonly string[];
  sudo: boolean;
  jump: readonly string[];
  /** Only scripts with these SHA-256 may run; any when missing. */
  scripts?: readonly string[];
  /** Data sets whose bind mounts the file verbs may work in. */
  binds?: readonly string[];
}

/** What stands in for running a script inside a container. */
export interface ScriptEnd {
  readonly exit: number;
  readonly stdout: string;
  readonly stderr: string;
  /** What the container still missed when it began: `it had no default route`. */
  readonly unready?: string;
}

/** One line of the node's syslog. */
export interface AgentLogLine {
  readonly id?: string;
  readonly verb?: string;
  readonly mode?: string;
  readonly vmid?: number;
  readonly user?: string;
  readonly outcome: string;
}

/** What a verb works with. `would`: this is a dry run, and commands that change something are only written down. */
export interface AgentCall {
  readonly agent: AgentState;
  readonly config: AgentConfig;
  readonly would?: { command: string[]; stdin: number }[];
  /** What followed the request. */
  readonly archive?: Buffer;
  /** What is to follow the answer. */
  readonly after: { archive?: Buffer };
}

export interface Verb {
  readonly needs: Checks;
  readonly may: Checks;
  readonly changes: boolean;
  /** An archive follows its request. */
  readonly archive?: boolean;
  readonly run: (args: never, call: AgentCall) => object | Promise<object>;
  readonly probe?: (args: never, call: AgentCall) => object;
}

/** A verb with its fields, so that what it runs gets them checked and typed. */
export function verb<Needs extends Checks, May extends Checks>(parts: {
  needs: Needs;
  may: May;
  changes?: boolean;
  archive?: boolean;
  run: (args: ArgsOf<Needs, May>, call: AgentCall) => object | Promise<object>;
  probe?: (args: ArgsOf<Needs, May>, call: AgentCall) => object;
}): Verb {
  return { changes: false, ...parts } as Verb;
}

export type Verbs = Readonly<Record<string, Verb>>;

/** Whether the node plays a program from before 1.3.0, which neither lists folders nor closes copies to others. */
export const isBefore130 = ({ agent }: AgentCall): boolean => /^1\.[0-2]\./.test(agent.version);

/** Whether it plays one from before 1.5.0, which takes the last name of a data set for the volume. */
export const isBefore150 = ({ agent }: AgentCall): boolean => /^1\.[0-4]\./.test(agent.version);
