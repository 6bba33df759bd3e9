import { createHash } from 'node:crypto';
import type { CheckParseAnswer, SchemaJson } from '@cedar-policy/cedar-wasm/nodejs';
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
  readonly #roles: readonly string[];
  readonly #actions: readonly BuiltIn[];
  /** A condition may ask which group another action is in. */
  readonly #inConditions: ReadonlySet<string>;
  readonly #byRisk = new Map<Risk, () => string>();
  readonly #byAction = new Map<string, Names>();

  constructor(policies: readonly Policy[], roles: readonly string[], actions: readonly BuiltIn[]) {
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
  for(action: string): Names {
    const known = this.#byAction.get(action);
    if (known) return known;
    const needed = this.#actions.filter((one) => one.action === action || this.#inConditions.has(one.action));
    const risk = needed.find((one) => one.action === action)?.risk;
    const names = {
      preparsedSchemaName: prepareSchema(schemaFor(this.#roles, needed)),
      preparsedPolicySetId: risk ? this.#byRisk.get(risk)!() : preparePolicies([]),
    };
    if (risk) this.#byAction.set(action, names);
    return names;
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
