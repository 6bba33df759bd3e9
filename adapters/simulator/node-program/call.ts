import type { AllowedMount, NodeAllowances } from '../../../src/core/node-program/node-allowances.ts';
import type { NextBoot } from '../../../src/core/node-program/node-updates.ts';
import type { ChangingVerbName, RawVerbAnswer, VerbArgs, VerbName } from '../../../src/core/verbs/index.ts';
import type { EffectLog, Faults } from '../cluster/faults.ts';
import type { SimulatedGuest } from '../cluster/state.ts';
import type { SimulatedTasks } from '../cluster/tasks.ts';
import type { World } from '../cluster/world.ts';
import type { SimulatedDisks } from '../disks/index.ts';
import type { OutsideNetwork } from './outside-network.ts';

/** The node records each restore, for a later probe or undo. */
export interface RestoreRecord {
  /** The path inside the guest is bytes. */
  readonly path: string;
  readonly overwrite: boolean;
  readonly stamp: string;
  readonly hideCopy?: boolean | undefined;
  readonly asLog?: boolean | undefined;
  /** The overwritten version was kept under another name. */
  readonly kept: boolean;
  /** The kept version had this mode before it was restricted to root. */
  readonly keptMode: number | undefined;
  /** The restore was made at this time, in epoch seconds. */
  readonly at: number;
  /** These change with the restored entry, and with anything below it. */
  readonly identity: string;
  readonly tree: string;
  isUndone?: true;
}

/** What verbs see of their node. Tests set or read its fields. */
export interface ProgramState {
  readonly node: string;
  readonly world: World;
  readonly tasks: SimulatedTasks;
  readonly effects: EffectLog;
  readonly faults: Faults;
  readonly disks: SimulatedDisks;
  /** The program's hash is lower-case hex, as `hello` answers it. */
  readonly sha256: string;
  readonly version: string;
  /** The names of all verbs, sorted. */
  readonly known: string[];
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
  readonly logins: ProgramLogins;
  readonly log: ProgramLogLine[];
  /** These addresses answer a ping although their node has left the cluster. */
  readonly answering: Set<string>;
  readonly outside: OutsideNetwork;
  /** Returns the ports on which a running container listens. */
  readonly listens: (vmid: number) => readonly number[];
  /** Stands in for running a post-install script. */
  readonly script: (text: string, vmid: number) => SimulatedScriptResult;
  /** Returns whole seconds since the epoch. */
  now(): number;
  /** Records that something in a container or on the node really changed. */
  happened(kind: string, id: string | number): void;
}

type RootLogin = 'no' | 'command' | 'key' | 'password';

export interface ProgramLogins {
  /** Root can log in this way from outside the cluster. */
  outside: RootLogin;
  /** Root can log in this way from other nodes. */
  between: RootLogin;
  /** These accounts may use sudo and have a password. */
  sudo: string[];
}

/** The content of /etc/bascule-node.json. */
export interface ProgramConfig {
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
  /** These lists are taken as sound: only the real program looks for faults in them. */
  siteScripts?: NodeAllowances['siteScripts'];
  units?: NodeAllowances['units'];
  mounts?: readonly Omit<AllowedMount, 'sha256'>[];
}

export interface SimulatedScriptResult {
  readonly exit: number;
  readonly stdout: string;
  readonly stderr: string;
  /** The container still lacked this when the script began, such as `it had no default route`. */
  readonly unready?: string;
}

/** Each call writes one such line to the node's syslog. */
export interface ProgramLogLine {
  readonly id?: string;
  readonly verb?: string;
  readonly mode?: string;
  readonly vmid?: number;
  readonly outcome: string;
}

/** Every verb gets this beside its arguments. */
export interface ProgramCall {
  readonly program: ProgramState;
  readonly config: ProgramConfig;
  /** Set if the call is about a VM, which root has allowed. */
  readonly vm?: SimulatedGuest | undefined;
  /** A verb calls this before its first change. A dry run ends there. */
  readonly beginChange: () => void;
  readonly isDryRun: boolean;
  /** This archive followed the request. */
  readonly archive?: Buffer;
  /** A verb puts here what is to follow its answer. */
  readonly after: { archive?: Buffer };
}

/** With `boot`, and with `bytes`, these verbs answer something else. */
type SecondAnswers = { 'update.list': NextBoot; 'file.pack': { bytes: number } };
type Answer<V extends VerbName> = RawVerbAnswer<V> | SecondAnswers[V & keyof SecondAnswers];
type Work<V extends VerbName, Result> = (args: VerbArgs<V>, call: ProgramCall) => Result;

/** The twin has every verb that is defined, with its answer, and with a probe if it can be a step. */
export type ProgramVerbs = {
  readonly [V in VerbName]: { readonly run: Work<V, Answer<V> | Promise<Answer<V>>> } & (V extends ChangingVerbName
    ? { readonly probe: Work<V, object> }
    : { readonly probe?: never });
};
