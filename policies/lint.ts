import type { PolicyJson } from '@cedar-policy/cedar-wasm/nodejs';
import type { Circumstances, Question, Resource } from '../src/core/policy.ts';
import { cedar } from './cedar.ts';
import { type Known, strangers } from './names.ts';
import { MOST_VOTES, withEverything } from './needs.ts';
import type { Policy } from './read.ts';
import { type BuiltIn, groupsOf } from './schema.ts';
import { concerns, countedRoles, type Mentions, mentioned } from './shape.ts';
import { actionUid, contextFor, entitiesFor, principalUid, resourceUid } from './world.ts';

/** Something that is valid and yet hardly meant. */
export interface Remark {
  readonly file: string;
  readonly line: number;
  readonly policy: string;
  readonly says: string;
}

export interface Linted {
  readonly policies: readonly Policy[];
  /** Of these files only: the shipped policies are held together by tests. */
  readonly files: readonly string[];
  readonly roles: ReadonlyMap<string, readonly string[]>;
  readonly actions: readonly BuiltIn[];
  readonly known: Known;
  /** Name under which the schema was parsed. */
  readonly schema: string;
}

/** Questions made up for one policy before it is called useless; most show their use within a dozen. */
const QUESTIONS = 1000;

/**
 * Looks for policies that change no answer, and for permits that nothing limits. Cedar itself finds only what cannot
 * be true by its types. Here every policy is asked questions made of its own words (its roles, tags, channels, times),
 * and what counts is whether any answer would be another one without it. That is a search and no proof, so what it
 * finds are remarks, never refusals.
 */
export function lint({ policies, files, roles, actions, known, schema }: Linted): readonly Remark[] {
  // With every policy turned into a permit, one answer names all that apply, forbids included.
  const turned = Object.fromEntries(
    policies.map(({ id, json }) => [id, { ...json, effect: 'permit' } as unknown as PolicyJson]),
  );
  const name = `${schema}/lint`;
  const ready = cedar().preparsePolicySet(name, { staticPolicies: turned });
  if (ready.type === 'failure') throw new Error(ready.errors.map(({ message }) => message).join('; '));
  const effects = new Map(policies.map(({ id, json }) => [id, json.effect]));
  const applying = (question: Question): readonly string[] => {
    const answer = cedar().statefulIsAuthorized({
      principal: principalUid(question.person),
      action: actionUid(question.action),
      resource: resourceUid(question.resource),
      entities: entitiesFor(question, roles),
      context: contextFor(question.context, roles.keys()),
      preparsedSchemaName: schema,
      preparsedPolicySetId: name,
    });
    return answer.type === 'success' ? answer.response.diagnostics.reason : [];
  };
  const schedules = policies
    .map(({ json }) => mentioned(json))
    .flatMap((words) => words.entities('Automation').map((name) => ({ name, words })));
  return policies
    .filter(({ file }) => files.includes(file))
    .flatMap((policy) => {
      const { file, line, id, json } = policy;
      const imagined = () => new Imagined(json, roles, actions, schedules);
      const found = [
        unlimited(json),
        ...strangers(json, known),
        immovable(policy, applying, imagined(), [...roles.keys()]) ?? useless(policy, effects, applying, imagined()),
      ];
      return found.flatMap((says) => (says === undefined ? [] : [{ file, line, policy: id, says }]));
    });
}

function unlimited({ effect, principal, action, resource, conditions }: PolicyJson): string | undefined {
  if (effect !== 'permit' || conditions.length > 0) return undefined;
  const anybody = principal.op === 'All' || (principal.op === 'is' && principal.in === undefined);
  const anything = resource.op === 'All' || (resource.op === 'is' && resource.in === undefined);
  const looking = new Set(['read', 'help', 'whoami']);
  const harmless = action.op !== 'All' && !concerns(action, new Set(['changes', ...groupsOf('destructive')]));
  if (anybody && !(harmless && concerns(action, looking)))
    return 'permits this to everybody, also to people without any role: name who, principal in Role::"…"';
  if (anything && !harmless)
    return 'permits every change to everything: limit it to actions, to a cluster, or by a when { … }';
  return undefined;
}

/** A forbid that more approvals would lift, but only more than are ever counted. */
function immovable(
  { id, json }: Policy,
  applying: (question: Question) => readonly string[],
  imagined: Imagined,
  roles: readonly string[],
): string | undefined {
  if (json.effect !== 'forbid' || !JSON.stringify(json.conditions).includes('"approv')) return undefined;
  const votes = (count: number) => ({
    approvers: count,
    approvals: Object.fromEntries(roles.map((role) => [role, count])),
  });
  for (let asked = 0; asked < QUESTIONS / 10; asked += 1) {
    const question = imagined.question();
    const everything = withEverything({ ...question.context, ...votes(0) }, roles);
    const applies = (context: Circumstances) => applying({ ...question, context }).includes(id);
    if (applies(everything) && !applies({ ...everything, ...votes(1000) }))
      return `no approvals lift it: it wants more than ${MOST_VOTES}, and no more are ever counted`;
  }
  return undefined;
}

/** Why no answer would change without it, or nothing when one was found that would. */
function useless(
  { id }: Policy,
  effects: ReadonlyMap<string, string>,
  applying: (question: Question) => readonly string[],
  imagined: Imagined,
): string | undefined {
  const mine = effects.get(id);
  let hits = 0;
  const beside = new Map<string, number>();
  for (let asked = 0; asked < QUESTIONS; asked += 1) {
    const all = applying(imagined.question());
    if (!all.includes(id)) continue;
    hits += 1;
    const others = all.filter((other) => other !== id);
    const forbids = others.filter((other) => effects.get(other) === 'forbid');
    const permits = others.filter((other) => effects.get(other) === 'permit');
    if (forbids.length === 0 && (mine === 'permit' ? permits.length === 0 : permits.length > 0)) return undefined;
    for (const other of mine === 'permit' ? [...forbids, ...permits] : forbids)
      beside.set(other, (beside.get(other) ?? 0) + 1);
  }
  if (hits === 0) return 'no question was found that it applies to: look at its conditions, and at the names in them';
  const always = [...beside].filter(([, times]) => times === hits).map(([other]) => other);
  if (mine === 'forbid' && always.length === 0) return 'forbids only what nobody is permitted anyway';
  const by = always.length > 0 ? always.join(', ') : [...beside.keys()].join(', ');
  const what = mine === 'forbid' ? 'forbids only what is forbidden anyway' : 'changes no answer';
  return `${what}; the answers come from ${by}`;
}

/** One of the bot's own schedules, with the words of a policy that names it. */
interface Schedule {
  readonly name: string;
  readonly words: Mentions;
}

/** Questions made of the words of one policy. The same ones each time, so that a remark stays until it is mended. */
class Imagined {
  readonly #words: Mentions;
  readonly #counted: readonly string[];
  readonly #roles: ReadonlyMap<string, readonly string[]>;
  readonly #actions: readonly BuiltIn[];
  readonly #schedules: readonly Schedule[];
  #seed = 1;

  constructor(
    policy: PolicyJson,
    roles: ReadonlyMap<string, readonly string[]>,
    actions: readonly BuiltIn[],
    schedules: readonly Schedule[],
  ) {
    this.#words = mentioned(policy);
    this.#counted = countedRoles(policy);
    const about = policy.principal.op === 'is' && policy.principal.entity_type === 'Automation';
    const named = this.#words.entities('Automation');
    this.#schedules = schedules.filter(({ name }) => about || named.includes(name));
    this.#roles = roles;
    const concerned = actions.filter(({ action, risk }) =>
      concerns(policy.action, new Set([action, ...groupsOf(risk)])),
    );
    const often = concerned.filter(({ action }) => this.#words.entities('Action').includes(action));
    // An action named in a condition would be met too rarely among all.
    this.#actions =
      often.length > 0 && often.length < concerned.length ? [...concerned, ...often.flatMap(many)] : concerned;
  }

  question(): Question {
    const schedule = this.#chance(2) ? this.#of(this.#schedules) : undefined;
    // A schedule may do next to nothing; what it is asked about is mostly that.
    const its = this.#actions.filter(({ action }) => schedule?.words.entities('Action').includes(action));
    const { action, risk, on } = this.#of(its) ??
      this.#of(this.#actions) ?? { action: 'help', risk: 'read', on: ['Bot'] as const };
    // An admin at noon, and nearly every yes there is: otherwise some other rule forbids it nearly always.
    const all = this.#chance(3);
    const person = schedule ? { id: schedule.name, roles: [], automation: schedule.name } : this.#person(all);
    const context = this.#context(risk, all);
    const riskCodes = [...context.riskCodes, ...(schedule?.words.texts('riskCodes') ?? [])];
    const resource = this.#resource(this.#of(on) ?? 'Bot', person.id);
    return { person, action, resource, context: { ...context, riskCodes } };
  }

  #person(all: boolean): Question['person'] {
    const id = this.#of(['somebody', ...this.#words.entities('Person')])!;
    if (all) return { id, roles: [this.#of(['admin', ...this.#words.entities('Role')])!] };
    return { id, roles: this.#chance(6) ? [] : [this.#role()] };
  }

  #role(): string {
    return this.#of([...this.#words.entities('Role'), ...this.#roles.keys()])!;
  }

  #resource(type: Resource['type'], asker: string): Resource {
    const place = this.#of([...this.#words.entities('Guest'), ...this.#words.entities('Node')]) ?? '';
    const named = this.#of(['a cluster', ...this.#words.entities('Cluster'), place.split('/')[0] || 'a cluster'])!;
    const cluster = this.#text('cluster', named);
    const node = this.#text('node', place.split('/')[1] || 'pve1');
    const name = this.#text('name', 'web');
    if (type === 'Bot') return { type };
    if (type === 'Cluster') return { type, cluster: this.#text('name', cluster) };
    if (type === 'Node') return { type, cluster, node: this.#text('name', node) };
    if (type === 'Request') {
      const requester = this.#chance(3) ? asker : this.#text('requester', 'another');
      const command = this.#text('command', 'ct stop');
      return {
        type,
        cluster,
        id: 'r',
        requester,
        command,
        action: this.#text('action', 'ct.stop'),
        risk: this.#text('risk', 'disruptive'),
        guests: [
          {
            vmid: this.#number('vmids', 100),
            pool: this.#text('pools', ''),
            tags: [...this.#some('tags'), ...this.#some('sharedTags')],
          },
        ],
        person: this.#of([asker, this.#text('person', '')])!,
      };
    }
    const vmid = this.#number('vmid', Number(place.split('/')[1]) || 100);
    const pool = this.#text('pool', '');
    const tags = this.#some('tags');
    return { type, cluster, vmid, name, node, tags, ...(pool ? { pool } : {}), protected: this.#chance(2) };
  }

  #context(risk: string, all: boolean): Circumstances {
    const approvals: Record<string, number> = {};
    const approvers = all ? 3 : this.#of([0, 1, 2, 3])!;
    // People vote, not roles: whoever is an admin counts as an operator too.
    for (let n = 0; n < approvers; n += 1)
      for (const role of all ? this.#roles.keys() : (this.#roles.get(this.#role()) ?? []))
        approvals[role] = (approvals[role] ?? 0) + 1;
    // What the policy itself counts is what may be missing.
    if (all) for (const role of this.#counted) if (this.#chance(2)) approvals[role] = this.#of([0, 1])!;
    const yes = (): boolean => (all ? !this.#chance(6) : this.#chance(2));
    return {
      platform: this.#text('platform', 'slack'),
      channel: this.#text('channel', 'C0'),
      risk,
      riskCodes: this.#some('riskCodes'),
      sizes: {
        cores: this.#number('cores', 0),
        memoryMiB: this.#number('memoryMiB', 0),
        diskGiB: this.#number('diskGiB', 0),
      },
      weekday: Math.min(7, Math.max(1, this.#number('weekday', all ? 3 : this.#of([1, 3, 6])!))),
      minuteOfDay: Math.min(1439, Math.max(0, this.#number('minuteOfDay', all ? 720 : this.#of([180, 720])!))),
      approvals,
      approvers,
      confirmed: yes(),
      typed: yes(),
      secondFactor: yes(),
      proven: this.#chance(4),
      reason: this.#text('reason', this.#of(['', 'because'])!),
      readonly: !all && this.#chance(8),
      early: !all && this.#chance(8),
    };
  }

  /** What the policy compares that attribute with, or else `usual`. */
  #text(attribute: string, usual: string): string {
    return this.#of([usual, ...this.#words.texts(attribute)])!;
  }

  /** A number the policy compares with, or one beside it. */
  #number(attribute: string, usual: number): number {
    const numbers = this.#words.numbers(attribute);
    return numbers.length === 0 || this.#chance(4) ? usual : this.#of(numbers)! + this.#of([-1, 0, 1])!;
  }

  #some(attribute: string): readonly string[] {
    return this.#words.texts(attribute).filter(() => this.#chance(2));
  }

  #chance(oneIn: number): boolean {
    return this.#next() % oneIn === 0;
  }

  #of<T>(values: readonly T[]): T | undefined {
    return values[this.#next() % Math.max(1, values.length)];
  }

  /** xorshift, 32 bits. */
  #next(): number {
    let x = this.#seed;
    x ^= x << 13;
    x ^= x >>> 17;
    x ^= x << 5;
    this.#seed = x;
    return x >>> 0;
  }
}

const many = <T>(value: T): readonly T[] => Array.from({ length: 20 }, () => value);
