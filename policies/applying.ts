import type { PolicyQuestion } from '../src/core/people/policy.ts';
import { cedar } from './cedar.ts';
import { actionUid, asksAsRequester, contextFor, entitiesFor, principalUid, resourceUid } from './entities.ts';
import { PreparsedPolicies, preparsePolicySet } from './preparsed.ts';
import type { LoadedPolicies, Policy } from './read.ts';

type Effect = Policy['json']['effect'];

/**
 * Tells the linter which policies apply to a question. Cedar names only those that decide, so permits and forbids are
 * asked apart. A question costs time for each policy that is asked, so the linter asks a single one wherever it can.
 */
export class ApplyingPolicies {
  readonly #loaded: LoadedPolicies;
  readonly #byId: ReadonlyMap<string, Policy>;
  readonly #byEffect: Readonly<Record<Effect, PreparsedPolicies>>;
  readonly #setsOfOne = new Map<Policy, string>();

  constructor(loaded: LoadedPolicies) {
    const { policies, roles, actions } = loaded;
    const preparse = (effect: Effect) =>
      new PreparsedPolicies(
        policies.filter(({ json }) => json.effect === effect),
        [...roles.keys()],
        actions,
      );
    this.#loaded = loaded;
    this.#byId = new Map(policies.map((policy) => [policy.id, policy]));
    this.#byEffect = { permit: preparse('permit'), forbid: preparse('forbid') };
  }

  applies(policy: Policy, question: PolicyQuestion): boolean {
    const set = this.#setsOfOne.get(policy) ?? preparsePolicySet([policy]);
    this.#setsOfOne.set(policy, set);
    return this.#ask(policy.json.effect, question, set).length > 0;
  }

  all(effect: Effect, question: PolicyQuestion): readonly Policy[] {
    return this.#ask(effect, question).flatMap((id) => this.#byId.get(id) ?? []);
  }

  #ask(effect: Effect, question: PolicyQuestion, set?: string): readonly string[] {
    const { roles } = this.#loaded;
    // No action is below `read`, so each is asked at its own risk.
    const names = this.#byEffect[effect].forAction(question.action, 'read');
    const answer = cedar().statefulIsAuthorized({
      principal: principalUid(question.person),
      action: actionUid(question.action),
      resource: resourceUid(question.resource),
      entities: entitiesFor(question, roles),
      context: contextFor(question.context, roles.keys(), asksAsRequester(question, this.#loaded)),
      preparsedSchemaName: names.preparsedSchemaName,
      preparsedPolicySetId: set ?? names.preparsedPolicySetId,
    });
    return answer.type === 'success' ? answer.response.diagnostics.reason : [];
  }
}
