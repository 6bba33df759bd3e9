import type { Question } from '../src/core/policy.ts';
import type { Policy } from './read.ts';
import { groupsOf, type PolicyAction } from './schema.ts';
import { concerns, looksAtResource } from './shape.ts';

/** Answers kept at most; all are dropped beyond, since the minute in the context makes old ones useless anyway. */
const KEPT = 256;

/**
 * Remembers yes and no for actions whose policies never look at the resource. Filtering 10,000 guests by
 * `guest.see` with the shipped policies is then one question instead of 10,000 (1.4 s of a blocked process).
 * Every policy that could apply to the action is looked at when loading; one that looks at the resource, and
 * nothing is remembered for that action.
 */
export class Memory {
  readonly blind: ReadonlySet<string>;
  readonly #answers = new Map<string, boolean>();
  /** A list asks with the very same person and context for each guest, so its key is made once. */
  #last: { readonly question: Question; readonly key: string } | undefined;

  constructor(policies: readonly Policy[], actions: readonly PolicyAction[]) {
    const looking = policies.filter(({ json }) => looksAtResource(json)).map(({ json }) => json.action);
    const blind = actions.filter((action) => {
      const names = new Set([action.action, ...groupsOf(action.risk)]);
      return !looking.some((constraint) => concerns(constraint, names));
    });
    this.blind = new Set(blind.map(({ action }) => action));
  }

  /** The remembered answer, or that of `ask`. */
  answer(question: Question, ask: () => boolean): boolean {
    if (!this.blind.has(question.action)) return ask();
    const key = this.#keyOf(question);
    const known = this.#answers.get(key);
    if (known !== undefined) return known;
    const answer = ask();
    if (this.#answers.size >= KEPT) this.#answers.clear();
    this.#answers.set(key, answer);
    return answer;
  }

  #keyOf(question: Question): string {
    const { person, action, resource, context } = question;
    const last = this.#last?.question;
    const same = last?.person === person && last.context === context && last.action === action;
    if (this.#last && same && last.resource.type === resource.type) return this.#last.key;
    const key = JSON.stringify([person.id, person.automation, person.roles, action, resource.type, context]);
    this.#last = { question, key };
    return key;
  }
}
