import type { People } from '../../access/people.ts';
import { notEnrolledError } from '../../access/second-factor.ts';
import type { CardText, CommandOffer } from '../../core/chat/card.ts';
import { type Failure, failure, plainFailure } from '../../core/failure.ts';
import type { PolicyVerdict } from '../../core/people/policy.ts';
import { optionsForAnybody } from '../../core/plans/people-of-plan.ts';
import { titleInSentence } from '../../core/plans/plan-title.ts';
import { describeRequestState, NOT_STARTED_STATES } from '../../core/plans/request.ts';
import { offerForOthers } from '../../core/plans/some-guests.ts';
import type { ButtonVerb } from '../../core/store/store.ts';
import { joinLines, untyped } from '../../core/text/card-text.ts';
import { CANCEL_REQUEST, NOT_ALLOWED } from '../../core/text/common-words.ts';
import { excludedApprovers } from '../../requests/approvers.ts';
import { notAllowedFailure, verdictDetails } from '../../requests/refusal-cards.ts';
import type { ClickFacts } from './click-facts.ts';

/** All that can speak against a click on a button of a request. */

/** Why a click does not count. */
export interface Objection {
  readonly failure: Failure;
  /** The reason for the audit. It is absent when the person did nothing wrong and was only late: that is not audited. */
  readonly auditReason?: string;
  readonly policies?: readonly string[];
  readonly details?: readonly string[];
  readonly offers?: readonly CommandOffer[];
}

type Check = (facts: ClickFacts, people: People) => Objection | undefined;

/** The objections to a click, the most informative first. A click without any counts. */
export const objectionsToClick = (facts: ClickFacts, people: People): readonly Objection[] =>
  CHECKS.flatMap((check) => check(facts, people) ?? []);

const CHECKS: readonly Check[] = [
  changesWhatTheyMayNotSee,
  planIsOutdated,
  requestIsOver,
  rolesAreUnknown,
  isNotTheRequester,
  policyRefuses,
  mayBeTheSamePerson,
  overrideIsImpossible,
  hasNoSecondFactor,
];

export const UNKNOWN_BUTTON: Objection = {
  failure: failure('not-found', {
    what: 'Nothing done: this button is no longer known',
    why: 'The button belongs to an old message',
    next: 'send the command again',
  }),
  auditReason: 'there is no such button',
};

const BUTTON_LABELS: Readonly<Record<ButtonVerb, string>> = {
  approve: 'Approve',
  deny: 'Deny',
  confirm: 'Confirm',
  withdraw: CANCEL_REQUEST,
  stop: 'Stop',
  'break-glass': 'Emergency override',
  review: 'Review',
};

/** The states of a request in which a button works, if not just `waiting`. A review works in any state. */
const ACTIVE_STATES: Readonly<Partial<Record<ButtonVerb, readonly string[]>>> = {
  stop: ['running'],
  withdraw: NOT_STARTED_STATES,
};

/** These buttons only ever stop something, so they have to work while a chat platform cannot say who has which role. */
const STOPPING_VERBS: readonly ButtonVerb[] = ['deny', 'withdraw', 'stop'];

/** This check comes first, since the other objections name the plan. */
function changesWhatTheyMayNotSee({ button: { verb }, changesHiddenGuests }: ClickFacts): Objection | undefined {
  if (!changesHiddenGuests) return undefined;
  const why = 'This request changes something that you may not see (guest.see)';
  const next = 'leave it to somebody who sees all that it changes';
  return {
    failure: failure('forbidden', { what: `${BUTTON_LABELS[verb]} ${NOT_ALLOWED}`, why, next }),
    auditReason: why,
  };
}

function planIsOutdated({ button, request }: ClickFacts): Objection | undefined {
  if (button.verb === 'review') return undefined;
  if (button.fingerprint === request.fingerprint && request.state !== 'superseded') return undefined;
  const what = 'Not counted: this plan is outdated';
  return {
    failure: failure('changed', {
      what,
      why: joinLines(request.note.split('\n').map(untyped)),
      next: 'decide on the newest card',
    }),
  };
}

function requestIsOver({ button: { verb }, request }: ClickFacts): Objection | undefined {
  const activeStates = ACTIVE_STATES[verb] ?? ['waiting'];
  if (verb === 'review' || activeStates.includes(request.state)) return undefined;
  const what = `Not counted: the request is ${describeRequestState(request)}`;
  const lines = [request.plan.title, ...request.note.split('\n', 1).filter(Boolean).map(untyped)];
  return { failure: failure('conflict', { what, why: joinLines(lines), next: '' }) };
}

/** The policies allow it as soon as the person gives a reason. */
const lacksOnlyReason = ({ answer, needs }: PolicyVerdict): boolean =>
  answer === 'needs' && needs.every(({ kind }) => kind === 'reason');

function rolesAreUnknown({ button: { verb }, doubt, verdict }: ClickFacts): Objection | undefined {
  const mayStop = verdict.answer === 'allowed' || (verb === 'deny' && lacksOnlyReason(verdict));
  if (!doubt || (STOPPING_VERBS.includes(verb) && mayStop)) return undefined;
  const next =
    'press it again in a minute; if the problem persists, ask an admin to check the groups of these roles in the config';
  return {
    failure: failure('unavailable', { what: 'Not counted: your roles are unknown', why: doubt, next }),
    auditReason: doubt,
  };
}

function isNotTheRequester({ button: { verb }, person, request }: ClickFacts, people: People): Objection | undefined {
  if (verb !== 'confirm' || person.id === request.requester) return undefined;
  const what = `Confirm ${NOT_ALLOWED}: only ${people.nameOf(request.requester)} can`;
  const why = 'Only the person who asked can confirm their own request';
  return { failure: failure('forbidden', { what, why, next: '' }), auditReason: `asked for by ${request.requester}` };
}

function policyRefuses(facts: ClickFacts, people: People): Objection | undefined {
  const { person, request, verdict } = facts;
  const { verb } = facts.button;
  if (verdict.answer === 'allowed' || (verdict.answer === 'needs' && verb === 'confirm')) return undefined;
  if (verb === 'deny' && lacksOnlyReason(verdict)) return undefined;
  const next = nextStepAfterRefusal(facts, people);
  return {
    failure: notAllowedFailure(
      `${BUTTON_LABELS[verb]} ${NOT_ALLOWED}: ${titleInSentence(request.plan)}`,
      verdict,
      person,
      next,
    ),
    auditReason: verdict.why,
    policies: verdict.policies,
    details: verdictDetails(verdict),
    offers: offerForOthers(verdict.part?.others ?? [], optionsForAnybody(request)),
  };
}

function nextStepAfterRefusal(facts: ClickFacts, people: People): CardText {
  const { approverRole, button, person, request, verdict } = facts;
  if (button.verb === 'confirm') return 'wait: the request stays open until it expires';
  if (button.verb === 'approve') {
    const excluded = excludedApprovers(request);
    const needsSomebodyElse = verdict.unpermitted || excluded.includes(person.id);
    if (needsSomebodyElse) return `ask ${people.describeRoleHolders(approverRole, excluded)} to approve it`;
  }
  return people.whomToAsk(person, verdict, button.verb === 'break-glass');
}

function mayBeTheSamePerson({ platform, possiblySameAs }: ClickFacts, people: People): Objection | undefined {
  if (possiblySameAs === undefined) return undefined;
  const text = {
    what: 'Approve NOT COUNTED: perhaps the same person',
    why: `This ${platform} account may belong to ${people.nameOf(possiblySameAs)}, who is part of the request already`,
    next: 'approve with an account on the same platform as theirs, or ask an admin to list your accounts under people: in the config',
  };
  return { failure: failure('forbidden', text), auditReason: `may be the same person as ${possiblySameAs}` };
}

function overrideIsImpossible({ overrideRefusal }: ClickFacts): Objection | undefined {
  if (!overrideRefusal) return undefined;
  return { failure: overrideRefusal, auditReason: plainFailure(overrideRefusal).why };
}

function hasNoSecondFactor({ secondFactor, person }: ClickFacts): Objection | undefined {
  if (secondFactor !== 'missing') return undefined;
  const { failure } = notEnrolledError(person.id);
  return { failure, auditReason: failure.what };
}
