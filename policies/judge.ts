// Answers "may this person do this, here and now?" by asking Cedar.

import type { AuthorizationAnswer } from '@cedar-policy/cedar-wasm/nodejs';
import type { GuestLabels } from '../src/core/cluster/guests.ts';
import {
  NOTHING_APPROVED,
  type PolicyAspect,
  type PolicyCircumstances,
  type PolicyJudge,
  type PolicyQuestion,
  type PolicyResource,
  type PolicyVerdict,
  type Relabelling,
} from '../src/core/people/policy.ts';
import type { Answer, Ask } from './answer.ts';
import { AnswerCache } from './answer-cache.ts';
import { authorizer } from './authorize.ts';
import {
  actionUid,
  asksAsRequester,
  contextFor,
  entitiesFor,
  isOperatorsRollback,
  principalUid,
  resourceUid,
} from './entities.ts';
import { GuestEquivalence } from './guest-equivalence.ts';
import { appliesToAction, attributesRead, mayReadTime, mentionsOf, turningMinutesOf } from './inspect.ts';
import { policiesEscaped, policiesReadingLabels, readsLabelChange } from './label-readers.ts';
import { askLoosenedRules } from './loosened-rules.ts';
import { findNeeds, withEverythingGiven } from './needs.ts';
import { PreparsedPolicies } from './preparsed.ts';
import type { LoadedPolicies, Policy } from './read.ts';
import { actionAndGroups } from './schema.ts';

/** One aspect of a decision. Its `ask` takes the circumstances that all aspects share. */
interface AspectQuestion<A extends PolicyAspect> {
  readonly aspect: A;
  readonly question: PolicyQuestion;
  readonly ask: Ask;
}

interface Decision<A extends PolicyAspect> {
  readonly verdict: PolicyVerdict;
  readonly refused?: A;
}

const WARM_UP_QUESTION: PolicyQuestion = {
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
    ...NOTHING_APPROVED,
    readonly: false,
    early: false,
  },
};

/** The search for missing approvals asks about each aspect some ten times, so beyond this number it takes samples. */
const MAX_SEARCHED_ASPECTS = 40;

export class CedarJudge implements PolicyJudge {
  readonly pools: readonly string[];
  readonly readsLabels: boolean;
  readonly turningMinutes: readonly number[];
  readonly #labelReaders: readonly Policy[];
  readonly #policies: ReadonlyMap<string, Policy>;
  readonly #roles: ReadonlyMap<string, readonly string[]>;
  readonly #countedRoles: readonly string[];
  /** The ids of the policies that name the emergency override, `break-glass`. */
  readonly #overridePolicies: ReadonlySet<string>;
  readonly #riskByAction: ReadonlyMap<string, string>;
  readonly #actionsReadingProtection: ReadonlySet<string>;
  /** Where no policy reads the time, every question names the same one, so that answers can be used again. */
  readonly #fixedTime: Partial<PolicyCircumstances>;
  readonly #equivalence: GuestEquivalence;
  readonly #cache: AnswerCache;
  readonly #preparsed: PreparsedPolicies;
  readonly #loaded: LoadedPolicies;
  #judgeOfPermits: CedarJudge | undefined;

  constructor(loaded: LoadedPolicies) {
    const { policies, roles, actions } = loaded;
    this.#loaded = loaded;
    this.#policies = new Map(policies.map((policy) => [policy.id, policy]));
    this.#roles = roles;
    this.pools = [...new Set(policies.flatMap(({ json }) => mentionsOf(json).texts('pool')))];
    this.#labelReaders = policiesReadingLabels(loaded);
    this.readsLabels = this.#labelReaders.length > 0;
    const forLabels = this.readsLabels ? ['admin'] : [];
    this.#countedRoles = [...new Set([...policies.flatMap((policy) => policy.countedRoles), ...forLabels])];
    this.#riskByAction = new Map(actions.map(({ action, risk }) => [action, risk]));

    const namingOverride = policies.filter(({ json }) => mentionsOf(json).entities('Action').includes('break-glass'));
    this.#overridePolicies = new Set(namingOverride.map(({ id }) => id));

    const readingProtection = policies.filter(({ json }) => attributesRead(json).includes('protected'));
    const affectedActions = actions.filter((action) =>
      readingProtection.some(({ json }) => appliesToAction(json.action, actionAndGroups(action))),
    );
    this.#actionsReadingProtection = new Set(affectedActions.map(({ action }) => action));

    this.#fixedTime = policies.some(({ json }) => mayReadTime(json)) ? {} : { weekday: 1, minuteOfDay: 0 };
    this.turningMinutes = [...new Set(policies.flatMap(({ json }) => turningMinutesOf(json)))];
    this.#equivalence = new GuestEquivalence(policies);
    this.#cache = new AnswerCache(policies, actions);
    this.#preparsed = new PreparsedPolicies(policies, [...roles.keys()], actions);
    // The first question compiles Cedar's code, and fails on a role that Cedar cannot use. Both belong to the start.
    this.#prepare(WARM_UP_QUESTION)(WARM_UP_QUESTION.context);
  }

  decide(question: PolicyQuestion): PolicyVerdict {
    const { action, resource, context } = question;
    return this.decideAll(question, [{ action, resource, context: { risk: context.risk } }]).verdict;
  }

  decideAll<A extends PolicyAspect>(
    { person, context }: Pick<PolicyQuestion, 'person' | 'context'>,
    aspects: readonly [A, ...A[]],
  ): Decision<A> {
    const parts = this.#distinctAspects(aspects).map((aspect): AspectQuestion<A> => {
      const question = { person, ...aspect, context: { ...context, ...aspect.context } };
      const { becomes, permitted } = aspect;
      const ask = becomes ? this.#prepareLoosened(question, becomes) : this.#prepare(question, permitted);
      return { aspect, question, ask: (shared) => ask({ ...shared, ...aspect.context }) };
    });
    const bestCase = withEverythingGiven(context, this.#roles.keys());
    // Before there is a plan, only a refusal that no approval can lift counts.
    const actual = context.early ? bestCase : context;

    const denial = this.#firstDenial(parts, actual, isRefusal);
    const deciding = parts.map(({ ask }) => ask(actual)).filter(({ allowed }) => allowed === !denial);
    const policies = [...new Set(deciding.flatMap((answer) => answer.policies))];
    if (!denial) return { verdict: { answer: 'allowed', needs: [], policies, why: '' } };

    const finalDenial = this.#firstDenial(parts, actual, hasErrors) ?? this.#firstDenial(parts, bestCase, isRefusal);
    if (finalDenial) return finalDenial;

    const searched = aspectsToSearch(parts, context);
    const [firstAspect] = aspects;
    const needs = findNeeds(context, {
      isAllowed: (shared) => searched.every(({ ask }) => ask(shared).allowed),
      roles: this.#roles,
      countedRoles: this.#countedRoles,
      weakestApprover: () => this.#weakestApprover(firstAspect, { ...context, ...firstAspect.context }),
    });
    if (needs.length === 0) return denial;
    return { verdict: { answer: 'needs', needs, policies, why: '' } };
  }

  policiesReading(before: GuestLabels, after: GuestLabels): readonly string[] {
    return this.#labelReaders.filter((policy) => readsLabelChange(policy, before, after)).map(({ id }) => id);
  }

  readsTag(tag: string, action: string, risk: string): boolean {
    const names = new Set([action, risk, 'changes', 'approve']);
    return this.#labelReaders.some(
      (policy) => appliesToAction(policy.json.action, names) && readsLabelChange(policy, { tags: [tag] }, { tags: [] }),
    );
  }

  policiesEscaped(original: PolicyResource, copy: Relabelling): readonly string[] {
    return policiesEscaped(original, copy, this.#loaded).map(({ id }) => id);
  }

  riskOf(action: string): string | undefined {
    return this.#riskByAction.get(action);
  }

  allows(question: PolicyQuestion): boolean {
    const { context } = question;
    return this.#cache.answer(question, () => {
      const circumstances = context.early ? withEverythingGiven(context, this.#roles.keys()) : context;
      return this.#prepare(question)(circumstances).allowed;
    });
  }

  ignoresResource(action: string): boolean {
    return this.#cache.actionsIgnoringResource.has(action);
  }

  asksProtection(action: string): boolean {
    return this.#actionsReadingProtection.has(action);
  }

  /** Of aspects that must get the same answer, only the first is kept. */
  #distinctAspects<A extends PolicyAspect>(aspects: readonly A[]): readonly A[] {
    return firstOfEach(aspects, ({ action, resource, context, permitted, becomes }) =>
      JSON.stringify([action, this.#equivalence.relevantPart(resource), context, permitted, becomes]),
    );
  }

  #firstDenial<A extends PolicyAspect>(
    parts: readonly AspectQuestion<A>[],
    shared: PolicyCircumstances,
    isDenial: (answer: Answer) => boolean,
  ): Decision<A> | undefined {
    const part = parts.find(({ ask }) => isDenial(ask(shared)));
    if (!part) return undefined;
    return { verdict: this.#explainDenial(part.question, part.ask(shared)), refused: part.aspect };
  }

  #explainDenial(question: PolicyQuestion, { policies, errors, action = question.action }: Answer): PolicyVerdict {
    const denied = { answer: 'denied', needs: [], policies } as const;
    if (errors.length > 0) return { ...denied, why: joinDistinct(errors) };
    if (policies.length === 0)
      return { ...denied, why: describeMissingPermit({ ...question, action }), unpermitted: true };
    // Cedar lists them in any order, and guests that the same rules refuse must get the same words.
    const reasons = policies.toSorted().map((id) => this.#policies.get(id)?.says ?? `Forbidden by policy ${id}.`);
    return { ...denied, why: joinDistinct(reasons) };
  }

  /** The least powerful role whose members may approve such a request. */
  #weakestApprover({ resource, action }: PolicyAspect, context: PolicyCircumstances): string {
    const bestCase = withEverythingGiven(context, this.#roles.keys());
    const cluster = resource.type === 'Bot' ? '' : resource.cluster;
    const request = { id: '', requester: 'somebody', command: '', risk: context.risk, cluster, action, person: '' };
    const mayApprove = (role: string): boolean => {
      const ask = this.#prepare({
        person: { id: 'somebody else', roles: [role] },
        action: 'approve',
        resource: { type: 'Request', ...request },
        context: bestCase,
      });
      return ask(bestCase).allowed;
    };
    const weakestFirst = [...this.#roles].sort(([, a], [, b]) => a.length - b.length).map(([role]) => role);
    return weakestFirst.find(mayApprove) ?? 'operator';
  }

  /**
   * Prepares a question that can then be asked under several circumstances. With `isPermitted`, the permit of another
   * aspect covers it, so it is allowed unless a forbid applies.
   */
  #prepare(question: PolicyQuestion, isPermitted = false): Ask {
    const variants = this.#equivalence
      .variantsToAsk(question.resource)
      .map((resource) => this.#prepareWithinOperators({ ...question, resource }));
    const passes = ({ allowed, errors, policies }: Answer) =>
      allowed || (isPermitted && policies.length === 0 && errors.length === 0);
    return (circumstances) => {
      const answers = variants.map((ask) => ask(circumstances));
      const refusal = answers.find((answer) => !passes(answer));
      if (refusal) return refusal;
      const [first] = answers;
      if (!first) throw new Error(`Cedar was not asked about ${question.action}`);
      return { ...first, allowed: true };
    };
  }

  #prepareLoosened(question: PolicyQuestion, becomes: Relabelling): Ask {
    return askLoosenedRules(question, becomes, this.#loaded, {
      allPolicies: (asked) => this.#prepare(asked),
      onlyPermits: (asked) => {
        const policies = this.#loaded.policies.filter(({ json }) => json.effect === 'permit');
        this.#judgeOfPermits ??= new CedarJudge({ ...this.#loaded, policies });
        return this.#judgeOfPermits.#prepare(asked);
      },
    });
  }

  /** A requester may not ask for more than an operator, so a forbid that is addressed to operators binds them too. */
  #prepareWithinOperators(question: PolicyQuestion): Ask {
    const asRequester = asksAsRequester(question, this.#loaded);
    const ask = this.#prepareVariant(question, asRequester);
    if (isOperatorsRollback(question, this.#loaded)) return this.#orAsRequester(question, ask);
    if (!asRequester || ['read', 'control'].includes(this.riskOf(question.action) ?? '')) return ask;
    const person = { ...question.person, roles: [...question.person.roles, 'operator'] };
    const askAsOperator = this.#prepareVariant({ ...question, person }, true);
    return (circumstances) => {
      const answer = ask(circumstances);
      // A refusal stands, and so does what the site's own policies permit this person.
      if (answer.errors.length > 0 || answer.policies.some((id) => id !== 'common.requester.asks')) return answer;
      const ofOperator = askAsOperator(circumstances);
      return ofOperator.allowed ? answer : ofOperator;
    };
  }

  /** What a site permits its operators stands, whatever it forbids requesters. What it permits only requesters stays theirs. */
  #orAsRequester(question: PolicyQuestion, ask: Ask): Ask {
    const askAsRequester = this.#prepareVariant(question, true);
    return (circumstances) => {
      const answer = ask(circumstances);
      if (answer.allowed || answer.errors.length > 0) return answer;
      const ofRequester = askAsRequester(circumstances);
      if (ofRequester.allowed)
        return ofRequester.policies.includes('common.operator.rolls-back') ? ofRequester : answer;
      return answer.policies.length > 0 ? answer : ofRequester;
    };
  }

  /** The question is turned into Cedar's entities once, however often it is asked. */
  #prepareVariant(question: PolicyQuestion, asRequester: boolean): Ask {
    const { action } = question;
    // A site may take a script out of its config while a request for it waits. Cedar refuses that too, in its own words.
    if (action.startsWith('script.') && !this.#preparsed.hasAction(action))
      return () => ({
        allowed: false,
        policies: [],
        errors: [`The config has no ${action.replace('.', ' ')} any more.`],
      });
    const authorize = authorizer({
      principal: principalUid(question.person),
      action: actionUid(question.action),
      resource: resourceUid(question.resource),
      entities: entitiesFor(question, this.#roles),
      ...this.#preparsed.forAction(question.action, question.context.risk),
      validateRequest: true,
    });
    return (circumstances) => {
      try {
        const context = contextFor({ ...circumstances, ...this.#fixedTime }, this.#roles.keys(), asRequester);
        const answer = readAnswer(authorize(context));
        if (answer.allowed && this.#isAccidentalOverride(question, answer))
          return { allowed: false, policies: [], errors: [] };
        return answer;
      } catch (error) {
        // The WebAssembly module throws what it cannot convert, such as a fraction where a whole number belongs.
        return { allowed: false, policies: [], errors: [`The policies could not be asked: ${String(error)}`] };
      }
    };
  }

  /** An emergency override replaces every approval. A permit for all actions at once is hardly meant to grant that. */
  #isAccidentalOverride({ action }: PolicyQuestion, { policies }: Answer): boolean {
    return action === 'break-glass' && !policies.some((id) => this.#overridePolicies.has(id));
  }
}

const isRefusal = (answer: Answer): boolean => !answer.allowed;
const hasErrors = (answer: Answer): boolean => answer.errors.length > 0;
const joinDistinct = (sentences: readonly string[]): string => [...new Set(sentences)].join(' ');

/**
 * Among very many guests, one stands for all that the same policies hold back. That only shapes what the card asks
 * for: each vote is still judged for all guests.
 */
function aspectsToSearch<A extends PolicyAspect>(
  parts: readonly AspectQuestion<A>[],
  context: PolicyCircumstances,
): readonly AspectQuestion<A>[] {
  if (parts.length <= MAX_SEARCHED_ASPECTS) return parts;
  return firstOfEach(parts, ({ aspect, ask }) => `${aspect.action} ${ask(context).policies.toSorted().join()}`);
}

function firstOfEach<T>(items: readonly T[], keyOf: (item: T) => string): readonly T[] {
  const firstByKey = new Map<string, T>();
  for (const item of items) {
    const key = keyOf(item);
    if (!firstByKey.has(key)) firstByKey.set(key, item);
  }
  return [...firstByKey.values()];
}

/** Explains a no that comes from no forbid. */
function describeMissingPermit({ action, person: { schedule, roles } }: PolicyQuestion): string {
  if (schedule !== undefined) return `No policy permits ${action} for Automation::"${schedule}" here.`;
  if (roles.length === 0) return `You hold no role here, and no policy permits ${action} without one.`;
  const noun = roles.length === 1 ? 'role' : 'roles';
  return `No policy permits ${action} for ${noun} ${roles.join(', ')}.`;
}

/**
 * Cedar skips a policy whose evaluation fails: a forbid that meets an error (measured with 4.13: an overflow, a
 * missing attribute) leaves an allow with diagnostics behind. So any diagnostic at all is a no.
 */
function readAnswer(answer: AuthorizationAnswer): Answer {
  if (answer.type === 'failure') {
    const errors = answer.errors.map(({ message }) => `The policies could not be asked: ${message}.`);
    return { allowed: false, policies: [], errors };
  }
  const { decision, diagnostics } = answer.response;
  const errors = diagnostics.errors.map(({ policyId, error }) => `Policy ${policyId} failed: ${error.message}.`);
  const failedPolicies = diagnostics.errors.map(({ policyId }) => policyId);
  if (errors.length > 0) return { allowed: false, policies: failedPolicies, errors };
  return { allowed: decision === 'allow', policies: diagnostics.reason, errors };
}
