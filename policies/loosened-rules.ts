// Removing a tag must not get around a policy, and nor must a new tag, pool or name. Such a change needs another
// admin. Where the rule asks more than that of the same person, or refuses them, it holds for the change too.
import { EFFECT_NAMES } from '../src/core/changes/change-effects.ts';
import { UNLIMITED_SIZE } from '../src/core/changes/planned-sizes.ts';
import { type GuestLabels, isProductionTag, PRODUCTION_DANGER } from '../src/core/cluster/guests.ts';
import {
  NOTHING_APPROVED,
  type PolicyCircumstances,
  type PolicyQuestion,
  type PolicyResource,
  type Relabelling,
} from '../src/core/people/policy.ts';
import type { Answer, Ask } from './answer.ts';
import { approvalsFrom } from './entities.ts';
import { appliesToAction, attributesRead, mentionsOf } from './inspect.ts';
import { actsOnGuest, policiesEscaped, policiesReadingLabels, readsLabelChange } from './label-readers.ts';
import { withEverythingGiven } from './needs.ts';
import type { LoadedPolicies, Policy } from './read.ts';
import { actionAndGroups, actionGroupsOf, type SchemaAction } from './schema.ts';

export interface Askers {
  readonly allPolicies: (question: PolicyQuestion) => Ask;
  /** Cedar names no permit while a forbid holds, so the permits are also asked by themselves. */
  readonly onlyPermits: (question: PolicyQuestion) => Ask;
}

type Findings = Pick<PolicyCircumstances, 'riskCodes' | 'effects' | 'sizes'>;

/** A later request that a rule is about, asked for the guest as it is and as it will be. */
interface LaterRequest {
  readonly action: string;
  readonly before: Ask;
  readonly after: Ask;
}

const PASSES: Answer = { allowed: true, policies: [], errors: [] };

/** Only the policies that read a changed label, or that a copy escapes, count. Without any, the result allows everything. */
export function askLoosenedRules(
  question: PolicyQuestion,
  becomes: Relabelling,
  loaded: LoadedPolicies,
  askers: Askers,
): Ask {
  const guestsAfter = guestsIn(becomes.resource);
  const readers = policiesReadingLabels(loaded).filter((policy) =>
    guestsIn(question.resource).some((guest, index) => readsLabelChange(policy, guest, guestsAfter[index] ?? guest)),
  );
  // The original of a copy stays under its rules.
  const loosened = becomes.isCopy ? [] : readers;
  const demands = loosened.flatMap((policy) => demandsOf(policy, question, { becomes, loaded, askers }));
  const affected = [...new Set([...readers, ...policiesEscaped(question.resource, becomes, loaded)])];
  if (affected.length > 0 && question.resource.type === 'Guest') demands.push(demandAdmin(affected, question, loaded));
  return (circumstances) => {
    for (const demand of demands) {
      const answer = demand(circumstances);
      if (!answer.allowed) return answer;
    }
    return PASSES;
  };
}

/** Whoever confirms their own changes types the target instead. The requester's own vote never counts as an approval. */
function demandAdmin(readers: readonly Policy[], { person }: PolicyQuestion, { preset, roles }: LoadedPolicies): Ask {
  const refusal = { allowed: false, policies: readers.map(({ id }) => id), errors: [] };
  const isAdmin = person.roles.some((role) => roles.get(role)?.includes('admin'));
  const confirmsAlone = preset === 'solo' || (preset === 'lead' && isAdmin);
  if (confirmsAlone && person.schedule === undefined) return ({ typed }) => (typed ? PASSES : refusal);
  return (circumstances) => (approvalsFrom(circumstances, 'admin') >= 1 ? PASSES : refusal);
}

interface Scene {
  readonly becomes: Relabelling;
  readonly loaded: LoadedPolicies;
  readonly askers: Askers;
}

/** The list is empty unless this rule holds back the person who is asked about, here and now. */
function demandsOf(policy: Policy, question: PolicyQuestion, { becomes, loaded, askers }: Scene): Ask[] {
  const context = { ...question.context, proven: false };
  const extremes = [{ ...context, ...NOTHING_APPROVED }, withEverythingGiven(context, loaded.roles.keys())];
  if (policy.json.effect === 'permit') {
    const later = laterRequests(policy, question, becomes, loaded, askers.onlyPermits);
    const gained = later.filter(({ before, after }) => extremes.some((c) => after(c).allowed && !before(c).allowed));
    return gained.map(demandPermit);
  }
  const forbids = (answer: Answer) => answer.errors.length > 0 || answer.policies.includes(policy.id);
  // A rule that still holds afterwards may ask for less, so only the answer before the change counts.
  const holds = ({ before }: LaterRequest) => extremes.some((c) => forbids(before(c)));
  const held = laterRequests(policy, question, becomes, loaded, askers.allPolicies).filter(holds);
  return held.map(({ before }) => (circumstances) => {
    const answer = before(circumstances);
    return forbids(answer) ? { ...answer, policies: [policy.id] } : PASSES;
  });
}

function demandPermit({ action, before }: LaterRequest): Ask {
  return (circumstances) => ({ ...before(circumstances), action });
}

function guestsIn(resource: PolicyResource): readonly GuestLabels[] {
  if (resource.type === 'Request') return resource.guests ?? [];
  return resource.type === 'Guest' ? [resource] : [];
}

const isProduction = (resource: PolicyResource): boolean =>
  guestsIn(resource).some(({ tags }) => tags.some(isProductionTag));

function laterRequests(
  policy: Policy,
  question: PolicyQuestion,
  becomes: Relabelling,
  loaded: LoadedPolicies,
  prepare: (question: PolicyQuestion) => Ask,
): readonly LaterRequest[] {
  const isDecision = question.resource.type === 'Request';
  return actionsToTry(policy, question, becomes, loaded).flatMap(({ action, risk }) => {
    const about = (resource: PolicyResource) => {
      if (resource.type === 'Request') {
        const request = { ...resource, action, risk, command: action.replace('.', ' ') };
        const ask = prepare({ ...question, resource: request });
        return () => ask;
      }
      const ask = prepare({ ...question, action, resource, context: { ...question.context, risk } });
      const ownDangers = isProduction(resource) && risk !== 'read' ? [PRODUCTION_DANGER] : [];
      return (found: Findings): Ask =>
        (circumstances) =>
          ask({ ...circumstances, ...found, risk, riskCodes: [...found.riskCodes, ...ownDangers] });
    };
    const [before, after] = [about(question.resource), about(becomes.resource)];
    const findings = isDecision ? [NO_FINDINGS] : findingsToTry(policy);
    return findings.map((found) => ({ action, before: before(found), after: after(found) }));
  });
}

/** Of the actions that the policies cannot tell apart, one stands for all. */
function actionsToTry(
  policy: Policy,
  { action: asked, resource }: PolicyQuestion,
  { types }: Relabelling,
  { actions, policies }: LoadedPolicies,
): readonly SchemaAction[] {
  const applies = (action: SchemaAction) => appliesToAction(policy.json.action, actionAndGroups(action));
  const possible = actions.filter((action) => action.risk !== 'control' && actsOnGuest(action, types));
  // Whether a permit adds anything depends on all other permits.
  const rivals = policy.json.effect === 'permit' ? policies.filter(({ json }) => json.effect === 'permit') : [policy];
  let candidates = possible.filter(applies);
  let named = rivals.flatMap(({ json }) => mentionsOf(json).entities('Action'));
  if (resource.type === 'Request') {
    if (!actions.some((action) => action.action === asked && applies(action))) return [];
    candidates = possible.filter(({ risk }) => actionGroupsOf(risk).includes('changes'));
    const readsAction = attributesRead(policy.json).some((name) => name === 'action' || name === 'command');
    named = readsAction ? candidates.map(({ action }) => action) : [];
  }
  const alike = Map.groupBy(candidates, ({ action, risk }) => (named.includes(action) ? action : risk));
  return [...alike.values()].flatMap((group) => group.slice(0, 1));
}

const NO_FINDINGS: Findings = { riskCodes: [], effects: [], sizes: undefined };

const WORST_FINDINGS = {
  effects: EFFECT_NAMES.filter((name) => name !== 'keeps-data'),
  sizes: { cores: UNLIMITED_SIZE, memoryMiB: UNLIMITED_SIZE, diskGiB: UNLIMITED_SIZE, accessMinutes: UNLIMITED_SIZE },
};

/** Nobody knows what a later plan will find, so the rule is asked about the mildest one and about the worst. */
function findingsToTry({ json }: Policy): readonly Findings[] {
  const { texts } = mentionsOf(json);
  const codes = texts('riskCodes').filter((code) => code !== PRODUCTION_DANGER);
  return [
    NO_FINDINGS,
    { ...WORST_FINDINGS, riskCodes: codes },
    ...codes.map((code) => ({ ...WORST_FINDINGS, riskCodes: [code] })),
    ...EFFECT_NAMES.filter((name) => texts('effects').includes(name)).map((name) => ({
      ...WORST_FINDINGS,
      riskCodes: codes,
      effects: [name],
    })),
  ];
}
