import type { AuthorizationAnswer, SchemaJson } from '@cedar-policy/cedar-wasm/nodejs';
import {
  type Aspect,
  type Circumstances,
  type Judge,
  NOTHING_GIVEN,
  type Question,
  type Verdict,
} from '../src/core/policy.ts';
import { cedar } from './cedar.ts';
import { Likeness } from './likeness.ts';
import { lint, type Remark } from './lint.ts';
import { Memory } from './memory.ts';
import type { Known } from './names.ts';
import { findNeeds, withEverything } from './needs.ts';
import { Prepared, prepareSchema } from './prepared.ts';
import { type Policy, readPolicies, shippedFiles, siteFiles } from './read.ts';
import { expandRoles, type RoleConfig } from './roles.ts';
import { allActions, type BuiltIn, groupsOf, type PolicyAction, schemaFor } from './schema.ts';
import { attributesRead, concerns, mentioned } from './shape.ts';
import { readUnchanged } from './shipped.ts';
import { noPermit } from './words.ts';
import { actionUid, contextFor, entitiesFor, principalUid, resourceUid } from './world.ts';

export type { Remark } from './lint.ts';
export type { Known } from './names.ts';
export { expandRoles, type RoleConfig } from './roles.ts';
export { BUILT_IN_ACTIONS, type PolicyAction } from './schema.ts';

export interface PolicyOptions {
  readonly preset: 'team' | 'strict' | 'solo';
  /** The configured roles; viewer, operator and admin are there in any case. */
  readonly roles: RoleConfig;
  /** The actions of every command, with their risk. */
  readonly actions: readonly PolicyAction[];
  /** Folder with the site's own `*.cedar` files. */
  readonly siteDir?: string;
}

/**
 * Loads and checks the policies. Throws Failed bad-input with `file:line` and the validator's words when one does
 * not parse or does not fit the roles and actions there are.
 */
export function loadPolicies(options: PolicyOptions): Judge {
  return new CedarJudge(load(options));
}

/** Remarks about the site's own policies that are valid and yet hardly meant. Throws like {@link loadPolicies}. */
export function lintPolicies(options: PolicyOptions, known: Known = {}): readonly Remark[] {
  const loaded = load(options);
  return lint({ ...loaded, known, files: loaded.site, schema: prepareSchema(loaded.schema) });
}

function load(options: PolicyOptions): Loaded & { readonly site: readonly string[] } {
  const roles = expandRoles(options.roles);
  const actions = allActions(options.actions);
  const schema = schemaFor([...roles.keys()], actions);
  const site = options.siteDir === undefined ? [] : siteFiles(options.siteDir);
  const shipped = shippedFiles(options.preset);
  const unchanged = site.length === 0 ? readUnchanged(shipped) : undefined;
  return { policies: unchanged ?? readPolicies(shipped, site, schema), roles, actions, schema, site };
}

/** One question's answer: whether, and by which policies; `errors` are evaluation errors, which refuse. */
interface Answer {
  readonly allowed: boolean;
  readonly policies: readonly string[];
  readonly errors: readonly string[];
}

interface Loaded {
  readonly policies: readonly Policy[];
  readonly roles: ReadonlyMap<string, readonly string[]>;
  readonly actions: readonly BuiltIn[];
  readonly schema: SchemaJson<string>;
}

const REHEARSAL: Question = {
  person: { id: '', roles: ['viewer'] },
  action: 'cluster.see',
  resource: { type: 'Cluster', cluster: '' },
  context: {
    platform: 'web',
    channel: '',
    risk: 'read',
    riskCodes: [],
    weekday: 1,
    minuteOfDay: 0,
    ...NOTHING_GIVEN,
    readonly: false,
    early: false,
  },
};

/** The search for what is missing asks each of them some ten times. */
const MOST_SEARCHED = 40;

class CedarJudge implements Judge {
  readonly pools: readonly string[];
  readonly #policies: ReadonlyMap<string, Policy>;
  readonly #roles: ReadonlyMap<string, readonly string[]>;
  readonly #counted: readonly string[];
  /** Permits that name the action `break-glass`. */
  readonly #override: ReadonlySet<string>;
  readonly #risks: ReadonlyMap<string, string>;
  readonly #askProtection: ReadonlySet<string>;
  readonly #likeness: Likeness;
  readonly #memory: Memory;
  readonly #prepared: Prepared;

  constructor({ policies, roles, actions }: Loaded) {
    this.#policies = new Map(policies.map((policy) => [policy.id, policy]));
    this.#roles = roles;
    this.pools = [...new Set(policies.flatMap(({ json }) => mentioned(json).texts('pool')))];
    this.#counted = [...new Set(policies.flatMap((policy) => policy.counts))];
    const override = policies.filter(({ json }) => mentioned(json).entities('Action').includes('break-glass'));
    this.#override = new Set(override.map(({ id }) => id));
    this.#risks = new Map(actions.map(({ action, risk }) => [action, risk]));
    const asking = policies.filter(({ json }) => attributesRead(json).includes('protected'));
    const concerned = actions.filter(({ action, risk }) =>
      asking.some(({ json }) => concerns(json.action, new Set([action, ...groupsOf(risk)]))),
    );
    this.#askProtection = new Set(concerned.map(({ action }) => action));
    this.#likeness = new Likeness(policies);
    this.#memory = new Memory(policies, actions);
    this.#prepared = new Prepared(policies, [...roles.keys()], actions);
    // Cedar's code is compiled as it first runs, and a role that it cannot use shows: both belong to the start.
    this.#asker(REHEARSAL)(REHEARSAL.context);
  }

  decide(question: Question): Verdict {
    const { action, resource, context } = question;
    return this.decideAll(question, [{ action, resource, context: { risk: context.risk } }]).verdict;
  }

  decideAll<A extends Aspect>(
    { person, context }: Pick<Question, 'person' | 'context'>,
    aspects: readonly [A, ...A[]],
  ): { readonly verdict: Verdict; readonly refused?: A } {
    const parts = this.#different(aspects).map((aspect) => {
      const question = { person, ...aspect, context: { ...context, ...aspect.context } };
      const ask = onceEach(this.#asker(question, aspect.permitted));
      return { aspect, question, ask: (shared: Circumstances) => ask({ ...shared, ...aspect.context }) };
    });
    const denial = (shared: Circumstances, counts = (answer: Answer) => !answer.allowed) => {
      const part = parts.find(({ ask }) => counts(ask(shared)));
      return part && { verdict: this.#denied(part.question, part.ask(shared)), refused: part.aspect };
    };
    const best = withEverything(context, this.#roles.keys());
    // Before there is a plan, only what no approval can lift counts.
    const given = context.early ? best : context;
    const refused = denial(given);
    const deciding = parts.map(({ ask }) => ask(given)).filter(({ allowed }) => allowed === !refused);
    const policies = [...new Set(deciding.flatMap((answer) => answer.policies))];
    if (!refused) return { verdict: { answer: 'allowed', needs: [], policies, why: '' } };
    const final = denial(given, ({ errors }) => errors.length > 0) ?? denial(best);
    if (final) return final;
    // Of very many guests, one stands for all that the same policies hold back. Each vote is judged for all of them.
    const alike = Map.groupBy(
      parts,
      ({ aspect, ask }) => `${aspect.action} ${ask(context).policies.toSorted().join()}`,
    );
    const searched = parts.length > MOST_SEARCHED ? [...alike.values()].map(([first]) => first!) : parts;
    const needs = findNeeds(context, {
      ask: (shared) => searched.every(({ ask }) => ask(shared).allowed),
      roles: this.#roles,
      counted: this.#counted,
      approver: () => this.#approver(parts[0]!.question),
    });
    return needs.length === 0 ? refused : { verdict: { answer: 'needs', needs, policies, why: '' } };
  }

  riskOf(action: string): string | undefined {
    return this.#risks.get(action);
  }

  allows(question: Question): boolean {
    const { context } = question;
    return this.#memory.answer(question, () => {
      const asked = context.early ? withEverything(context, this.#roles.keys()) : context;
      return this.#asker(question)(asked).allowed;
    });
  }

  isBlind(action: string): boolean {
    return this.#memory.blind.has(action);
  }

  asksProtection(action: string): boolean {
    return this.#askProtection.has(action);
  }

  /** The first of those that get the same answer in any case. */
  #different<A extends Aspect>(aspects: readonly A[]): readonly A[] {
    const alike = Map.groupBy(aspects, ({ action, resource, context, permitted }) =>
      JSON.stringify([action, this.#likeness.of(resource), context, permitted]),
    );
    return [...alike.values()].map(([first]) => first!);
  }

  #denied(question: Question, { policies, errors }: Answer): Verdict {
    const says = policies.map((id) => this.#policies.get(id)?.says ?? `Forbidden by policy ${id}.`);
    const why = errors.length > 0 ? [...errors] : says;
    if (why.length === 0)
      return {
        answer: 'denied',
        needs: [],
        policies,
        why: noPermit(question.action, question.person),
        unpermitted: true,
      };
    return { answer: 'denied', needs: [], policies, why: [...new Set(why)].join(' ') };
  }

  /** The least powerful role whose members may approve such a request. */
  #approver({ context, resource, action }: Question): string {
    const everything = withEverything(context, this.#roles.keys());
    const cluster = resource.type === 'Bot' ? '' : resource.cluster;
    const about = { id: '', requester: 'somebody', command: '', risk: context.risk, cluster, action, person: '' };
    const mayApprove = (role: string): boolean =>
      this.#asker({
        person: { id: 'somebody else', roles: [role] },
        action: 'approve',
        resource: { type: 'Request', ...about },
        context: everything,
      })(everything).allowed;
    const weakestFirst = [...this.#roles].sort(([, a], [, b]) => a.length - b.length).map(([role]) => role);
    return weakestFirst.find(mayApprove) ?? 'operator';
  }

  /** To be asked under several circumstances. `permitted`: where no forbid applies, it is allowed. */
  #asker(question: Question, permitted = false): (circumstances: Circumstances) => Answer {
    const ways = this.#likeness.ways(question.resource).map((resource) => this.#cedar({ ...question, resource }));
    const passes = ({ allowed, errors, policies }: Answer) =>
      allowed || (permitted && policies.length === 0 && errors.length === 0);
    return (circumstances) => {
      const answers = ways.map((ask) => ask(circumstances));
      return answers.find((answer) => !passes(answer)) ?? { ...answers[0]!, allowed: true };
    };
  }

  /** Turns a question into entities once. */
  #cedar(question: Question): (circumstances: Circumstances) => Answer {
    const call = {
      principal: principalUid(question.person),
      action: actionUid(question.action),
      resource: resourceUid(question.resource),
      entities: entitiesFor(question, this.#roles),
      ...this.#prepared.for(question.action, question.context.risk),
      validateRequest: true,
    };
    return (circumstances) => {
      try {
        const answer = read(
          cedar().statefulIsAuthorized({ ...call, context: contextFor(circumstances, this.#roles.keys()) }),
        );
        // An override replaces every approval: a permit for all actions at once hardly means that.
        const meant = question.action !== 'break-glass' || answer.policies.some((id) => this.#override.has(id));
        return answer.allowed && !meant ? { allowed: false, policies: [], errors: [] } : answer;
      } catch (error) {
        // The WebAssembly module throws what it cannot convert, such as a fraction where a whole number belongs.
        return { allowed: false, policies: [], errors: [`The policies could not be asked: ${String(error)}`] };
      }
    };
  }
}

/** The search for what is missing comes to the same circumstances by several ways. */
function onceEach(ask: (circumstances: Circumstances) => Answer): (circumstances: Circumstances) => Answer {
  const answers = new Map<string, Answer>();
  return (circumstances) => {
    const key = JSON.stringify(circumstances);
    if (!answers.has(key)) answers.set(key, ask(circumstances));
    return answers.get(key)!;
  };
}

/**
 * Cedar skips a policy whose evaluation fails: a forbid that meets an error (measured with 4.13: an overflow, a
 * missing attribute) leaves an allow with diagnostics behind. So any diagnostic at all is a no.
 */
function read(answer: AuthorizationAnswer): Answer {
  if (answer.type === 'failure') {
    const errors = answer.errors.map(({ message }) => `The policies could not be asked: ${message}.`);
    return { allowed: false, policies: [], errors };
  }
  const { decision, diagnostics } = answer.response;
  const errors = diagnostics.errors.map(({ policyId, error }) => `Policy ${policyId} failed: ${error.message}.`);
  const failed = diagnostics.errors.map(({ policyId }) => policyId);
  if (errors.length > 0) return { allowed: false, policies: failed, errors };
  return { allowed: decision === 'allow', policies: diagnostics.reason, errors };
}
