import type { Card } from '../../core/chat/card.ts';
import type { ButtonClick, IncomingCommand } from '../../core/chat/chat.ts';
import type { Person } from '../../core/people/person.ts';
import type { NewAuditEntry } from '../../core/store/store.ts';
import { maskSecrets } from '../../core/text/mask-secrets.ts';
import { truncate } from '../../core/text/untrusted.ts';
import { failureCard } from '../../requests/refusal-cards.ts';
import type { ClickFacts } from '../buttons/click-facts.ts';
import type { Objection } from '../buttons/objections.ts';
import type { ButtonParts } from '../dependencies.ts';

/** What is refused may be anything, so a record keeps only this much of each text, name and list. */
const MAX_TEXT_LENGTH = 300;
const MAX_NAME_LENGTH = 80;
const MAX_ENTRIES = 50;

/** Names one delivery of a command or click among those of all platforms. */
export const deliveryId = ({ actor, delivery }: Pick<IncomingCommand, 'actor' | 'delivery'>): string =>
  `${actor.platform}:${delivery}`;

/**
 * The audit record of what was asked and not done: refused, not understood, or impossible. Its size is bounded, and it
 * holds no secret that somebody typed into the wrong place. `limits:` bounds how many there are a minute (rate-limits.ts).
 */
export function refusalRecord(entry: NewAuditEntry): NewAuditEntry {
  return { ...entry, body: maskAndShorten(entry.body) as NewAuditEntry['body'] };
}

function maskAndShorten(value: unknown): unknown {
  if (typeof value === 'string') {
    const masked = maskSecrets(truncate(value, 4 * MAX_TEXT_LENGTH));
    return truncate(masked, MAX_TEXT_LENGTH);
  }
  if (Array.isArray(value)) return value.slice(0, MAX_ENTRIES).map(maskAndShorten);
  if (value === null || typeof value !== 'object') return value;
  const fields = Object.entries(value).slice(0, MAX_ENTRIES);
  return Object.fromEntries(
    fields.map(([name, field]) => [name.slice(0, MAX_NAME_LENGTH), maskAndShortenField(name, field)]),
  );
}

/** The masker is shown the name too, since a name such as `password` reveals that its value is a secret. */
function maskAndShortenField(name: string, value: unknown): unknown {
  if (typeof value !== 'string') return maskAndShorten(value);
  const label = `${name}: `;
  const masked = maskSecrets(label + value);
  if (masked === label + value) return maskAndShorten(value);
  return maskAndShorten(masked.slice(label.length));
}

/** Every refused click ends here. It is audited if the person tried what they may not, and the card is for them alone. */
export async function refuseClick(
  { actor, delivery, ref }: ButtonClick,
  person: Person,
  facts: ClickFacts | undefined,
  { details, failure, policies = [], auditReason }: Objection,
  { clock, store }: Pick<ButtonParts, 'clock' | 'store'>,
): Promise<Card> {
  if (auditReason !== undefined)
    await store.audit([
      refusalRecord({
        at: clock.now(),
        id: facts?.request.id ?? deliveryId({ actor, delivery }),
        kind: 'refused',
        who: person.id,
        body: { button: facts?.button.verb ?? ref, why: auditReason, policies, actor: { ...actor } },
      }),
    ]);
  return failureCard(failure, details);
}
