import type { Card } from '../core/card.ts';
import type { Failure } from '../core/failure.ts';
import type { Person } from '../core/person.ts';
import type { Verdict } from '../core/policy.ts';

/** Cards that say why something did not happen, to whoever asked for it. */

export function failureCard(failure: Failure, details: readonly string[] = []): Card {
  const tone =
    failure.kind === 'unavailable' || failure.kind === 'internal' || failure.kind === 'in-doubt' ? 'bad' : 'warning';
  const lines = failure.why
    .split('\n')
    .filter((line) => line !== '')
    .map(sentence);
  return {
    title: failure.what,
    tone,
    lines: [...lines, ...(failure.next ? [`Next: ${failure.next}`] : [])],
    ...(details.length > 0 ? { details } : {}),
    private: true,
  };
}

/** How a reason may begin that is no name: `ovh2 is offline` keeps its small letter. */
const BEGINS =
  /^(?:(?:an?|accepted|all|another|at|cancelled|denied|for|in|it|its|most|no|nobody|none|not|nothing|only|one|other|several|somebody|stopped|the|there|they|this|what|waits|who|you|your)\b|[a-z]+(?: \S+)? failed: )/;

/** With a capital where that changes no name. */
export const sentence = (text: string): string =>
  BEGINS.test(text) ? text.charAt(0).toUpperCase() + text.slice(1) : text;

/** What policy refuses to this person, as a failure; `next` says whom to ask. */
export function notAllowed(
  what: string,
  { part, unpermitted, why }: Verdict,
  { roles }: Pick<Person, 'roles'>,
  next: string,
  doubt?: string,
): Failure {
  const reason = unpermitted ? rolesInWords(roles) : (part?.why ?? why);
  const lines = [...(part?.lines ?? []), reason, ...(doubt ? [doubt] : [])];
  const others = part?.instead === undefined ? '' : `. For the other guests alone: ${part.instead}`;
  return { kind: 'forbidden', what, why: lines.join('\n'), next: `${next}${others}` };
}

function rolesInWords(roles: readonly string[]): string {
  const [role, ...others] = roles;
  if (role === undefined) return 'You have no role here.';
  if (others.length > 0) return `Your roles do not allow it: ${roles.join(', ')}.`;
  return `You are ${/^[aeiou]/i.test(role) ? 'an' : 'a'} ${role}.`;
}

/** What a policy said, for those who write policies. A refused part names its action already. */
export const decidedBy = ({ part, policies, unpermitted, why }: Verdict): readonly string[] => [
  ...(unpermitted && !part ? [why] : []),
  ...(policies.length > 0 ? [`Decided by ${policies.join(', ')}`] : []),
];

export function brokenCard(reference: string): Card {
  return {
    title: 'Not finished: an error in Bascule',
    tone: 'bad',
    lines: ['Nothing runs without an approved plan.', `Next: ask an admin to look in the bot’s log for ${reference}`],
    private: true,
  };
}
