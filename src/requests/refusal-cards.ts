import { nextStep } from '../core/alerts/advice.ts';
import type { Card, CardText } from '../core/chat/card.ts';
import { type Failure, failure } from '../core/failure.ts';
import type { Person } from '../core/people/person.ts';
import type { PolicyVerdict } from '../core/people/policy.ts';
import { cardTextAsString, cardTextLines, joinLines, mapCardTextWords, untyped } from '../core/text/card-text.ts';
import { inDetails } from '../core/text/folded.ts';
import { capitalize } from '../core/text/format.ts';

/** These cards say why something did not happen. Only the person who asked sees them. */

export function failureCard(failure: Failure, details: readonly string[] = []): Card {
  const isSerious = failure.kind === 'unavailable' || failure.kind === 'internal' || failure.kind === 'in-doubt';
  const lines: CardText[] = cardTextLines(failure.why)
    .filter((line) => !['', failure.what].includes(cardTextAsString(line)))
    .map((line) => mapCardTextWords(line, (words, index) => (index === 0 ? capitalizeUnlessName(words) : words)));
  // Starting a node is the obvious way to regain quorum, whether the refusal names one or not.
  const { kind, nodes = kind === 'no-quorum' ? 'any' : undefined } = failure;
  if (cardTextAsString(failure.next)) lines.push(stepOfFailure(failure));
  lines.push(...(failure.details ?? []).map(inDetails));
  let card: Card = { title: failure.what, tone: isSerious ? 'bad' : 'warning', lines, nodes };
  if (details.length > 0) card = { ...card, details };
  return { ...card, private: true };
}

export const stepOfFailure = (failure: Failure): CardText =>
  nextStep({ id: failure.kind, says: failure.next, needs: failure.needs ?? [], otherwise: failure.otherwise });

/** These beginnings of a reason are known not to be names. */
const PLAIN_BEGINNING = new RegExp(
  '^(?:(?:an?|accepted|all|another|at(?!:)|cancelled|denied|for|in|it|its|most|no|nobody|none|not|nothing|only|' +
    String.raw`one|other|several|somebody|stopped|the|there|they|this|what|waits|who|you|your)\b|[a-z]+(?: \S+)? failed: )`,
);

/** Capitalises a reason unless it may begin with a name: `ovh2 is offline` keeps its small letter. */
export function capitalizeUnlessName(text: string): string {
  return PLAIN_BEGINNING.test(text) ? capitalize(text) : text;
}

export const linesOfNote = (note: string): string[] => note.split('\n').map(capitalizeUnlessName);

/** Turns the refusal of a policy into a failure. `next` says whom to ask, and `doubt` that some roles are unknown. */
export function notAllowedFailure(
  what: string,
  { part, unpermitted, why }: PolicyVerdict,
  { roles }: Pick<Person, 'roles'>,
  next: CardText,
  doubt?: string,
): Failure {
  const reason = unpermitted ? rolesInWords(roles) : (part?.why ?? why);
  const lines = [...(part?.lines ?? []), reason];
  if (doubt) lines.push(doubt);
  return failure('forbidden', { what, why: joinLines(lines.flatMap((line) => line.split('\n')).map(untyped)), next });
}

function rolesInWords(roles: readonly string[]): string {
  const [role, ...others] = roles;
  if (role === undefined) return 'You have no role here.';
  if (others.length > 0) return `Your roles do not allow it: ${roles.join(', ')}.`;
  const article = /^[aeiou]/i.test(role) ? 'an' : 'a';
  return `You are ${article} ${role}.`;
}

/** The details of a refusal are for those who write policies. */
export function verdictDetails({ part, policies, unpermitted, why }: PolicyVerdict): readonly string[] {
  const details: string[] = [];
  // A refused part names its action already.
  if (unpermitted && !part) details.push(why);
  if (policies.length > 0) details.push(`Decided by ${policies.join(', ')}`);
  return details;
}

export function internalErrorCard(reference: string): Card {
  return {
    title: 'Not finished: an error in Bascule',
    tone: 'bad',
    lines: ['Nothing runs without an approved plan.', `Next: ask an admin to look in the bot’s log for ${reference}`],
    private: true,
  };
}
