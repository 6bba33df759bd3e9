import type { PolicyQuestion } from '../src/core/people/policy.ts';
import { appliesToAction, dependsOnResource } from './inspect.ts';
import type { Policy } from './read.ts';
import { actionAndGroups, type PolicyAction } from './schema.ts';

/** A full cache is emptied whole, since the minute in each question makes old answers useless anyway. */
const MAX_ANSWERS = 256;

/**
 * Caches yes and no for actions whose policies never depend on the resource. Filtering 10,000 guests by `guest.see`
 * with the shipped policies is then one question instead of 10,000, which would block the process for 1.4 s.
 */
export class AnswerCache {
  /** Only these actions are cached. A single policy that could apply and depends on the resource keeps an action out. */
  readonly actionsIgnoringResource: ReadonlySet<string>;
  readonly #answers = new Map<string, boolean>();
  /** A list asks with the very same person and context for each guest, so its key is made once. */
  #previous: { readonly question: PolicyQuestion; readonly key: string } | undefined;

  constructor(policies: readonly Policy[], actions: readonly PolicyAction[]) {
    const dependent = policies.filter(({ json }) => dependsOnResource(json));
    const independent = actions.filter((action) => {
      const names = actionAndGroups(action);
      return !dependent.some(({ json }) => appliesToAction(json.action, names));
    });
    this.actionsIgnoringResource = new Set(independent.map(({ action }) => action));
  }

  /** Returns the cached answer, or else that of `ask`. */
  answer(question: PolicyQuestion, ask: () => boolean): boolean {
    if (!this.actionsIgnoringResource.has(question.action)) return ask();
    const key = this.#keyOf(question);
    const cached = this.#answers.get(key);
    if (cached !== undefined) return cached;
    const answer = ask();
    if (this.#answers.size >= MAX_ANSWERS) this.#answers.clear();
    this.#answers.set(key, answer);
    return answer;
  }

  #keyOf(question: PolicyQuestion): string {
    if (this.#previous && hasSameKey(this.#previous.question, question)) return this.#previous.key;
    const { person, action, resource, context } = question;
    const key = JSON.stringify([
      person.id,
      person.schedule,
      person.roles,
      person.isRequester,
      action,
      resource.type,
      context,
    ]);
    this.#previous = { question, key };
    return key;
  }
}

function hasSameKey(a: PolicyQuestion, b: PolicyQuestion): boolean {
  return (
    a.person === b.person && a.context === b.context && a.action === b.action && a.resource.type === b.resource.type
  );
}
