import type { News } from '../../../core/alerts/news.ts';
import type { CardText } from '../../../core/chat/card.ts';
import { cardText } from '../../../core/text/card-text.ts';
import { guestsPart, quoted } from '../../../core/text/parts.ts';
import { truncate } from '../../../core/text/untrusted.ts';
import { guestList } from '../../detection/guest-names.ts';

/** Says why the guests of a run were not backed up. Guests with the same cause share a line. */

type GuestResult = NonNullable<News['guests']>[number];

const MAX_ERROR_LINES = 8;
/** The errors of all guests share so many characters, so that the advice below them still fits on the card. */
const ROOM_FOR_ERRORS = 2_000;
const MAX_NAMED = 12;

/** An error often names the guest's own archive, with its number and time. */
export const causeOfError = (error: string): string => error.replace(/\d+/g, '');

export function missedGuestLines(guests: readonly GuestResult[]): CardText[] {
  const failed = guests.filter(({ result }) => result === 'failed');
  const neverTried = guests.filter(({ result }) => result === 'todo');
  const byCause = [...Map.groupBy(failed, ({ error = '' }) => causeOfError(error)).values()];
  const shown = byCause.slice(0, MAX_ERROR_LINES);
  const lines = shown.map((alike): CardText => {
    const error = quoted(truncate(alike[0]?.error ?? 'no reason given', Math.floor(ROOM_FOR_ERRORS / shown.length)));
    if (failed.length === 1) return [error];
    return cardText`${guestList(alike, byCause.length === 1 ? MAX_NAMED : 3)}: ${error}`;
  });
  const others = byCause.slice(MAX_ERROR_LINES).flat();
  if (others.length > 0) lines.push([guestsPart(failed, `and ${others.length} more`)]);
  if (neverTried.length > 0) lines.push(cardText`Never tried: ${guestList(neverTried, MAX_NAMED)}`);
  return lines;
}
