import type { People } from '../access/people.ts';
import { notEnrolled } from '../access/second-factor.ts';
import { changesHiddenGuest } from '../access/visible-requests.ts';
import type { Place, Press } from '../core/chat.ts';
import { type Failure, failure } from '../core/failure.ts';
import type { Person } from '../core/person.ts';
import { planned } from '../core/plan-title.ts';
import type { Need, Verdict } from '../core/policy.ts';
import { type RequestRecord, stateInWords } from '../core/request.ts';
import type { Button, ButtonVerb } from '../core/store.ts';
import { cannotApprove } from '../requests/approvers.ts';
import { decidedBy, notAllowed } from '../requests/failures.ts';
import { takesFactor } from '../requests/planning.ts';
import type { ButtonParts } from './parts.ts';
import { viewerOf } from './viewer.ts';

/** A button somebody presses, and all that decides whether it counts. Looked up anew each time: roles, votes and plans change. */
export interface Pressed {
  readonly button: Button;
  readonly request: RequestRecord;
  readonly person: Person;
  readonly platform: string;
  /** Why it is not known for sure which roles they have. */
  readonly doubt: string | undefined;
  readonly verdict: Verdict;
  /** It changes a guest that they may not see. */
  readonly isHidden: boolean;
  /** The role whose approvals it waits for. */
  readonly role: string;
  /** What they have to say with it: the target's number, a reason. */
  readonly asks: readonly Need[];
  readonly factor: 'not needed' | 'needed' | 'missing';
  /** Somebody of the request who may be the same human. */
  readonly twin: string | undefined;
  /** Why there can be no override now, or no review of it. */
  readonly override: Failure | undefined;
}

/** Why a click does not count. */
export interface Objection {
  readonly failure: Failure;
  /** What the audit says of it. Without it nobody tried anything: they were only late. */
  readonly record?: string;
  readonly policies?: readonly string[];
  readonly details?: readonly string[];
}

type Check = (pressed: Pressed, people: People) => Objection | undefined;

/** What speaks against a click, most telling first; none, and it counts. */
export const objections = (pressed: Pressed, people: People): readonly Objection[] =>
  CHECKS.flatMap((check) => check(pressed, people) ?? []);

const CHECKS: readonly Check[] = [
  changesWhatTheyMayNotSee,
  planIsOutdated,
  requestIsOver,
  rolesAreUnknown,
  isNotTheRequester,
  policyRefuses,
  mayBeTheSamePerson,
  ({ override }) => override && { failure: override, record: override.why },
  hasNoSecondFactor,
];

export const UNKNOWN: Objection = {
  failure: failure('not-found', {
    what: 'Nothing done: this button is no longer known',
    why: 'Its message is from an earlier time',
    next: 'send the command again',
  }),
  record: 'there is no such button',
};

const ACTIONS = {
  approve: 'approve',
  deny: 'deny',
  withdraw: 'withdraw',
  stop: 'run.cancel',
  'break-glass': 'break-glass',
  review: 'break-glass.review',
} as const;

const NAMES: Readonly<Record<ButtonVerb, string>> = {
  approve: 'Approve',
  deny: 'Deny',
  confirm: 'Confirm',
  withdraw: 'Cancel request',
  stop: 'Stop',
  'break-glass': 'Emergency override',
  review: 'Review',
};

/** States in which a button does something; what is to be reviewed may have ended. */
const OPEN: Readonly<Partial<Record<ButtonVerb, readonly string[]>>> = {
  stop: ['running'],
  withdraw: ['waiting', 'approved'],
};

/** A brake has to work while a platform does not. */
const BRAKES: readonly ButtonVerb[] = ['deny', 'withdraw', 'stop'];

/** Undefined: nobody knows that button. */
export async function examine(
  { actor, place, ref }: Press,
  { person: known, doubt }: { readonly person: Person; readonly doubt?: string | undefined },
  parts: ButtonParts,
): Promise<Pressed | undefined> {
  const { override, people, planning, store } = parts;
  const button = await store.button(ref);
  const request = button && (await store.request(button.request));
  if (!button || !request) return undefined;
  const { verb } = button;
  const person = doubt ? people.whoStops(known, actor, request.requester) : known;
  const own = () => planning.judge(request, request.votes, person, request.place);
  // An override is judged as if a second factor came with it: whether one must is up to `factor`.
  const may = () =>
    planning.mayDecide(ACTIONS[verb as keyof typeof ACTIONS], request, person, place, verb === 'break-glass');
  return {
    button,
    request,
    person,
    platform: actor.platform,
    doubt,
    verdict: verb === 'confirm' ? own() : may(),
    // Who has no role is refused by the policies, which say so better.
    isHidden: person.roles.length > 0 && (await changesHiddenGuest(request, viewerOf(person, place, parts))),
    role: own().needs.find((need) => need.kind === 'approvals')?.role ?? 'operator',
    asks: asksOf(verb, request, person, { own, may }),
    factor: await factorOf(verb, request, person, place, parts),
    twin: verb === 'approve' ? perhapsTheSame(request, person, people) : undefined,
    override:
      verb === 'break-glass'
        ? override.unheard(request.cluster)
        : verb === 'review'
          ? await override.unsignable(request, person.id)
          : undefined,
  };
}

function asksOf(
  verb: ButtonVerb,
  request: RequestRecord,
  person: Person,
  { own, may }: { readonly own: () => Verdict; readonly may: () => Verdict },
): readonly Need[] {
  if (verb === 'confirm') return own().needs;
  if (verb === 'deny') return may().needs;
  return verb === 'break-glass' ? overrideAsks(request, person, own) : [];
}

/** Whoever asked and overrides types the word there and then; for anybody else it goes on being missing. */
function overrideAsks(request: RequestRecord, person: Person, own: () => Verdict): readonly Need[] {
  const typed = person.id === request.requester && own().needs.some(({ kind }) => kind === 'typed-confirmation');
  return [{ kind: 'reason' }, ...(typed ? [{ kind: 'typed-confirmation' } as const] : [])];
}

async function factorOf(
  verb: ButtonVerb,
  request: RequestRecord,
  person: Person,
  place: Place,
  { planning, secondFactor }: ButtonParts,
): Promise<Pressed['factor']> {
  if (verb !== 'approve' && verb !== 'confirm' && verb !== 'break-glass') return 'not needed';
  const { needs } = await planning.standing(request);
  const isNeeded =
    takesFactor(verb, needs) ||
    (verb === 'break-glass' && planning.mayDecide(verb, request, person, place).answer !== 'allowed');
  // Whoever has one shows it to override, asked for or not: a stolen account must not do that.
  if (!isNeeded && verb !== 'break-glass') return 'not needed';
  if (await secondFactor.enrolled(person.id)) return 'needed';
  return isNeeded ? 'missing' : 'not needed';
}

/** Who asked, approved already or is whom it is about, and cannot be told from the person who clicks: one human counts once. */
function perhapsTheSame(request: RequestRecord, person: Person, people: People): string | undefined {
  const said = request.votes.filter(({ kind }) => kind === 'approve').map((vote) => vote.person);
  const { also = [], target } = request.plan;
  const about = [...(target.kind === 'person' ? [target.id] : []), ...also.map((one) => one.person)];
  return [request.requester, ...said, ...about].find((id) => id !== person.id && !people.surelyTwo(id, person.id));
}

/** It comes first, since the other objections name the plan. */
function changesWhatTheyMayNotSee({ button: { verb }, isHidden }: Pressed): Objection | undefined {
  if (!isHidden) return undefined;
  const why = 'This request changes what you may not see (guest.see)';
  const next = 'leave it to somebody who sees all that it changes';
  return { failure: failure('forbidden', { what: `${NAMES[verb]} NOT ALLOWED`, why, next }), record: why };
}

function planIsOutdated({ button, request }: Pressed): Objection | undefined {
  if (button.verb === 'review') return undefined;
  if (button.fingerprint === request.fingerprint && request.state !== 'superseded') return undefined;
  const what = 'Not counted: this plan is outdated';
  return { failure: failure('changed', { what, why: request.note, next: 'decide on the newest card' }) };
}

function requestIsOver({ button: { verb }, request }: Pressed): Objection | undefined {
  if (verb === 'review' || (OPEN[verb] ?? ['waiting']).includes(request.state)) return undefined;
  const what = `Not counted: the request is ${stateInWords(request.state)}`;
  const why = [request.plan.title, request.note.split('\n')[0]].filter(Boolean).join('\n');
  return { failure: failure('conflict', { what, why, next: '' }) };
}

/** A policy lets them deny, once they say why. */
const onlyWantsReason = ({ answer, needs }: Verdict): boolean =>
  answer === 'needs' && needs.every(({ kind }) => kind === 'reason');

function rolesAreUnknown({ button: { verb }, doubt, verdict }: Pressed): Objection | undefined {
  const mayStop = verdict.answer === 'allowed' || (verb === 'deny' && onlyWantsReason(verdict));
  if (!doubt || (BRAKES.includes(verb) && mayStop)) return undefined;
  const next = 'press it again in a minute; if it stays, ask an admin to check the groups of these roles in the config';
  return {
    failure: failure('unavailable', { what: 'Not counted: your roles are unknown', why: doubt, next }),
    record: doubt,
  };
}

function isNotTheRequester({ button: { verb }, person, request }: Pressed, people: People): Objection | undefined {
  if (verb !== 'confirm' || person.id === request.requester) return undefined;
  const what = `Confirm NOT ALLOWED: only ${people.nameOf(request.requester)} can`;
  const why = 'Only the person who asked can confirm their own request';
  return { failure: failure('forbidden', { what, why, next: '' }), record: `asked for by ${request.requester}` };
}

function policyRefuses(pressed: Pressed, people: People): Objection | undefined {
  const { person, request, role, verdict } = pressed;
  const { verb } = pressed.button;
  if (verdict.answer === 'allowed' || (verdict.answer === 'needs' && verb === 'confirm')) return undefined;
  if (verb === 'deny' && onlyWantsReason(verdict)) return undefined;
  const takesOthers = verb === 'approve' && (verdict.unpermitted || cannotApprove(request).includes(person.id));
  const next =
    verb === 'confirm'
      ? 'wait: the request stays open until it expires'
      : takesOthers
        ? `ask ${people.whoHas(role, cannotApprove(request))} to approve it`
        : people.whomToAsk(person, verdict);
  return {
    failure: notAllowed(`${NAMES[verb]} NOT ALLOWED: ${planned(request.plan)}`, verdict, person, next),
    record: verdict.why,
    policies: verdict.policies,
    details: decidedBy(verdict),
  };
}

function mayBeTheSamePerson({ platform, twin }: Pressed, people: People): Objection | undefined {
  if (twin === undefined) return undefined;
  const text = {
    what: 'Approve NOT COUNTED: perhaps the same person',
    why: `This ${platform} account may belong to ${people.nameOf(twin)}, who is part of the request already`,
    next: 'approve with an account on the same platform as theirs, or ask an admin to list your accounts under people: in the config',
  };
  return { failure: failure('forbidden', text), record: `may be the same person as ${twin}` };
}

function hasNoSecondFactor({ factor, person }: Pressed): Objection | undefined {
  if (factor !== 'missing') return undefined;
  const { failure } = notEnrolled(person.id);
  return { failure, record: failure.what };
}
