import type { z } from 'zod';
import type { AuditFilter } from './audit-chain.ts';
import type { Card, Offer } from './card.ts';
import type { MenuEntry } from './chat.ts';
import type { Clock } from './clock.ts';
import type { ClusterReader, Guest, GuestDetail, VisibleCluster } from './cluster.ts';
import type { SeenCopies } from './copies.ts';
import type { Defaults } from './defaults.ts';
import type { Github } from './github.ts';
import type { Alerts, AlertWriter, Incident, TestSent } from './incident.ts';
import type { KeepOff } from './keep-off.ts';
import type { Severity } from './news.ts';
import type { NodeReader } from './nodes.ts';
import type { Person, RoleSource } from './person.ts';
import type { AnyIntent, Intent, Plan, PlanBody } from './plan.ts';
import type { HeldBack, Verdict } from './policy.ts';
import type { KeptRecords } from './records-kept.ts';
import type { AuditEntry, RequestRecord, RunRecord } from './request.ts';
import type { Enrolment } from './second-factors.ts';
import type { SystemName } from './systems.ts';
import type { BotHome, Site } from './where.ts';

export type { PlanBody } from './plan.ts';
export type { BotHome, Site } from './where.ts';

/**
 * read: looks only. routine, disruptive, destructive: changes a cluster, by rising harm.
 * control: changes only our own requests, runs and incidents (cancel, acknowledge); never touches a cluster.
 */
export type Risk = 'read' | 'routine' | 'disruptive' | 'destructive' | 'control';

/** Where completion values of an option come from. */
export type CompletionSource =
  | 'cluster'
  | 'node'
  | 'guest'
  | 'ct'
  | 'vm'
  | 'template'
  | 'storage'
  | 'replication'
  /** Of the guest in the option `vmid`. */
  | 'snapshot'
  | 'request'
  /** Open ones. */
  | 'incident'
  | 'person'
  /** Folders and files of the guest in the option `vmid`, where a node can be asked. */
  | 'path'
  /** Versions of the file in the options `vmid` and `path`. */
  | 'version'
  | 'command';

/** One `name:value` of a command. The schema reads text, since every platform sends text in the end. */
export interface Option<T = unknown> {
  readonly schema: z.ZodType<T, string | undefined>;
  readonly summary: string;
  readonly completes?: CompletionSource;
  /** A closed list of values, shown by the platforms. */
  readonly choices?: readonly string[];
  /**
   * What may follow an unquoted value. `line`: all up to the next option belongs to it, as in `reason:disk is full`.
   * `words`: as many words as can be read with it, as in `memory:4 GB`. By itself: nothing.
   */
  readonly takes?: 'line' | 'words';
  /** Somebody, and mostly whoever asks: a form fills them in. */
  readonly own?: true;
  /** `memory:2048`; `vmid:…` where a value could be somebody's guest. */
  readonly example?: string;
}

export type Options = Readonly<Record<string, Option>>;

/** The values of an options object after parsing. */
export type Values<O extends Options> = { readonly [K in keyof O]: O[K] extends Option<infer T> ? T : never };

/** What a command asks Proxmox for, beyond looking: the least a token needs. */
export interface Privileges {
  readonly path: '/vms' | '/storage' | '/nodes' | '/sdn/zones/localnetwork';
  readonly privileges: readonly string[];
  /** The major version that has or wants it, when not both. */
  readonly only?: 8 | 9;
  /** Wanted only where the guest is replicated. */
  readonly replicated?: true;
  /** What the command does without it, where it does not fail: `cannot download a missing template`. */
  readonly without?: string;
  /** No role has it unless an admin wants it: it loses work by its nature. */
  readonly onRequest?: true;
}

/**
 * What people type for a command out of habit: `pct start {vmid}`. `{vmid}` is one plain word for that option,
 * `"{schedule}"` any text, `*` a number that does not matter, `…` at the end anything (only where the command looks). What
 * does not fit whole is answered with a hint, since dropping a word would change the meaning.
 */
export type Alias = string | { readonly typed: string; readonly sets: Readonly<Record<string, string>> };

interface Described<O extends Options> {
  /**
   * `ct create`, noun first; a noun alone is a command without a verb. Plans, policies and the audit know it by this name,
   * so it never changes.
   */
  readonly name: string;
  /** A plainer name, shown instead; both can be typed. The file is named after what is shown: `handlers/ct/create.ts`. */
  readonly shownAs?: string;
  readonly aliases?: readonly Alias[];
  readonly privileges?: readonly Privileges[];
  /** At most 100 characters (Discord). */
  readonly summary: string;
  /** Without the root command: `ct create hostname:robotoff node:ovh1`. */
  readonly examples: readonly string[];
  readonly options: O;
  /** Bare words fill these options in order: `ct show 103` is `ct show vmid:103`. */
  readonly positional?: readonly (keyof O & string)[];
  /** Cedar action, `ct.create`. */
  readonly action: string;
  /** Answers hold addresses or keys: only the asker sees them. */
  readonly private?: boolean;
  /** False for commands that need no cluster (help, whoami, approval list …). Default true. */
  readonly needsCluster?: boolean;
}

/** Looks and answers. */
export interface ReadCommand<O extends Options = Options> extends Described<O> {
  readonly risk: 'read';
  /** Asked without options where several clusters could be meant, it asks each: the title of each answer becomes a line. */
  readonly everyCluster?: true;
  answer(options: Values<O>, context: ReadContext): Promise<Answered>;
}

/** An answer may offer commands as buttons. Who presses one is judged as if they had typed it. */
export type Answered = Card & { readonly offers?: readonly Offer[] };

/** Changes a cluster: plans, is approved, and then exactly the plan runs. */
export interface ChangeCommand<O extends Options = Options, I extends Intent = AnyIntent> extends Described<O> {
  readonly risk: 'routine' | 'disruptive' | 'destructive';
  /** Raise when the same options mean something else; approvals of older versions do not count. */
  readonly version: number;
  /** Looks, never touches. Throws Failed with the reason when it cannot be done. */
  plan(options: Values<O>, context: PlanContext<NoInfer<I>>): Promise<PlanBody<I>>;
  /** What people see before anyone approves; the pipeline adds what is missing and the buttons, and puts the request's id where `{run}` stands. */
  preview(plan: Plan<I>): Card;
  /** What people see when the run ended well; failures and undos are shown by the pipeline. */
  result(plan: Plan<I>, run: RunRecord): Answered;
  /** Whether `result` says in its own words what this line of a warning says, so that the card leaves the line out. */
  tellsItself?(plan: Plan<I>, warning: string): boolean;
  /** The command that ends what `result` says, on the same target: then `result` is asked again, with `run.over`. */
  readonly until?: string;
  /** For a result that may stop being true before that: `look` is asked for as long as the run's record is on `shelf`. */
  readonly watch?: {
    readonly shelf: string;
    look(plan: Plan<I>, context: LapseContext): Promise<Lapse | undefined>;
  };
}

/** What a result says is not true now. */
export interface Lapse {
  /** One code for each. A new one is posted as a new message. */
  readonly reasons: readonly string[];
  /** It is shown in place of the result. */
  readonly card: Answered;
  /** The title of that message once the lapse is over. */
  readonly resolved: string;
}

export interface LapseContext extends Pick<PlanContext, 'reader' | 'everything'> {
  /** What the last look found. */
  readonly before: Lapse | undefined;
}

/** Changes one of our own requests. */
export interface ControlCommand<O extends Options = Options> extends Described<O> {
  readonly risk: 'control';
  /** The option that holds the request's id; policy is asked about that request. */
  readonly request: keyof O & string;
  act(options: Values<O>, context: ControlContext): Promise<Card>;
}

/** Changes one of our own incidents, or posts where they are posted; policy is asked about the cluster. */
export interface AlertCommand<O extends Options = Options> extends Described<O> {
  readonly risk: 'control';
  /** The option that holds the incident's id; without one it acts on the cluster's alerts as such. */
  readonly incident?: keyof O & string;
  tell(options: Values<O>, context: AlertContext): Promise<Card>;
}

/** Switches something of the bot itself; policy is asked about the cluster, or about the bot where it is about all of them. */
export interface SwitchCommand<O extends Options = Options> extends Described<O> {
  readonly risk: 'control';
  turn(options: Values<O>, context: SwitchContext): Promise<Card>;
}

export type Command<O extends Options = Options> =
  | SwitchCommand<O>
  | ReadCommand<O>
  | ChangeCommand<O>
  | ControlCommand<O>
  | AlertCommand<O>;

/** What people read and type. */
export const shownName = ({ name, shownAs }: Pick<Described<Options>, 'name' | 'shownAs'>): string => shownAs ?? name;

export interface AskContext {
  readonly asker: Person;
  readonly clock: Clock;
  /** `/pve ` (with the blank) on Slack, `/` on Discord: stands before a command name in texts, `${root}ct list`. */
  readonly root: string;
  /** Zone of the cluster or, without one, of the bot: an IANA name for luxon. */
  readonly zone: string;
}

export interface Monitored {
  /** `systems.ignore`, in lower case. */
  readonly ignored: readonly string[];
  /** Seconds between two answers that say how a system is now, at most. */
  readonly every: Readonly<Record<SystemName, number>>;
}

export interface ReadContext extends AskContext {
  /** Only what the asker may see. Throws when the command has needsCluster false and reads it. */
  readonly reader: VisibleCluster;
  readonly sites: readonly Site[];
  readonly bot: BotHome;
  /** Commands the asker may run. */
  menu(): Promise<readonly MenuEntry[]>;
  /** Whether this command is among them. */
  mayRun(command: string): boolean;
  /** Whether the asker may take a Cedar action that looks, on the cluster without looking at details, or on this guest. */
  readonly may: (action: string, guest?: Guest) => boolean;
  /** What policy would answer that person here and now, if they gave this command, about this guest or any. */
  could(command: string, person: string, guest?: GuestDetail): Promise<Verdict>;
  readonly records: Records;
  /** Names of the configured clusters the asker may see. */
  readonly clusters: readonly string[];
  readonly defaults: Defaults;
  readonly github: Pick<Github, 'keys'>;
  /** Somebody's second factor, if they have one; nothing of its secret. */
  factor(person: string): Promise<Enrolment | undefined>;
  /** Looking at the nodes of this cluster; every method throws where there is no SSH access. */
  readonly nodes: NodeReader;
  readonly kept: KeptRecords;
  /** Incidents of the clusters and about the guests the asker may see. */
  readonly alerts: Alerts;
  /** Undefined: it is off for this cluster. */
  readonly monitoring?: Monitored;
  /** Where nothing may be changed now, as far as the asker may see it. */
  readonly holds: readonly ToldHold[];
  findPerson: FindPerson;
  /** Everybody listed or linked. */
  people(): Promise<readonly { readonly id: string; readonly name: string; readonly github?: string }[]>;
}

/**
 * Somebody by id, name or a mention of their account; `github` is from the config, or else from `person add`.
 * A mention of somebody who is not listed finds `<platform>:<id>`. Undefined: nobody.
 */
export type FindPerson = (
  text: string,
) => Promise<
  { readonly id: string; readonly name: string; readonly github?: string; readonly alias?: string } | undefined
>;

/** Epoch seconds, as monitoring saw it. */
export interface Outage {
  /** Its last sign of life. */
  readonly aliveAt?: number;
  /** HA has fenced the node since: it was reset, and its guests ended. */
  readonly fencedAt?: number;
}

export interface PlanContext<I extends Intent = AnyIntent> extends AskContext {
  /** Only what the asker may see. */
  readonly reader: VisibleCluster;
  /** Everything our token sees: for uniqueness checks only, never to be shown. */
  readonly everything: ClusterReader;
  readonly defaults: Defaults;
  readonly bot: BotHome;
  /** Names other requests have reserved ({@link Plan.reserves}); this request's own are not in it. */
  readonly reserved: ReadonlySet<string>;
  /** Plans of the other requests in this cluster that are approved or run, whoever asked: never to be shown. */
  underWay(): Promise<readonly Plan[]>;
  /** The approved plan, when planning again before the first step: keep its choices where they still hold. */
  readonly previous?: Plan<I>;
  /** It is there where a schedule asks. */
  readonly heldBack?: HeldBack;
  readonly nodes: NodeReader;
  readonly kept: KeptRecords;
  /** Those that Proxmox does not make, of all guests: only what concerns a guest of the plan may be shown. */
  readonly copies?: SeenCopies;
  /** Of a node that is away; undefined: monitoring has never missed it. */
  outage(node: string): Promise<Outage | undefined>;
  /** The nodes that an open alert says must stay off. */
  keptOff(): Promise<readonly KeepOff[]>;
  /** What was done before (`file undo`); only what the asker may see. */
  readonly records: Pick<Records, 'run' | 'request' | 'requests'>;
  readonly github: Pick<Github, 'keys'>;
  /** Somebody's second factor, if they have one; nothing of its secret. */
  factor(person: string): Promise<Enrolment | undefined>;
  /** What gives somebody roles, without those that everybody has. */
  rolesOf(person: string): Promise<readonly RoleSource[]>;
  findPerson: FindPerson;
  /** Everybody listed or linked, as schedules see them. */
  people(): Promise<readonly { readonly id: string; readonly name: string; readonly github?: string }[]>;
  /** Every configured cluster the asker may see, for plans that reach beyond one (`person remove`). */
  readonly clusters: readonly { readonly name: string; readonly reader: VisibleCluster; readonly nodes: NodeReader }[];
}

export interface ControlContext extends AskContext {
  readonly records: Records;
  /**
   * Cancels a request that has not started, stops a running one after its current step and undoes it, or
   * closes one whose result is unknown after a person has checked (other runs may use its guest again then).
   */
  cancel(id: string): Promise<'withdrawn' | 'stopping' | 'closed' | 'already-over'>;
  /** Says no for the asker to a request that waits; throws Failed when somebody was faster. */
  deny(id: string, reason?: string): Promise<void>;
  /** Counts a proof of the requester's for their waiting request; throws Failed when it is too late or not theirs. */
  prove(id: string): Promise<void>;
  readonly github: Pick<Github, 'keys' | 'signer'>;
}

/** Read-only mode: nothing is changed or approved. */
export interface Hold {
  /** Undefined: on every cluster. */
  readonly cluster?: string;
  /** Who switched it on; undefined: the config. */
  readonly by?: string;
  readonly reason: string;
  readonly at: number;
  /** Epoch ms; undefined: until somebody switches it off. */
  readonly until?: number;
}

/** `says`: who switched it on, why and until when, in one sentence. */
export type ToldHold = Hold & { readonly says: string };

export interface SwitchContext extends AskContext {
  /** Undefined: all of them. */
  readonly cluster: string | undefined;
  readonly readOnly: {
    /** What holds it at this moment. */
    readonly hold: ToldHold | undefined;
    on(reason: string, until: number | undefined): Promise<void>;
    /** False: nobody had switched it on for just that. */
    off(reason: string): Promise<boolean>;
  };
  /** Runs under way. */
  readonly running: number;
}

export interface AlertContext extends AskContext {
  readonly cluster: string;
  /** Throws when the command names no incident. */
  readonly incident: Incident;
  readonly writer: AlertWriter;
  /** Posts a test alert wherever a real one of that severity would go. */
  test(severity: Severity): Promise<readonly TestSent[]>;
}

/** Reading what the bot remembers; only what the asker may see. */
export interface Records {
  requests(filter: {
    readonly states?: readonly RequestRecord['state'][];
    readonly limit?: number;
  }): Promise<readonly RequestRecord[]>;
  /** Throws not-found with a hint. */
  request(id: string): Promise<RequestRecord>;
  run(id: string): Promise<RunRecord>;
  /** Everything joined by one id, of a request or of a message that never became one, or by a record's number; oldest first. */
  audit(id: string): Promise<readonly AuditEntry[]>;
  /** Newest first. */
  search(filter: AuditFilter): Promise<readonly AuditEntry[]>;
}

/** Gives a command the exact types of its options, and of the intent of its plans. */
export function defineCommand<O extends Options>(command: ReadCommand<O>): ReadCommand<O>;
export function defineCommand<O extends Options, I extends Intent = AnyIntent>(
  command: ChangeCommand<O, I>,
): ChangeCommand<O, I>;
export function defineCommand<O extends Options>(command: ControlCommand<O>): ControlCommand<O>;
export function defineCommand<O extends Options>(command: AlertCommand<O>): AlertCommand<O>;
export function defineCommand<O extends Options>(command: SwitchCommand<O>): SwitchCommand<O>;
export function defineCommand(command: Command): Command {
  return command;
}
