import { adviceOf } from '../../core/alerts/advice.ts';
import type { CardText } from '../../core/chat/card.ts';
import { leadingLinesWithin } from '../../core/chat/card-limits.ts';
import { cardTextAsString } from '../../core/text/card-text.ts';
import { countOf } from '../../core/text/format.ts';
import type { GuestOutcome } from '../../core/text/outcome-rows.ts';
import { vmidAndName } from '../../core/text/parts.ts';

/** These parts of a joint result are for a command that reports the outcome of each guest, as a recovery does. */

/** Each list of unknown length gets this much of the card, so that no chat cuts the rows or the step. */
const ROOM_FOR_LIST = 600;
/** Notes may name guests that are down. */
export const ROOM_FOR_NOTES = 1400;

export function firstAndRest(
  all: readonly CardText[],
  room = ROOM_FOR_LIST,
): { readonly first: CardText[]; readonly rest: CardText[] } {
  const count = leadingLinesWithin(all.map(cardTextAsString), room).length;
  const rest = all.slice(count);
  const more = rest.length > 0 ? [`… Details has ${countOf(rest.length, 'more line')}.`] : [];
  return { first: [...all.slice(0, count), ...more], rest };
}

/** The card has the one next step. In Details, that of a single guest is another way. */
export const withoutLabel = (line: CardText): CardText => {
  const advice = adviceOf(line);
  return advice ? ['To go on: ', ...[advice.says].flat()] : line;
};

const having = (guests: readonly GuestOutcome[], ...outcomes: readonly GuestOutcome['outcome']['is'][]) =>
  guests.filter(({ outcome }) => outcomes.includes(outcome.is));

/** It is undefined if no guest is down, or may stay so. `node` is the one that the guests have left. */
export function titleWithCounts(guests: readonly GuestOutcome[], node: string | undefined, hasFailed: boolean) {
  const down = having(guests, 'stays-down', 'did-not-start', 'not-recovered');
  const doubted = guests.filter(({ outcome }) => outcome.is === 'left-to-ha' && outcome.isDoubted);
  if (down.length + doubted.length === 0) return undefined;
  const running = having(guests, 'runs', 'runs-at-home').length;
  const name = ([first, ...others]: readonly GuestOutcome[], ofOne: string, ofSeveral: string) => {
    if (!first) return [];
    return others.length === 0 ? `${vmidAndName(first.guest)} ${ofOne}` : `${others.length + 1} ${ofSeveral}`;
  };
  const counts = [
    `${running === 0 ? 'no guest' : countOf(running, 'guest')}${node ? ` of ${node}` : ''} ${running > 1 ? 'run' : 'runs'}`,
    hasFailed ? name(down, 'is DOWN', 'are DOWN') : name(down, 'stays DOWN', 'stay DOWN'),
    name(doubted, 'may stay DOWN', 'may stay DOWN'),
  ];
  return `Recovery ${hasFailed && running === 0 ? 'FAILED' : 'PARTLY done'}: ${counts.flat().join(', ')}`;
}
