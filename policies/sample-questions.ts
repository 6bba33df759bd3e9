import type { PolicyJson } from '@cedar-policy/cedar-wasm/nodejs';
import { DAY, HOUR, MINUTE } from '../src/core/basics/time-units.ts';
import type { PolicyCircumstances, PolicyQuestion, PolicyResource } from '../src/core/people/policy.ts';
import {
  appliesToAction,
  countedRoles,
  mentionsOf,
  type PolicyMentions,
  resourceTypeInHead,
  textsLike,
} from './inspect.ts';
import type { Policy } from './read.ts';
import { actionAndGroups, type SchemaAction } from './schema.ts';

/** One of the bot's own schedules, with the mentions of a policy that names it. */
interface NamedSchedule {
  readonly name: string;
  readonly mentions: PolicyMentions;
}

export function schedulesNamedIn(policies: readonly Policy[]): readonly NamedSchedule[] {
  return policies.flatMap(({ json }) => {
    const mentions = mentionsOf(json);
    return mentions.entities('Automation').map((name) => ({ name, mentions }));
  });
}

const FALLBACK_ACTION: SchemaAction = { action: 'help', risk: 'read', on: ['Bot'] };

/** An action that a condition names would come up too rarely among all, so it gets this many more chances. */
const NAMED_ACTION_WEIGHT = 20;

const WEDNESDAY = 3;
const SATURDAY = 6;
const NIGHT_MINUTE = (3 * HOUR) / MINUTE;
const NOON_MINUTE = (12 * HOUR) / MINUTE;
const LAST_MINUTE = DAY / MINUTE - 1;

const clamp = (value: number, min: number, max: number): number => Math.min(max, Math.max(min, value));

/**
 * Makes up questions for the linter from the names and values in one policy. They are the same on every run, so that a
 * remark stays until the policy is fixed.
 */
export class SampleQuestions {
  readonly #policy: PolicyJson;
  readonly #mentions: PolicyMentions;
  readonly #countedRoles: readonly string[];
  readonly #roles: ReadonlyMap<string, readonly string[]>;
  readonly #actions: readonly SchemaAction[];
  readonly #schedules: readonly NamedSchedule[];
  #seed = 1;

  constructor(
    policy: PolicyJson,
    roles: ReadonlyMap<string, readonly string[]>,
    actions: readonly SchemaAction[],
    schedules: readonly NamedSchedule[],
  ) {
    this.#policy = policy;
    this.#mentions = mentionsOf(policy);
    this.#countedRoles = countedRoles(policy);
    this.#roles = roles;

    const isForAllSchedules = policy.principal.op === 'is' && policy.principal.entity_type === 'Automation';
    const namedSchedules = this.#mentions.entities('Automation');
    this.#schedules = schedules.filter(({ name }) => isForAllSchedules || namedSchedules.includes(name));

    // A question about another type of resource would only cost time.
    const type = resourceTypeInHead(policy);
    const candidates = actions
      .filter((action) => appliesToAction(policy.action, actionAndGroups(action)))
      .map((action) => ({ ...action, on: action.on.filter((one) => one === (type ?? one)) }))
      .filter(({ on }) => on.length > 0);
    const named = candidates.filter(({ action }) => this.#mentions.entities('Action').includes(action));
    if (named.length < candidates.length) {
      for (const action of named) candidates.push(...Array.from({ length: NAMED_ACTION_WEIGHT }, () => action));
    }
    this.#actions = candidates;
  }

  next(): PolicyQuestion {
    const schedule = this.#oneIn(2) ? this.#pickIfAny(this.#schedules) : undefined;
    // A schedule may do very few things, so it is asked about those where it has any.
    const ofSchedule = this.#actions.filter(({ action }) => schedule?.mentions.entities('Action').includes(action));
    const { action, risk, on } = this.#pickIfAny(ofSchedule) ?? this.#pickIfAny(this.#actions) ?? FALLBACK_ACTION;
    // In the favourable case an admin asks at noon, with nearly every approval there is. Without such questions some
    // other policy would nearly always forbid it.
    const isFavourable = this.#oneIn(3);
    const person = this.#person(schedule, isFavourable);
    const context = this.#context(risk, isFavourable);
    const riskCodes = [...context.riskCodes, ...(schedule?.mentions.texts('riskCodes') ?? [])];
    const resource = this.#resource(this.#pickIfAny(on) ?? 'Bot', person.id);
    return { person, action, resource, context: { ...context, riskCodes } };
  }

  #person(schedule: NamedSchedule | undefined, isFavourable: boolean): PolicyQuestion['person'] {
    if (schedule) return { id: schedule.name, roles: [], schedule: schedule.name };
    const id = this.#pick(['somebody', ...this.#mentions.entities('Person')]);
    if (isFavourable) return { id, roles: [this.#pick(['admin', ...this.#mentions.entities('Role')])] };
    if (this.#oneIn(6)) return { id, roles: [] };
    return { id, roles: [this.#role()] };
  }

  #role(): string {
    return this.#pick([...this.#mentions.entities('Role'), ...this.#roles.keys()]);
  }

  #resource(type: PolicyResource['type'], askerId: string): PolicyResource {
    // The id of a guest is `cluster/vmid`, and that of a node `cluster/node`.
    const entityId = this.#pickIfAny([...this.#mentions.entities('Guest'), ...this.#mentions.entities('Node')]) ?? '';
    const [itsCluster, vmidOrNode] = entityId.split('/');
    const namedCluster = this.#pick(['a cluster', ...this.#mentions.entities('Cluster'), itsCluster || 'a cluster']);
    const cluster = this.#text('cluster', namedCluster);
    const node = this.#text('node', vmidOrNode || 'pve1');
    const name = this.#text('name', 'web');
    if (type === 'Bot') return { type };
    if (type === 'Cluster') return { type, cluster: this.#text('name', cluster) };
    if (type === 'Node') return { type, cluster, node: this.#text('name', node) };
    if (type === 'Request') return this.#request(cluster, askerId);
    const vmid = this.#number('vmid', Number(vmidOrNode) || 100);
    const pool = this.#text('pool', '') || undefined;
    const tags = this.#someTexts('tags');
    return { type, cluster, vmid, name, node, tags, pool, protected: this.#oneIn(2) };
  }

  #request(cluster: string, askerId: string): PolicyResource {
    const requester = this.#oneIn(3) ? askerId : this.#text('requester', 'another');
    return {
      type: 'Request',
      cluster,
      id: 'r',
      requester,
      command: this.#text('command', 'ct stop'),
      action: this.#text('action', 'ct.stop'),
      risk: this.#text('risk', 'disruptive'),
      guests: [
        {
          vmid: this.#number('vmids', 100),
          pool: this.#text('pools', ''),
          tags: [...this.#someTexts('tags'), ...this.#someTexts('sharedTags')],
        },
      ],
      person: this.#pick([askerId, this.#text('person', '')]),
    };
  }

  #context(risk: string, isFavourable: boolean): PolicyCircumstances {
    const votes = isFavourable ? this.#favourableVotes() : this.#randomVotes();
    const isGiven = (): boolean => (isFavourable ? !this.#oneIn(6) : this.#oneIn(2));
    return {
      platform: this.#text('platform', 'slack'),
      channel: this.#text('channel', 'C0'),
      risk,
      riskCodes: this.#someTexts('riskCodes'),
      effects: this.#someTexts('effects'),
      sizes: {
        cores: this.#number('cores', 0),
        memoryMiB: this.#number('memoryMiB', 0),
        diskGiB: this.#number('diskGiB', 0),
        accessMinutes: this.#number('accessMinutes', 0),
      },
      weekday: this.#weekday(isFavourable),
      minuteOfDay: this.#minuteOfDay(isFavourable),
      ...votes,
      confirmed: isGiven(),
      typed: isGiven(),
      secondFactor: isGiven(),
      proven: this.#oneIn(4),
      reason: this.#text('reason', this.#pick(['', 'because'])),
      readonly: !isFavourable && this.#oneIn(8),
      early: !isFavourable && this.#oneIn(8),
      revokesNonOperator: this.#oneIn(2),
    };
  }

  /** Three people of every role approve. Only the roles that the policy itself counts may be short. */
  #favourableVotes(): Pick<PolicyCircumstances, 'approvals' | 'approvers'> {
    const approvers = 3;
    const approvals = Object.fromEntries([...this.#roles.keys()].map((role) => [role, approvers]));
    for (const role of this.#countedRoles) {
      if (this.#oneIn(2)) approvals[role] = this.#pick([0, 1]);
    }
    return { approvals, approvers };
  }

  /** People vote, not roles: the vote of an admin counts as that of an operator too. */
  #randomVotes(): Pick<PolicyCircumstances, 'approvals' | 'approvers'> {
    const approvers = this.#pick([0, 1, 2, 3]);
    const approvals: Record<string, number> = {};
    for (let voter = 0; voter < approvers; voter += 1) {
      for (const role of this.#roles.get(this.#role()) ?? []) approvals[role] = (approvals[role] ?? 0) + 1;
    }
    return { approvals, approvers };
  }

  #weekday(isFavourable: boolean): number {
    const usual = isFavourable ? WEDNESDAY : this.#pick([1, WEDNESDAY, SATURDAY]);
    return clamp(this.#number('weekday', usual), 1, 7);
  }

  #minuteOfDay(isFavourable: boolean): number {
    const usual = isFavourable ? NOON_MINUTE : this.#pick([NIGHT_MINUTE, NOON_MINUTE]);
    return clamp(this.#number('minuteOfDay', usual), 0, LAST_MINUTE);
  }

  /** Picks `usual`, a text that the policy compares the attribute with, or one that fits a pattern for it. */
  #text(attribute: string, usual: string): string {
    return this.#pick([usual, ...this.#mentions.texts(attribute), ...textsLike(this.#policy, attribute)]);
  }

  /** Picks `usual`, a number that the policy compares the attribute with, or a neighbour of that number. */
  #number(attribute: string, usual: number): number {
    const numbers = this.#mentions.numbers(attribute);
    if (numbers.length === 0 || this.#oneIn(4)) return usual;
    return this.#pick(numbers) + this.#pick([-1, 0, 1]);
  }

  #someTexts(attribute: string): readonly string[] {
    return this.#mentions.texts(attribute).filter(() => this.#oneIn(2));
  }

  #oneIn(odds: number): boolean {
    return this.#random() % odds === 0;
  }

  #pick<T>(values: readonly T[]): T {
    const value = this.#pickIfAny(values);
    if (value === undefined) throw new Error('a sample question has nothing to pick from');
    return value;
  }

  #pickIfAny<T>(values: readonly T[]): T | undefined {
    return values[this.#random() % Math.max(1, values.length)];
  }

  /** xorshift with 32 bits. */
  #random(): number {
    let x = this.#seed;
    x ^= x << 13;
    x ^= x >>> 17;
    x ^= x << 5;
    this.#seed = x;
    return x >>> 0;
  }
}
