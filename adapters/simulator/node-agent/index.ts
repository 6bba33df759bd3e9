import type { Effects } from '../cluster/faults.ts';
import type { Tasks } from '../cluster/tasks.ts';
import type { World } from '../cluster/world.ts';
import type { Disks } from '../disks/index.ts';
import { badInput, bytesOf, encode, exits, Fault, fault, type Kind, oneLine } from './answer.ts';
import type {
  AgentCall,
  AgentConfig,
  AgentLogins,
  AgentLogLine,
  AgentState,
  RestoreRecord,
  ScriptEnd,
  Verb,
  Verbs,
} from './call.ts';
import { id as anId, checkedArgs, text } from './fields.ts';
import { type Outside, usualOutside } from './outside.ts';
import { allows } from './ranges.ts';

/** One answer of the program: what is on its standard output, and its exit code. */
export interface AgentAnswer {
  readonly stdout: string;
  readonly code: number;
  /** What follows the answer. */
  readonly archive?: Buffer;
}

const requestLimit = 262_144;
const configPath = '/etc/bascule-node.json';

/** The stand-in of bascule-node on one node. */
export class NodeAgent implements AgentState {
  readonly node: string;
  readonly world: World;
  readonly tasks: Tasks;
  readonly effects: Effects;
  readonly disks: Disks;
  /** Lower-case hex, as `hello` tells it. */
  sha256: string;
  /** As `hello` answers it; of an earlier release where a test says so. */
  version = '1.5.1';
  /** Undefined: the file is missing. */
  config: AgentConfig | undefined;
  /** What becomes of the command behind the key: `missing`, `no-sudo`. */
  helper: 'there' | 'missing' | 'no-sudo' = 'there';
  /** The node's own accounts, lines of /etc/passwd. */
  passwd =
    'root:x:0:0:root:/root:/bin/bash\nbascule:x:997:997::/var/lib/bascule:/bin/sh\nbascule-jump:x:998:998::/nonexistent:/usr/sbin/nologin\n';
  /** Account of the node to the text of its file in /etc/ssh/bascule-jump. */
  readonly jumpKeys = new Map<string, string>();
  /** What restores were recorded, by `VMID-RUN`. */
  readonly records = new Map<string, RestoreRecord>();
  /** How the node was set up, for `setup.facts`; files are sound unless said otherwise. */
  readonly setup: {
    permitRootLogin: string;
    sudo: string[];
    keyFingerprint: string;
    files: Record<string, 'missing' | 'writable'>;
  };
  readonly logins: AgentLogins = { outside: 'no', between: 'key', sudo: [] };
  readonly log: AgentLogLine[] = [];
  /** Addresses that answer its ping although the cluster misses the node behind them. */
  readonly answering = new Set<string>();
  /** What its containers see of the world around them. */
  readonly outside: Outside;
  listens: AgentState['listens'] = () => [22, 80];
  /** What a post-install script does. */
  script: (text: string, vmid: number) => ScriptEnd;
  readonly #verbs: Verbs;
  /** One call after the other. */
  #turn: Promise<unknown> = Promise.resolve();

  constructor(parts: {
    node: string;
    world: World;
    tasks: Tasks;
    effects: Effects;
    disks: Disks;
    sha256: string;
    verbs: Verbs;
    script: NodeAgent['script'];
    /** Of the bot's key. */
    keyFingerprint: string;
  }) {
    this.node = parts.node;
    this.world = parts.world;
    this.tasks = parts.tasks;
    this.effects = parts.effects;
    this.disks = parts.disks;
    this.sha256 = parts.sha256;
    this.script = parts.script;
    this.outside = usualOutside(parts.world);
    this.#verbs = parts.verbs;
    this.setup = {
      // sshd -T prints prohibit-password under its older name.
      permitRootLogin: 'without-password',
      sudo: ['(root) NOPASSWD: /usr/local/sbin/bascule-node ""'],
      keyFingerprint: parts.keyFingerprint,
      files: {},
    };
    this.config = { vmids: ['100-999999999'], verbs: this.known, sudo: true, jump: ['bascule-jump'] };
  }

  get known(): string[] {
    return Object.keys(this.#verbs).sort();
  }

  /** Whole seconds since the epoch. */
  now(): number {
    return Math.floor(this.world.clock.now() / 1000);
  }

  /** Something in a container or on the node really changed. */
  happened(kind: string, id: string | number): void {
    this.effects.add({ kind, id: String(id), node: this.node, by: 'bascule', at: this.world.clock.now() });
  }

  /** One call: the bytes of standard input in, the answer out. Never throws. */
  answer(input: Buffer): Promise<AgentAnswer> {
    this.#turn = this.#turn.then(() => this.#answer(input));
    return this.#turn as Promise<AgentAnswer>;
  }

  async #answer(input: Buffer): Promise<AgentAnswer> {
    const about: { id?: string; verb?: string; mode?: string; vmid?: number; user?: string } = {};
    try {
      const after: AgentCall['after'] = {};
      const result = await this.#handle(input, about, after);
      this.log.push({ ...about, outcome: 'ok' });
      return { stdout: encode({ v: 1, id: about.id, ok: true, result }), code: 0, ...after };
    } catch (error) {
      const { kind, what, why, next } = error instanceof Fault ? error : surprise(error);
      this.log.push({ ...about, outcome: kind });
      const answer = {
        v: 1,
        ...(about.id !== undefined && { id: about.id }),
        ok: false,
        error: { kind, what, why, next },
      };
      return { stdout: encode(answer), code: exits[kind] };
    }
  }

  #handle(
    input: Buffer,
    about: { id?: string; verb?: string; mode?: string; vmid?: number; user?: string },
    after: AgentCall['after'],
  ): object | Promise<object> {
    const { text: sent, archive } = framed(input);
    if (sent.length > requestLimit) badInput(`the request is larger than ${requestLimit} bytes`);
    const request = parsed(sent);
    for (const key of Object.keys(request).sort())
      if (!['v', 'id', 'verb', 'mode', 'args'].includes(key))
        badInput(`the request has an unknown field: ${oneLine(bytesOf(key))}`);
    if (request.v !== 1) badInput('v is not 1');
    about.id = anId('id', request.id);
    const name = text(/^([a-z]{2,12}(?:[.][a-z]{2,12}){0,2})$/, 'the name of a verb')('verb', request.verb);
    const found = Object.hasOwn(this.#verbs, name) ? this.#verbs[name]! : badInput(`there is no verb ${name}`);
    about.verb = name;
    const mode = Object.hasOwn(request, 'mode')
      ? text(/^(run|probe|dry-run)$/, 'run, probe or dry-run')('mode', request.mode)
      : 'run';
    about.mode = mode;
    if (!isObject(request.args)) return badInput('args is not an object');
    const args = checkedArgs(name, found.needs, found.may, request.args);
    if (typeof args.vmid === 'number') about.vmid = args.vmid;
    if (typeof args.user === 'string') about.user = args.user;
    return this.#judged(name, found, mode, args, { agent: this, after, ...(archive ? { archive } : {}) });
  }

  /** What the node's own config says comes before anything is looked at. */
  #judged(
    name: string,
    found: Verb,
    mode: string,
    args: Record<string, unknown>,
    parts: Omit<AgentCall, 'config'>,
  ): object | Promise<object> {
    const { config } = this;
    if (!config)
      return fault(
        'forbidden',
        'nothing was done',
        `${configPath} is missing`,
        'run what bascule setup node --script prints',
      );
    if (!config.verbs.includes(name))
      fault('forbidden', 'nothing was done', `this node does not allow ${name}`, `add it to verbs in ${configPath}`);
    if (typeof args.vmid === 'number' && !allows(config, args.vmid))
      fault(
        'forbidden',
        'nothing was done',
        `this node does not allow guest ${args.vmid}`,
        `add it to vmids in ${configPath}`,
      );
    const brings = found.archive === true && mode === 'run';
    if (brings !== (parts.archive !== undefined))
      badInput(brings ? `an archive must follow a run of ${name}` : `no archive belongs to a ${mode} of ${name}`);
    const call = { ...parts, config };
    if (mode === 'probe') {
      if (!found.probe) return badInput(`${name} changes nothing, so there is nothing to probe`);
      return found.probe(args as never, call);
    }
    if (!found.changes || mode !== 'dry-run') return found.run(args as never, call);
    const would: { command: string[]; stdin: number }[] = [];
    return Promise.resolve(found.run(args as never, { ...call, would })).then(() => ({ would }));
  }
}

function surprise(error: unknown): { kind: Kind; what: string; why: string; next: string } {
  console.error('the simulated bascule-node itself failed:', error);
  return {
    kind: 'internal',
    what: 'the call failed',
    why: oneLine(bytesOf(String(error))),
    next: 'report this with the line in syslog',
  };
}

/** A request that an archive follows begins with its own length: `+412` and a line break. */
export function framed(input: Buffer): { readonly text: Buffer; readonly archive?: Buffer } {
  if (input[0] !== 0x2b) return { text: input };
  const [head = '', digits = ''] = /^\+([0-9]{1,8})[^0-9]?/.exec(input.toString('latin1', 0, 10)) ?? [];
  if (digits === '' || Number(digits) > requestLimit) return badInput('the length of the request is missing after +');
  const end = head.length + Number(digits);
  return { text: input.subarray(head.length, end), archive: input.subarray(end) };
}

const isObject = (value: unknown): value is Record<string, unknown> =>
  value !== null && typeof value === 'object' && !Array.isArray(value);

function parsed(input: Buffer): Record<string, unknown> {
  const value = json(input);
  if (!isObject(value) || !sound(value, 8)) return badInput('it is not a JSON object');
  return value;
}

function json(input: Buffer): unknown {
  try {
    return JSON.parse(new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(input));
  } catch {
    return undefined; // told by the caller as no JSON object
  }
}

/** Not too deep, and no half characters. */
function sound(value: unknown, levels: number): boolean {
  if (typeof value === 'string') return value.isWellFormed();
  if (value === null || typeof value !== 'object') return true;
  return levels > 0 && Object.entries(value).every(([key, inner]) => key.isWellFormed() && sound(inner, levels - 1));
}
