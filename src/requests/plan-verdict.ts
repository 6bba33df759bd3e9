import { roleTable } from '../access/people.ts';
import { decisionAspects, type OwnAction, type PlanAspect, planAspects } from '../access/plan-aspects.ts';
import {
  overrideVote,
  type PolicyScene,
  policyQuestion,
  readingContext,
  sceneForAction,
  tallyVotes,
} from '../access/policy-questions.ts';
import { atLeastOne, type CommandActions, singleRequestsOf } from '../access/single-requests.ts';
import type { Config } from '../config/schema.ts';
import type { ChangedGuest } from '../core/changes/change.ts';
import { isRiskAbove } from '../core/changes/risk.ts';
import { isProductionTag } from '../core/cluster/guests.ts';
import type { PolicyCircumstances, PolicyJudge, PolicyNeed, PolicyVerdict } from '../core/people/policy.ts';
import { type RequestRecord, requesterReason, type Vote } from '../core/plans/request.ts';
import type { OutageIntent, OwnNumberIntent } from '../core/plans/shared-intents.ts';
import { cardTextAsString } from '../core/text/card-text.ts';
import { sayOnce } from '../core/text/say-once.ts';
import { describeLabelChanges } from './plan-facts/label-changes.ts';
import { describeRefusedPart, refusalOfMembers } from './refused-part.ts';

export interface JudgedRequest
  extends Pick<RequestRecord, 'plan' | 'action' | 'risk' | 'requester' | 'fingerprint' | 'options'> {
  /** The request is running, and `plan` holds only its next steps. */
  readonly isPart?: boolean;
  readonly partOf?: RequestRecord['plan'];
  /** Only the answer is read, so a refusal need not ask about each guest again to name it. */
  readonly needsNoReasons?: boolean;
}

interface Judging {
  readonly config: Config;
  readonly judge: PolicyJudge;
  readonly commands: CommandActions;
  readonly scene: PolicyScene;
  readonly label: (guest: ChangedGuest) => string;
  readonly noOtherApprover?: boolean;
  readonly revokesNonOperator?: boolean;
  readonly namesOthers?: boolean;
}

/** No policy may ask for more approvals (policies/needs.ts). */
const MAX_APPROVALS = 9;

/** To keep lost changes after an outage, policies/team.cedar asks only for one's own confirmation. */
function keepsLostChanges({ plan, partOf: whole = plan }: JudgedRequest): boolean {
  const { isWithoutOutage }: OutageIntent = whole.intent;
  return whole.command === 'replication keep' && !isWithoutOutage;
}

const isForSeveralGuests = ({ plan, partOf: whole = plan }: JudgedRequest): boolean => (whole.members?.length ?? 1) > 1;

function restoresUnderOwnNumber({ plan, partOf: whole = plan }: JudgedRequest): boolean {
  const { replaces, back }: OwnNumberIntent = whole.intent;
  return replaces === true || back === true;
}

/** Asks the policies about every aspect of a plan, with the votes that count. */
export function judgePlan(request: JudgedRequest, votes: readonly Vote[], judging: Judging): PolicyVerdict {
  const { commands, config, judge, scene, label } = judging;
  const { plan, requester, options } = request;
  // A plan whose effects raise its risk is approved instead of confirmed. That also holds for its routine parts.
  const isPartOfRiskier = request.isPart === true && isRiskAbove(request.risk, ownActionOf(request, judge).risk);
  const singles = singleRequestsOf(request, commands).map((single) => ({
    ...single,
    aspects: planAspects(single.plan, ownActionOf(single, judge), scene.person.schedule !== undefined),
  }));
  const aspects = atLeastOne(singles.flatMap((single) => single.aspects));
  const decide = (counted: readonly Vote[]): PolicyVerdict => {
    const asked = readingContext(sceneForAction(scene, request.action));
    const tally = tallyVotes(counted, requester, request.fingerprint);
    const context = {
      ...asked.context,
      ...tally,
      noOtherApprover: judging.noOtherApprover,
      revokesNonOperator: judging.revokesNonOperator,
      namesOthers: judging.namesOthers,
      keepsLostChanges: keepsLostChanges(request),
      severalGuests: isForSeveralGuests(request),
      ownNumber: restoresUnderOwnNumber(request),
      confirmed: tally.confirmed || (isPartOfRiskier && tally.approvers > 0),
      ...grantedByOverride(counted, request.fingerprint, config),
      reason: requesterReason({ options, requester, votes: counted }),
    };
    const { verdict, refused } = judge.decideAll({ ...asked, context }, aspects);
    if (!refused || request.needsNoReasons) return verdict;
    if (plan.members) {
      const judged = singles.map((single) => ({ ...single.plan, verdict: judgePlan(single, counted, judging) }));
      return refusalOfMembers(judged) ?? verdict;
    }
    const part = describeRefusedPart({
      plan,
      action: request.action,
      refused,
      isRaised: isRiskAbove(refused.context.risk, judge.riskOf(request.action) ?? ''),
      label,
    });
    if (!part) return verdict;
    return { ...verdict, part: { ...part, why: verdict.why }, why: [...part.lines, verdict.why].join(' ') };
  };
  let verdict = decide(votes);
  // Where each approval needs a second factor, one without it does not count, and is asked for as if it were not there.
  const { needs } = verdict;
  const validVotes = votes.filter((vote) => vote.factor || !needsSecondFactorFor(vote.kind, needs));
  if (validVotes.length < votes.length) verdict = decide(validVotes);
  const changes = singles.flatMap((single) =>
    describeLabelChanges(single.aspects, judge).map((says) => ({ guest: single.plan.target, says })),
  );
  const labelChanges = sayOnce(changes, singles.length).map(cardTextAsString);
  if (labelChanges.length > 0) verdict = { ...verdict, labelChanges };
  if (judge.readsLabels && isProductionTagRead(aspects, judge)) verdict = { ...verdict, readsProduction: true };
  if (acceptsOwnProof(request)) return verdict;
  return { ...verdict, needs: verdict.needs.map(withoutProof) };
}

function isProductionTagRead(aspects: readonly PlanAspect[], judge: PolicyJudge): boolean {
  const questions = aspects.flatMap(({ action, context, resource }) => {
    const tags = resource.type === 'Guest' ? resource.tags.filter(isProductionTag) : [];
    return tags.map((tag) => [tag, action, context.risk] as const);
  });
  const distinct = new Map(questions.map((question) => [question.join(' '), question]));
  return distinct.values().some((question) => judge.readsTag(...question));
}

/** Asks whether a person may approve, deny, cancel or stop a request. They must be allowed to for each of its guests. */
export function judgeDecision(
  action: string,
  request: RequestRecord,
  given: Partial<PolicyCircumstances>,
  { commands, judge, scene }: Pick<Judging, 'commands' | 'judge' | 'scene'>,
): PolicyVerdict {
  const { at, cluster } = request.plan;
  if (at && action === 'break-glass') return NO_EMERGENCY;
  const { person, context } = readingContext(sceneForAction(scene, request.action));
  const aspects = singleRequestsOf(request, commands).flatMap((single) =>
    decisionAspects(action, single, ownActionOf(single, judge)),
  );
  const { verdict } = judge.decideAll(
    { person, context: { ...context, risk: 'control', ...given } },
    atLeastOne(aspects),
  );
  if (!at || at.epochMs <= scene.now || verdict.answer !== 'denied' || verdict.policies.length === 0) return verdict;
  // A rule about deciding goes by the time of the decision. One that forbids the change too is a window for the run.
  const change = judge.decide(policyQuestion(scene, request.action, request.risk, { type: 'Cluster', cluster }));
  if (!verdict.policies.every((id) => change.policies.includes(id))) return verdict;
  return judgeDecision(action, request, given, { commands, judge, scene: { ...scene, now: at.epochMs } });
}

const NO_EMERGENCY: PolicyVerdict = {
  answer: 'denied',
  needs: [],
  policies: [],
  why: 'A request that waits for a set time is no emergency.',
};

/** A request has the risk of its effects, which may be above that of its action. */
function ownActionOf({ action, risk }: Pick<RequestRecord, 'action' | 'risk'>, judge: PolicyJudge): OwnAction {
  return { action, risk: judge.riskOf(action) ?? risk };
}

/** An emergency override replaces only the approvals. Rules about times and channels still apply. */
function grantedByOverride(votes: readonly Vote[], fingerprint: string, config: Config): Partial<PolicyCircumstances> {
  const vote = overrideVote({ votes, fingerprint });
  if (!vote) return {};
  const roles = Object.keys(roleTable(config));
  const approvals = Object.fromEntries(roles.map((role) => [role, MAX_APPROVALS]));
  const granted = { approvals, approvers: MAX_APPROVALS };
  // An override without a second factor leaves that answer to the other votes.
  return vote.factor ? { ...granted, secondFactor: true } : granted;
}

/** A signature shows that an account belongs to the requester; it says nothing about anybody else. */
export function acceptsOwnProof({ plan, requester }: Pick<RequestRecord, 'plan' | 'requester'>): boolean {
  return plan.target.kind === 'person' && plan.target.id === requester;
}

/** The second factor of the approvers goes with an approval, and that of the requester with a confirmation. */
const VERB_WITH_FACTOR = { approvers: 'approve', requester: 'confirm' } as const;

/** Says whether such a click counts only with a second factor. An override stands in for anybody who would have given one. */
export function needsSecondFactorFor(verb: string, needs: readonly PolicyNeed[]): boolean {
  const whose = needs.find((need) => need.kind === 'second-factor')?.of;
  return whose !== undefined && (verb === VERB_WITH_FACTOR[whose] || verb === 'break-glass');
}

function withoutProof(need: PolicyNeed): PolicyNeed {
  if (need.kind !== 'approvals') return need;
  const { orProof: _, ...rest } = need;
  return rest;
}

const onlyRequesterCanGive = (need: PolicyNeed): boolean =>
  need.kind !== 'approvals' && !(need.kind === 'second-factor' && need.of === 'approvers');

export function whyScheduleIsStuck({ needs }: PolicyVerdict): string | undefined {
  if (!needs.some(onlyRequesterCanGive)) return undefined;
  return 'a policy asks this schedule for what only people can give, such as a reason. Next: an admin adds “principal is Person” to it';
}
