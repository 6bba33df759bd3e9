import type { NodeAllowances } from '../../../src/core/node-allowances.ts';
import type { NextBoot } from '../../../src/core/node-updates.ts';
import { isVersionBefore } from '../../../src/core/old-programs/version.ts';
import type { RawVerbAnswer, VerbArgs, VerbName } from '../../../src/core/verbs/index.ts';
import type { EffectLog } from '../cluster/faults.ts';
import type { SimulatedGuest } from '../cluster/state.ts';
import type { SimulatedTasks } from '../cluster/tasks.ts';
import type { World } from '../cluster/world.ts';
import type { SimulatedDisks } from '../disks/index.ts';
import type { ArgsOf, FieldChecks } from './fields.ts';
import type { OutsideNetwork } from './outside-network.ts';

/** The node records each restore, for a later probe or undo. */
export interface RestoreRecord {
  readonly from: string;
  readonly overwrite: boolean;
  readonly stamp: string;
  /** Records from before 1.5.0 lack this. */
  readonly dataset?: string | undefined;
  readonly volume: string;
  readonly point: string;
  readonly target: string;
  /** The overwritten version was kept under another name. */
  readonly kept: boolean;
  /** The kept version had this mode before it was restricted to root. */
  readonly keptMode?: number | undefined;
  readonly state: 'begun' | 'done' | 'undoing' | 'undone';
  /** The restore was made at this time, in epoch seconds. */
  readonly at: number;
  readonly ino?: number;
  readonly ctime?: string;
  /** This digest covers everything below a restored folder. Programs before 1.5.0 wrote none. */
  readonly tree?: string | undefined;
}

/** This is what verbs see of their node. Tests set or read its fields. */
export interface AgentState {
  readonly node: string;
  readonly world: World;
  readonly tasks: SimulatedTasks;
  readonly effects: EffectLog;
  readonly disks: SimulatedDisks;
  /** The program's hash is lower-case hex, as `hello` answers it. */
  readonly sha256: string;
  readonly version: string;
  /** These are the names of all verbs, sorted. */
  readonly known: string[];
  /** This is the text of the node's /etc/passwd. */
  passwd: string;
  /** Each jump account has the text of its file in /etc/ssh/bascule-jump. */
  readonly jumpKeys: Map<string, string>;
  /** While this is set, reading a vzdump file stands at so many bytes. */
  vzdumpProgress?: { read: number; total: number } | undefined;
  /** Restores are recorded under the key `VMID-RUN`. */
  readonly records: Map<string, RestoreRecord>;
  /** `setup.facts` reports this. A file that `files` does not name is in order. */
  readonly setup: {
    permitRootLogin: string;
    sudo: string[];
    keyFingerprint: string;
    files: Record<string, 'missing' | 'writable'>;
  };
  readonly logins: AgentLogins;
  readonly log: AgentLogLine[];
  /** These addresses answer a ping although their node has left the cluster. */
  readonly answering: Set<string>;
  readonly outside: OutsideNetwork;
  /** Returns the ports on which a running container listens. */
  readonly listens: (vmid: number) => readonly number[];
  /** Stands in for running a post-install script. */
  readonly script: (text: string, vmid: number) => ScriptResult;
  /** Returns whole seconds since the epoch. */
  now(): number;
  /** Records that something in a container or on the node really changed. */
  happened(kind: string, id: string | number): void;
}

type RootLogin = 'no' | 'command' | 'key' | 'password';

export interface AgentLogins {
  /** Root can log in this way from outside the cluster. */
  outside: RootLogin;
  /** Root can log in this way from other nodes. */
  between: RootLogin;
  /** These accounts may use sudo and have a password. */
  sudo: string[];
}

/** This is the content of /etc/bascule-node.json. */
export interface AgentConfig {
  /** Each entry is a range such as `"100-199"`, or one guest such as `205`. */
  vmids: readonly (string | number)[];
  /** Accounts, keys and files may be touched in these VMs. */
  vms?: readonly string[];
  verbs: readonly string[];
  sudo: boolean;
  jump: readonly string[];
  /** Only scripts with these SHA-256 may run. Without the list, any may. */
  scripts?: readonly string[];
  /** `hello` reports these two. Only the real program has their guards. */
  privileged?: readonly string[];
  jumpToNodes?: boolean;
  /** The file verbs may work in bind mounts on these data sets. */
  binds?: readonly string[];
  /** These two lists are taken as sound: only the real program looks for faults in them. */
  siteScripts?: NodeAllowances['siteScripts'];
  units?: NodeAllowances['units'];
}

export interface ScriptResult {
  readonly exit: number;
  readonly stdout: string;
  readonly stderr: string;
  /** The container still lacked this when the script began, such as `it had no default route`. */
  readonly unready?: string;
}

/** Each call writes one such line to the node's syslog. */
export interface AgentLogLine {
  readonly id?: string;
  readonly verb?: string;
  readonly mode?: string;
  readonly vmid?: number;
  readonly user?: string;
  readonly outcome: string;
}

/** Every verb gets this beside its arguments. */
export interface AgentCall {
  readonly agent: AgentState;
  readonly config: AgentConfig;
  /** This is set if the call is about a VM, which root has allowed. */
  readonly vm?: SimulatedGuest | undefined;
  /** This is set in a dry run, and collects the commands that would have changed something. */
  readonly would?: { command: string[]; stdin: number }[];
  /** This archive followed the request. */
  readonly archive?: Buffer;
  /** A verb puts here what is to follow its answer. */
  readonly after: { archive?: Buffer };
}

export interface AgentVerb<Needs = FieldChecks, May = FieldChecks, Answer = object, Args = never> {
  /** These fields are required. */
  readonly needs: Needs;
  /** These fields are optional. */
  readonly may: May;
  /** An archive follows its request. */
  readonly archive?: boolean;
  /** A dry run needs no answer. */
  readonly run: (args: Args, call: AgentCall) => Answer | undefined | Promise<Answer | undefined>;
  readonly probe?: (args: Args, call: AgentCall) => object;
}

/** Defines a verb so that the arguments of `run` and `probe` get the types of its fields. */
export const defineVerb = <Needs extends FieldChecks, May extends FieldChecks, Answer>(
  verb: AgentVerb<Needs, May, Answer, NoInfer<ArgsOf<Needs, May>>>,
) => verb;

type ChecksOf<Args, IsOptional> = {
  readonly [Name in keyof Args as (undefined extends Args[Name] ? true : false) extends IsOptional
    ? Name
    : never]-?: FieldChecks[string];
};

/** With `boot`, and with `bytes`, these verbs answer something else. */
type SecondAnswers = { 'update.list': NextBoot; 'file.pack': { bytes: number } };

/** The twin has every verb that is defined, with its fields and its answer. */
export type AgentVerbs = {
  readonly [V in VerbName]: AgentVerb<
    ChecksOf<VerbArgs<V>, false>,
    ChecksOf<VerbArgs<V>, true>,
    RawVerbAnswer<V> | SecondAnswers[V & keyof SecondAnswers]
  >;
};

/** A program from before 1.3.0 neither lists folders nor restricts copies to root. */
export const isBefore130 = ({ agent }: AgentCall): boolean => isVersionBefore(agent.version, '1.3.0');

/** A program from before 1.5.0 identifies a volume by the last part of its data set's name. */
export const isBefore150 = ({ agent }: AgentCall): boolean => isVersionBefore(agent.version, '1.5.0');

export const isBefore190 = ({ agent }: AgentCall): boolean => isVersionBefore(agent.version, '1.9.0');
