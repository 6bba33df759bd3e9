import { createHash } from 'node:crypto';
import type { CheckParseAnswer, SchemaJson } from '@cedar-policy/cedar-wasm/nodejs';
import { isAbove } from '../src/core/changes/risk.ts';
import type { Risk } from '../src/core/command.ts';
import { fail } from '../src/core/failure.ts';
import { cedar } from './cedar.ts';
import type { Policy } from './read.ts';
import { type BuiltIn, groupsOf, schemaFor } from './schema.ts';
import { concerns, mentioned } from './shape.ts';

interface Names {
  readonly preparsedSchemaName: string;
  readonly preparsedPolicySetId: string;
}

/**
 * What Cedar holds ready for the questions about one action. A question costs time for every policy and every action
 * that Cedar is given, so it gets the policies whose head fits an action of that risk, and a schema of that action.
 */
export class Prepared {
  readonly #policies: readonly Policy[];
  readonly #roles: readonly string[];
  readonly #actions: readonly BuiltIn[];
  /** A condition may ask which group another action is in. */
  readonly #inConditions: ReadonlySet<string>;
  readonly #byRisk = new Map<Risk, () => string>();
  readonly #byAction = new Map<string, Names>();

  constructor(policies: readonly Policy[], roles: readonly string[], actions: readonly BuiltIn[]) {
    this.#policies = policies;
    this.#roles = roles;
    this.#actions = actions;
    this.#inConditions = new Set(
      policies.flatMap(({ json }) => mentioned({ ...json, action: { op: 'All' } }).entities('Action')),
    );
    for (const [risk, alike] of Map.groupBy(actions, ({ risk }) => risk)) {
      const names = new Set([...groupsOf(risk), ...alike.map(({ action }) => action)]);
      const fitting = policies.filter(({ json }) => concerns(json.action, names));
      // The shipped ones take milliseconds. A site may have hundreds, which must not hold up a running bot.
      let name = fitting.every(({ exact }) => exact) ? undefined : preparePolicies(fitting);
      this.#byRisk.set(risk, () => (name ??= preparePolicies(fitting)));
    }
  }

  /** An action that there is not is in no schema and has no permit: Cedar refuses it. */
  for(action: string, askedRisk: string): Names {
    const own = this.#actions.find((one) => one.action === action);
    if (!own) return this.#names([], preparePolicies([]));
    const risk = isAbove(askedRisk, own.risk) ? (askedRisk as Risk) : own.risk;
    const key = `${action} ${risk}`;
    const names = this.#byAction.get(key) ?? this.#names([{ ...own, risk }], this.#policiesFor(own, risk));
    this.#byAction.set(key, names);
    return names;
  }

  /** Asked at a higher risk than its own, an action is in the group of that risk. */
  #policiesFor(own: BuiltIn, risk: Risk): string {
    if (risk === own.risk) return this.#byRisk.get(risk)!();
    const names = new Set([own.action, ...groupsOf(risk)]);
    return preparePolicies(this.#policies.filter(({ json }) => concerns(json.action, names)));
  }

  #names(asked: readonly BuiltIn[], preparsedPolicySetId: string): Names {
    const others = this.#actions.filter(({ action }) => this.#inConditions.has(action) && action !== asked[0]?.action);
    return { preparsedSchemaName: prepareSchema(schemaFor(this.#roles, [...asked, ...others])), preparsedPolicySetId };
  }
}

export const prepareSchema = (schema: SchemaJson<string>): string => kept(schema, cedar().preparseSchema);

function preparePolicies(policies: readonly Policy[]): string {
  // Cedar's whole numbers are larger than JavaScript's, so only a JSON form that is known to be exact replaces a text.
  const forms = policies.map(({ id, text, json, exact }) => [id, exact ? json : text] as const);
  return kept({ staticPolicies: Object.fromEntries(forms) }, cedar().preparsePolicySet);
}

const KEPT = new Set<string>();

/** Cedar keeps what it has parsed under a name and never frees it. The name is a hash, so the same is kept once. */
function kept<T>(what: T, parse: (name: string, what: T) => CheckParseAnswer): string {
  const name = createHash('sha256').update(JSON.stringify(what)).digest('hex');
  if (KEPT.has(name)) return name;
  const answer = parse(name, what);
  if (answer.type === 'failure')
    fail('bad-input', {
      what: 'the policies were not loaded',
      why: answer.errors.map(({ message }) => message).join('; '),
      next: 'check the role names in the config',
    });
  KEPT.add(name);
  return name;
}
