import { SCRIPT_RUNNING_VERBS } from '../../../src/core/script-stop.ts';
import { toSeconds } from '../../../src/core/time-units.ts';
import { isReadingVerb, isVerb, type VerbName } from '../../../src/core/verbs/index.ts';
import type { EffectLog } from '../cluster/faults.ts';
import type { SimulatedTasks } from '../cluster/tasks.ts';
import type { World } from '../cluster/world.ts';
import type { SimulatedDisks } from '../disks/index.ts';
import { AgentFault, badInput, encodeAnswer, FAULT_EXIT_CODES, fault, oneLine, utf8Bytes } from './answer.ts';
import type {
  AgentCall,
  AgentConfig,
  AgentLogins,
  AgentLogLine,
  AgentState,
  AgentVerb,
  AgentVerbs,
  RestoreRecord,
  ScriptResult,
} from './call.ts';
import * as field from './fields.ts';
import { allowedVm } from './guest-agent.ts';
import { defaultOutsideNetwork, type OutsideNetwork } from './outside-network.ts';
import { mayTouch } from './vmid-ranges.ts';

export interface AgentAnswer {
  readonly stdout: string;
  readonly code: number;
  /** This follows the answer on standard output. */
  readonly archive?: Buffer;
}

const REQUEST_LIMIT = 262_144;
const CONFIG_PATH = '/etc/bascule-node.json';
const REQUEST_DEPTH = 8;
const REQUEST_KEYS = ['v', 'id', 'verb', 'mode', 'args'];

const aVerb = field.aText(/^([a-z]{2,12}(?:[.][a-z]{2,12}){0,2})$/, 'the name of a verb');
const aMode = field.aText(/^(run|probe|dry-run|stop)$/, 'run, probe, dry-run or stop');

/** The log line says what a call was about. Each field is set as soon as it has passed its check. */
interface LoggedFields {
  id?: string;
  verb?: string;
  mode?: string;
  vmid?: number;
  user?: string;
}

/** Simulates bascule-node on one node. `AgentState` describes the fields that verbs see. */
export class NodeAgent implements AgentState {
  readonly node: string;
  readonly world: World;
  readonly tasks: SimulatedTasks;
  readonly effects: EffectLog;
  readonly disks: SimulatedDisks;
  sha256: string;
  /** A test may set the version of an earlier release, and the verbs then behave as they did. */
  version = '1.11.1';
  vzdumpProgress: AgentState['vzdumpProgress'];
  /** This is undefined when /etc/bascule-node.json is missing. */
  config: AgentConfig | undefined;
  /** A test may make the forced command of the bot's key fail: the program is missing, or sudo refuses it. */
  helper: 'there' | 'missing' | 'no-sudo' = 'there';
  passwd =
    'root:x:0:0:root:/root:/bin/bash\nbascule:x:997:997::/var/lib/bascule:/bin/sh\nbascule-jump:x:998:998::/nonexistent:/usr/sbin/nologin\n';
  readonly jumpKeys = new Map<string, string>();
  readonly records = new Map<string, RestoreRecord>();
  readonly setup: AgentState['setup'];
  readonly logins: AgentLogins = { outside: 'no', between: 'key', sudo: [] };
  readonly log: AgentLogLine[] = [];
  readonly answering = new Set<string>();
  readonly outside: OutsideNetwork;
  listens: AgentState['listens'] = () => [22, 80];
  script: (text: string, vmid: number) => ScriptResult;
  readonly #verbs: AgentVerbs;
  /** Calls run one after the other. */
  #lastCall: Promise<unknown> = Promise.resolve();

  constructor(parts: {
    node: string;
    world: World;
    tasks: SimulatedTasks;
    effects: EffectLog;
    disks: SimulatedDisks;
    sha256: string;
    verbs: AgentVerbs;
    script: NodeAgent['script'];
    /** This is the fingerprint of the bot's key. */
    keyFingerprint: string;
  }) {
    this.node = parts.node;
    this.world = parts.world;
    this.tasks = parts.tasks;
    this.effects = parts.effects;
    this.disks = parts.disks;
    this.sha256 = parts.sha256;
    this.script = parts.script;
    this.outside = defaultOutsideNetwork(parts.world);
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

  now(): number {
    return Math.floor(toSeconds(this.world.clock.now()));
  }

  happened(kind: string, id: string | number): void {
    this.effects.add({ kind, id: String(id), node: this.node, by: 'bascule', at: this.world.clock.now() });
  }

  /** Answers the bytes of one call's standard input. It never throws. */
  answer(input: Buffer): Promise<AgentAnswer> {
    this.#lastCall = this.#lastCall.then(() => this.#answer(input));
    return this.#lastCall as Promise<AgentAnswer>;
  }

  async #answer(input: Buffer): Promise<AgentAnswer> {
    const logged: LoggedFields = {};
    try {
      const after: AgentCall['after'] = {};
      const result = await this.#handle(input, logged, after);
      this.log.push({ ...logged, outcome: 'ok' });
      return { stdout: encodeAnswer({ v: 1, id: logged.id, ok: true, result }), code: 0, ...after };
    } catch (error) {
      const { kind, what, why, next, code } = error instanceof AgentFault ? error : internalFailure(error);
      this.log.push({ ...logged, outcome: kind });
      const answer: Record<string, unknown> = { v: 1, ok: false, error: { kind, what, why, next, ...code } };
      if (logged.id !== undefined) answer['id'] = logged.id;
      return { stdout: encodeAnswer(answer), code: FAULT_EXIT_CODES[kind] };
    }
  }

  #handle(input: Buffer, logged: LoggedFields, after: AgentCall['after']): ReturnType<AgentVerb['run']> {
    const { text: requestText, archive } = splitRequestAndArchive(input);
    if (requestText.length > REQUEST_LIMIT) badInput(`the request is larger than ${REQUEST_LIMIT} bytes`);
    const request = parseRequest(requestText);
    for (const key of Object.keys(request).sort())
      if (!REQUEST_KEYS.includes(key)) badInput(`the request has an unknown field: ${oneLine(utf8Bytes(key))}`);
    if (request.v !== 1) badInput('v is not 1');
    logged.id = field.anId('id', request.id);
    const name = aVerb('verb', request.verb);
    if (!isVerb(name) || !Object.hasOwn(this.#verbs, name))
      return badInput(`there is no verb ${name}`, { reason: 'unknown-verb' });
    const verb: AgentVerb = this.#verbs[name];
    logged.verb = name;
    const mode = Object.hasOwn(request, 'mode') ? aMode('mode', request.mode) : 'run';
    logged.mode = mode;
    if (!isObject(request.args)) return badInput('args is not an object');
    const args = field.checkedArgs(name, verb.needs, verb.may, request.args);
    if (typeof args.vmid === 'number') logged.vmid = args.vmid;
    if (typeof args.user === 'string') logged.user = args.user;
    return this.#authorizeAndRun(name, verb, mode, args, { agent: this, after, archive });
  }

  /** The node's own config is checked before the verb reads anything. */
  #authorizeAndRun(
    name: VerbName,
    verb: AgentVerb,
    mode: string,
    args: Record<string, unknown>,
    parts: Omit<AgentCall, 'config'>,
  ): ReturnType<AgentVerb['run']> {
    const { config } = this;
    if (!config)
      return fault(
        'forbidden',
        'nothing was done',
        `${CONFIG_PATH} is missing`,
        'run what bascule setup node --script prints',
      );
    if (!config.verbs.includes(name))
      fault('forbidden', 'nothing was done', `this node does not allow ${name}`, `add it to verbs in ${CONFIG_PATH}`, {
        reason: 'verb-not-allowed',
      });
    if (typeof args.vmid === 'number' && !mayTouch(config, args.vmid))
      fault(
        'forbidden',
        'nothing was done',
        `this node does not allow guest ${args.vmid}`,
        `add it to vmids in ${CONFIG_PATH}`,
      );
    const needsArchive = verb.archive === true && mode === 'run';
    const hasArchive = parts.archive !== undefined;
    if (needsArchive && !hasArchive) badInput(`an archive must follow a run of ${name}`);
    if (hasArchive && !needsArchive) badInput(`no archive belongs to a ${mode} of ${name}`);
    const call = { ...parts, config, vm: allowedVm(this, config, name, Number(args.vmid)) };
    if (mode === 'probe') {
      if (!verb.probe) return badInput(`${name} changes nothing, so there is nothing to probe`);
      return verb.probe(args as never, call);
    }
    // Simulated scripts end at once.
    if (mode === 'stop')
      return SCRIPT_RUNNING_VERBS.includes(name) ? { running: false } : badInput(`${name} cannot be stopped`);
    if (isReadingVerb(name) || mode !== 'dry-run') return verb.run(args as never, call);
    const would: { command: string[]; stdin: number }[] = [];
    return Promise.resolve(verb.run(args as never, { ...call, would })).then(() => ({ would }));
  }
}

function internalFailure(error: unknown): AgentFault {
  console.error('the simulated bascule-node itself failed:', error);
  return new AgentFault(
    'internal',
    'the call failed',
    oneLine(utf8Bytes(String(error))),
    'report this with the line in syslog',
  );
}

/** A request that an archive follows begins with its own length: `+412` and a line break. */
export function splitRequestAndArchive(input: Buffer): { readonly text: Buffer; readonly archive?: Buffer } {
  if (input[0] !== 0x2b) return { text: input };
  const [head = '', digits = ''] = /^\+([0-9]{1,8})[^0-9]?/.exec(input.toString('latin1', 0, 10)) ?? [];
  if (digits === '' || Number(digits) > REQUEST_LIMIT) return badInput('the length of the request is missing after +');
  const end = head.length + Number(digits);
  return { text: input.subarray(head.length, end), archive: input.subarray(end) };
}

const isObject = (value: unknown): value is Record<string, unknown> =>
  value !== null && typeof value === 'object' && !Array.isArray(value);

function parseRequest(input: Buffer): Record<string, unknown> {
  const value = tryParseJson(input);
  if (!isObject(value) || !isWellFormed(value, REQUEST_DEPTH)) return badInput('it is not a JSON object');
  return value;
}

function tryParseJson(input: Buffer): unknown {
  try {
    return JSON.parse(new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(input));
  } catch {
    return undefined; // The caller reports that this is not a JSON object.
  }
}

/** A value may not be nested deeper than `levels`, nor contain a lone surrogate. */
function isWellFormed(value: unknown, levels: number): boolean {
  if (typeof value === 'string') return value.isWellFormed();
  if (value === null || typeof value !== 'object') return true;
  return (
    levels > 0 && Object.entries(value).every(([key, inner]) => key.isWellFormed() && isWellFormed(inner, levels - 1))
  );
}
