import { createHash } from 'node:crypto';
import type { CheckParseAnswer, SchemaJson } from '@cedar-policy/cedar-wasm/nodejs';
import { isRiskAbove } from '../src/core/changes/risk.ts';
import type { RiskLevel } from '../src/core/commands/command.ts';
import { fail } from '../src/core/failure.ts';
import { cedar } from './cedar.ts';
import { appliesToAction, mentionsOf } from './inspect.ts';
import type { Policy } from './read.ts';
import { actionAndGroups, actionGroupsOf, buildPolicySchema, type SchemaAction } from './schema.ts';

/** The names under which Cedar keeps a schema and a set of policies that it has parsed. */
interface PreparsedNames {
  readonly preparsedSchemaName: string;
  readonly preparsedPolicySetId: string;
}

/**
 * Has Cedar parse in advance what the questions about one action need. A question costs time for every policy and
 * every action that Cedar is given. So Cedar gets only the policies whose head fits an action of that risk, and a
 * schema of that one action.
 */
export class PreparsedPolicies {
  readonly #policies: readonly Policy[];
  readonly #roles: readonly string[];
  readonly #actions: readonly SchemaAction[];
  /** These belong in every schema, since a condition may ask which group another action is in. */
  readonly #actionsInConditions: ReadonlySet<string>;
  readonly #policySetByRisk = new Map<RiskLevel, string>();
  readonly #namesByActionAndRisk = new Map<string, PreparsedNames>();

  constructor(policies: readonly Policy[], roles: readonly string[], actions: readonly SchemaAction[]) {
    this.#policies = policies;
    this.#roles = roles;
    this.#actions = actions;
    this.#actionsInConditions = new Set(
      policies.flatMap(({ json }) => mentionsOf({ ...json, action: { op: 'All' } }).entities('Action')),
    );
    // The shipped policies take milliseconds, and can wait for their first question. A site may have hundreds, which
    // must not hold up a running bot.
    for (const risk of new Set(actions.map((action) => action.risk))) {
      const isShippedOnly = this.#policiesForRisk(risk).every(({ isJsonExact }) => isJsonExact);
      if (!isShippedOnly) this.#policySetForRisk(risk);
    }
  }

  hasAction(name: string): boolean {
    return this.#actions.some(({ action }) => action === name);
  }

  forAction(name: string, askedRisk: string): PreparsedNames {
    const action = this.#actions.find((candidate) => candidate.action === name);
    // An unknown action is in no schema and has no permit, so Cedar refuses it.
    if (!action) return this.#withSchema(undefined, preparsePolicySet([]));
    const risk = isRiskAbove(askedRisk, action.risk) ? (askedRisk as RiskLevel) : action.risk;
    const key = `${name} ${risk}`;
    let names = this.#namesByActionAndRisk.get(key);
    if (!names) {
      names = this.#withSchema({ ...action, risk }, this.#policySetFor(action, risk));
      this.#namesByActionAndRisk.set(key, names);
    }
    return names;
  }

  /** An action that is asked at a higher risk than its own is in the group of that risk. */
  #policySetFor(action: SchemaAction, risk: RiskLevel): string {
    if (risk === action.risk) return this.#policySetForRisk(risk);
    const names = actionAndGroups({ ...action, risk });
    return preparsePolicySet(this.#policies.filter(({ json }) => appliesToAction(json.action, names)));
  }

  #policySetForRisk(risk: RiskLevel): string {
    const name = this.#policySetByRisk.get(risk) ?? preparsePolicySet(this.#policiesForRisk(risk));
    this.#policySetByRisk.set(risk, name);
    return name;
  }

  #policiesForRisk(risk: RiskLevel): readonly Policy[] {
    const actions = this.#actions.filter((action) => action.risk === risk);
    const names = new Set([...actionGroupsOf(risk), ...actions.map(({ action }) => action)]);
    return this.#policies.filter(({ json }) => appliesToAction(json.action, names));
  }

  #withSchema(asked: SchemaAction | undefined, preparsedPolicySetId: string): PreparsedNames {
    const actions = this.#actions.filter(
      ({ action }) => this.#actionsInConditions.has(action) && action !== asked?.action,
    );
    if (asked) actions.unshift(asked);
    return { preparsedSchemaName: preparseSchema(buildPolicySchema(this.#roles, actions)), preparsedPolicySetId };
  }
}

/** Returns the name under which Cedar keeps the schema. */
export function preparseSchema(schema: SchemaJson<string>): string {
  return preparseOnce(schema, cedar().preparseSchema);
}

/** Returns the name under which Cedar keeps the policies. */
export function preparsePolicySet(policies: readonly Policy[]): string {
  // Cedar's whole numbers are larger than JavaScript's, so only a JSON form that is known to be exact replaces a text.
  const entries = policies.map(({ id, text, json, isJsonExact }) => [id, isJsonExact ? json : text] as const);
  return preparseOnce({ staticPolicies: Object.fromEntries(entries) }, cedar().preparsePolicySet);
}

const preparsedHashes = new Set<string>();

/** Cedar keeps what it has parsed under a name and never frees it. The name is a hash, so the same is kept once. */
function preparseOnce<T>(source: T, preparse: (name: string, source: T) => CheckParseAnswer): string {
  const hash = createHash('sha256').update(JSON.stringify(source)).digest('hex');
  if (preparsedHashes.has(hash)) return hash;
  const answer = preparse(hash, source);
  if (answer.type === 'failure')
    fail('bad-input', {
      what: 'the policies were not loaded',
      why: answer.errors.map(({ message }) => message).join('; '),
      next: 'check the role names in the config',
    });
  preparsedHashes.add(hash);
  return hash;
}
