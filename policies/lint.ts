import type { PolicyJson } from '@cedar-policy/cedar-wasm/nodejs';
import type { PolicyCircumstances, PolicyQuestion } from '../src/core/people/policy.ts';
import { cedar } from './cedar.ts';
import { actionUid, asksAsRequester, contextFor, entitiesFor, principalUid, resourceUid } from './entities.ts';
import { appliesToAction, constrainsOnlyType } from './inspect.ts';
import { MAX_VOTES, withEverythingGiven } from './needs.ts';
import { preparseSchema } from './preparsed.ts';
import type { LoadedPolicies, Policy } from './read.ts';
import { SampleQuestions, schedulesNamedIn } from './sample-questions.ts';
import { actionGroupsOf } from './schema.ts';
import { type ConfiguredNames, remarksOnUnknownNames } from './unknown-names.ts';

/** Something in a policy that is valid but probably not meant. */
export interface PolicyRemark {
  readonly file: string;
  readonly line: number;
  /** The policy's `@id`. */
  readonly policy: string;
  readonly says: string;
}

/** Returns the ids of all policies that apply to a question, permits and forbids alike. */
type FindApplying = (question: PolicyQuestion) => readonly string[];

/** A policy is called useless only after this many questions. Most show their use within a dozen. */
const MAX_QUESTIONS = 1000;

/**
 * Finds policies that change no answer, and permits that nothing limits. Cedar itself finds only what cannot be true by
 * its types. Here each policy is asked questions made of its own roles, tags, channels and times, to see whether any
 * answer would differ without it. That is a search and no proof, so it leads to remarks, never to refusals.
 *
 * Only the site's own policies are checked: tests cover the shipped ones.
 */
export function lint(loaded: LoadedPolicies, configuredNames: ConfiguredNames): readonly PolicyRemark[] {
  const { policies, roles, actions, siteFiles } = loaded;
  const findApplying = prepareFindApplying(loaded);
  const effects = new Map(policies.map(({ id, json }) => [id, json.effect]));
  const schedules = schedulesNamedIn(policies);
  const remarks: PolicyRemark[] = [];
  for (const policy of policies) {
    const { file, line, id, json } = policy;
    if (!siteFiles.includes(file)) continue;
    const newSamples = () => new SampleQuestions(json, roles, actions, schedules);
    const findings = [
      remarkOnUnlimitedPermit(json),
      ...remarksOnUnknownNames(json, configuredNames),
      remarkOnTooManyApprovals(policy, findApplying, newSamples(), [...roles.keys()]) ??
        remarkOnUselessPolicy(policy, effects, findApplying, newSamples()),
    ];
    for (const says of findings) {
      if (says !== undefined) remarks.push({ file, line, policy: id, says });
    }
  }
  return remarks;
}

/** With every policy turned into a permit, one answer of Cedar names all that apply. */
function prepareFindApplying(loaded: LoadedPolicies): FindApplying {
  const { policies, roles, schema } = loaded;
  const preparsedSchemaName = preparseSchema(schema);
  const preparsedPolicySetId = `${preparsedSchemaName}/lint`;
  const asPermits = policies.map(({ id, json }): [string, PolicyJson] => [id, { ...json, effect: 'permit' }]);
  const parsed = cedar().preparsePolicySet(preparsedPolicySetId, { staticPolicies: Object.fromEntries(asPermits) });
  if (parsed.type === 'failure') throw new Error(parsed.errors.map(({ message }) => message).join('; '));
  return (question) => {
    const answer = cedar().statefulIsAuthorized({
      principal: principalUid(question.person),
      action: actionUid(question.action),
      resource: resourceUid(question.resource),
      entities: entitiesFor(question, roles),
      context: contextFor(question.context, roles.keys(), asksAsRequester(question, loaded)),
      preparsedSchemaName,
      preparsedPolicySetId,
    });
    if (answer.type !== 'success') return [];
    return answer.response.diagnostics.reason;
  };
}

function remarkOnUnlimitedPermit({ effect, principal, action, resource, conditions }: PolicyJson): string | undefined {
  if (effect !== 'permit' || conditions.length > 0) return undefined;
  const permitsChanges = appliesToAction(action, new Set(['changes', ...actionGroupsOf('destructive')]));
  const isForReading = !permitsChanges && appliesToAction(action, new Set(['read', 'help', 'whoami']));
  if (constrainsOnlyType(principal) && !isForReading)
    return 'permits this to everybody, also to people without any role: name who, principal in Role::"…"';
  if (constrainsOnlyType(resource) && permitsChanges)
    return 'permits every change to everything: limit it to actions, to a cluster, or by a when { … }';
  return undefined;
}

/** Finds a forbid that approvals would lift, but only more of them than are ever counted. */
function remarkOnTooManyApprovals(
  { id, json }: Policy,
  findApplying: FindApplying,
  samples: SampleQuestions,
  roles: readonly string[],
): string | undefined {
  // This matches both `approvals` and `approvers`.
  const countsApprovals = JSON.stringify(json.conditions).includes('"approv');
  if (json.effect !== 'forbid' || !countsApprovals) return undefined;
  const votes = (count: number) => ({
    approvers: count,
    approvals: Object.fromEntries(roles.map((role) => [role, count])),
  });
  for (let asked = 0; asked < MAX_QUESTIONS / 10; asked += 1) {
    const question = samples.next();
    const bestCase = withEverythingGiven({ ...question.context, ...votes(0) }, roles);
    const applies = (context: PolicyCircumstances) => findApplying({ ...question, context }).includes(id);
    if (applies(bestCase) && !applies({ ...bestCase, ...votes(1000) }))
      return `no approvals lift it: it wants more than ${MAX_VOTES}, and no more are ever counted`;
  }
  return undefined;
}

/** Says why no answer would change without the policy. Returns undefined as soon as one answer would. */
function remarkOnUselessPolicy(
  { id, json }: Policy,
  effects: ReadonlyMap<string, string>,
  findApplying: FindApplying,
  samples: SampleQuestions,
): string | undefined {
  const isPermit = json.effect === 'permit';
  let timesApplied = 0;
  /** This counts how often each other policy settled an answer in its place. */
  const timesSettledBy = new Map<string, number>();
  for (let asked = 0; asked < MAX_QUESTIONS; asked += 1) {
    const applying = findApplying(samples.next());
    if (!applying.includes(id)) continue;
    timesApplied += 1;
    const others = applying.filter((other) => other !== id);
    const forbids = others.filter((other) => effects.get(other) === 'forbid');
    const permits = others.filter((other) => effects.get(other) === 'permit');
    const isOnlyPermit = isPermit && permits.length === 0;
    const overrulesPermit = !isPermit && permits.length > 0;
    if (forbids.length === 0 && (isOnlyPermit || overrulesPermit)) return undefined;
    const settling = isPermit ? [...forbids, ...permits] : forbids;
    for (const other of settling) timesSettledBy.set(other, (timesSettledBy.get(other) ?? 0) + 1);
  }
  if (timesApplied === 0)
    return 'no question was found that it applies to: look at its conditions, and at the names in them';
  const sometimes = [...timesSettledBy.keys()];
  const always = sometimes.filter((other) => timesSettledBy.get(other) === timesApplied);
  if (!isPermit && always.length === 0) return 'forbids only what nobody is permitted anyway';
  const sources = always.length > 0 ? always : sometimes;
  const problem = isPermit ? 'changes no answer' : 'forbids only what is forbidden anyway';
  return `${problem}; the answers come from ${sources.join(', ')}`;
}
