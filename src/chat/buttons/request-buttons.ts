import type { ButtonForm, Card } from '../../core/chat/card.ts';
import type { ButtonClick, ButtonPress, FieldErrors } from '../../core/chat/chat.ts';
import { Failed, type Failure } from '../../core/failure.ts';
import {
  formForButton,
  readConfirmation,
  readDenialReason,
  readReviewNote,
  readSecondFactorCode,
} from '../../requests/forms.ts';
import type { IncomingVote } from '../../requests/requests.ts';
import type { ButtonParts } from '../dependencies.ts';
import { refuseClick } from '../refusals/refusals.ts';
import { type Clicker, type ClickFacts, gatherClickFacts } from './click-facts.ts';
import { type Objection, objectionsToClick, UNKNOWN_BUTTON } from './objections.ts';
import { storeRefusalButtons, withActions } from './offer-buttons.ts';

type Answers = NonNullable<ButtonClick['answers']>;

/**
 * Judges a click for the person who clicks, at that moment, and carries it out unless something speaks against it.
 * A refusal resolves a card for that person alone. Otherwise the request's own card shows what became of the click.
 */
export async function handleRequestClick(
  click: ButtonClick,
  clicker: Clicker,
  parts: ButtonParts,
): Promise<{ readonly card: Card; readonly failure: Failure } | undefined> {
  const facts = await gatherClickFacts(click, clicker, parts);
  let objection: Objection | undefined = UNKNOWN_BUTTON;
  if (facts) objection = objectionsToClick(facts, parts.people)[0] ?? (await carryOut(click, facts, parts));
  if (!objection) return undefined;
  const card = await refuseClick(click, clicker.person, facts, objection, parts);
  const { failure, offers = [] } = objection;
  if (offers.length === 0) return { card, failure };
  const buttons = await storeRefusalButtons(
    { ...card, offers },
    { ask: click, cluster: facts?.request.cluster },
    parts,
  );
  return { card: withActions(card, buttons), failure };
}

/** What is wrong in the filled form of a button. The code of a second factor is not checked here, since each try counts. */
export async function checkButtonForm(press: ButtonPress, answers: Answers, parts: ButtonParts): Promise<FieldErrors> {
  const facts = await factsIfClickWouldCount(press, parts);
  if (!facts) return {};
  try {
    readAnswers(facts, answers);
    return {};
  } catch (error) {
    if (error instanceof Failed) return error.failure.parameters ?? {};
    throw error;
  }
}

/** The form that a button opens. There is none if the click would not count: the answer to the click then says why. */
export async function requestButtonPrompt(press: ButtonPress, parts: ButtonParts): Promise<ButtonForm | undefined> {
  const facts = await factsIfClickWouldCount(press, parts);
  if (!facts) return undefined;
  return formForButton(facts.button.verb, facts.request, facts.requiredInput, facts.secondFactor === 'needed');
}

async function factsIfClickWouldCount(press: ButtonPress, parts: ButtonParts): Promise<ClickFacts | undefined> {
  const facts = await gatherClickFacts(press, await parts.people.identify(press.actor), parts);
  if (!facts || objectionsToClick(facts, parts.people).length > 0) return undefined;
  return facts;
}

/** Reads what was typed with a vote. Throws Failed, which names the field, when something is wrong. */
function readAnswers({ button: { verb }, request, requiredInput }: ClickFacts, answers: Answers | undefined) {
  if (verb === 'deny') return { reason: readDenialReason(requiredInput, answers) };
  if (verb === 'confirm' || verb === 'break-glass') return readConfirmation(request, requiredInput, answers);
  return {};
}

/** Resolves an objection if it could not be done after all: what was typed is wrong, or somebody else was faster. */
async function carryOut(click: ButtonClick, facts: ClickFacts, parts: ButtonParts): Promise<Objection | undefined> {
  const { button, person, request, verdict } = facts;
  try {
    switch (button.verb) {
      case 'withdraw':
      case 'stop':
        await parts.requests.cancel(request.id, person.id, verdict.policies);
        return undefined;
      case 'review':
        await parts.override.sign(request, person.id, readReviewNote(click.answers));
        return undefined;
      default:
        return await castVote(click, facts, button.verb, parts);
    }
  } catch (error) {
    if (error instanceof Failed) return { failure: error.failure, auditReason: `${error.failure.what}. ${error.why}` };
    throw error;
  }
}

async function castVote(
  { actor, answers, place }: ButtonClick,
  facts: ClickFacts,
  kind: 'approve' | 'deny' | 'confirm' | 'break-glass',
  { requests, secondFactor }: ButtonParts,
): Promise<Objection | undefined> {
  const { person, request, verdict } = facts;
  // Nobody needs a policy to confirm what they asked for.
  const policies = kind === 'confirm' ? [] : verdict.policies;
  let vote: IncomingVote = { person, actor, place, kind, policies, ...readAnswers(facts, answers) };
  if (facts.secondFactor === 'needed') {
    const code = await secondFactor.check(person, actor, request, readSecondFactorCode(answers));
    vote = { ...vote, code };
  }
  const failure = await requests.vote(request, vote);
  return failure && { failure };
}
