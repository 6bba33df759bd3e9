import type { CardText } from '../chat/card.ts';
import type { Plan, PlanDanger, PlanTarget } from '../plans/plan.ts';
import { cardText, cardTextAsString, mapCardTextWords } from './card-text.ts';
import { capitalize } from './format.ts';

/** The plans of several guests mostly say the same. This only shortens what people read, and decides nothing. */

type Named = Pick<PlanTarget, 'vmid' | 'name'>;

export interface GuestText {
  readonly guest: Named;
  readonly says: CardText;
}

/** So many guests stand before their sentence. More would bury it, so they follow it. */
const MOST_IN_FRONT = 3;
/** More guests go by their numbers alone, and more sentences that differ only in figures are joined. */
const MOST_SPELT_OUT = 6;
const THE_GUEST = 'the guest';
/**
 * A word with a digit, with its unit: `ovh2`, `103-0`, `1 min 20 s`. Plans store their dangers as plain strings, and one
 * code may have several sentences, so nothing else tells which of them differ only in figures.
 */
const FIGURE = /((?<![\w./:-])[\w./:-]*\d\w*(?: (?:s|min|h|days?|[KMGT]iB)\b(?: \d+ (?:s|min|h)\b)?)?)/;

export const nameGuests = (guests: readonly Named[]): string =>
  guests.map(({ vmid, name }) => `${vmid ?? ''} ${name}`.trim()).join(', ');

export const numberGuests = (guests: readonly Named[]): string => guests.map(({ vmid }) => vmid).join(', ');

const guestsOf = (texts: readonly GuestText[]): readonly Named[] => [...new Set(texts.map(({ guest }) => guest))];
const wordsOf = ({ says }: GuestText): string => cardTextAsString(says);
const groups = <T>(items: readonly T[], keyOf: (item: T) => string): T[][] => [...Map.groupBy(items, keyOf).values()];

/** Says each thing once, with the guests that it concerns unless these are all `total`. No fact is left out. */
export function sayOnce(texts: readonly GuestText[], total: number, standIn = THE_GUEST): readonly CardText[] {
  if (total === 1) return texts.map(({ says }) => says);
  const verbatim = Map.groupBy(texts, wordsOf);
  const general = texts.map((text) => {
    // What several guests say word for word names none of them, even if one is called `backup`.
    const isShared = guestsOf(verbatim.get(wordsOf(text)) ?? []).length > 1;
    return { ...text, own: text.says, says: isShared ? text.says : replaceName(text, standIn) };
  });
  const withoutFigures = (text: GuestText) => wordsOf(text).replace(new RegExp(FIGURE, 'g'), '0');
  return groups(general, withoutFigures).flatMap((alike) => {
    const variants = groups(alike, wordsOf);
    if (Math.min(variants.length, guestsOf(alike).length) > MOST_SPELT_OUT) return [withFiguresByGuest(variants)];
    return variants.map((same) => {
      // No group is empty.
      const { own, says } = same[0]!;
      const guests = guestsOf(same);
      if (guests.length < total) return withGuests(guests.length > 1 ? says : own, guests);
      return mapCardTextWords(says, (words) => words.replace(/^(The|This) guest\b(?! \w+ not)/, 'Each guest'));
    });
  });
}

/** Finds a guest by its known number and name. */
function mentionsOf(vmid: number, name: string): RegExp {
  const word = name.replace(/\W/g, (sign) => `\\${sign}`) || String(vmid);
  const label = `(?:(?:CT|VM|guest) ${vmid}(?: ${word})?|${vmid} ${word})(?![\\w-])`;
  // A bare name counts only inside a sentence, since a tag or a pool may be called like the guest.
  return new RegExp(`(?<!\\S)(?:${label}|${word}(?=’s| [a-z]))`, 'g');
}

/** Words a text so that it holds for other guests too. */
export function replaceName({ guest, says }: GuestText, standIn: string): CardText {
  const { vmid } = guest;
  if (vmid === undefined) return says;
  return mapCardTextWords(says, (words) =>
    words
      .replace(mentionsOf(vmid, guest.name), (_, at: number) =>
        at === 0 || words.endsWith('. ', at) ? capitalize(standIn) : standIn,
      )
      .replace(new RegExp(`vmid:${vmid}\\b`, 'g'), 'vmid:…')
      .replace(new RegExp(`\\b${vmid}(?=-\\d|-disk)`, 'g'), 'VMID'),
  );
}

function withGuests(says: CardText, guests: readonly Named[]): CardText {
  const list = guests.length > MOST_SPELT_OUT ? numberGuests(guests) : nameGuests(guests);
  if (guests.length > MOST_IN_FRONT) return cardText`${says} (${guests.length} guests: ${list})`;
  if (` ${cardTextAsString(says)}`.includes(` ${list}`)) return says;
  const numbered = cardText`${numberGuests(guests)} ${says}`;
  if (cardTextAsString(numbered).startsWith(`${list} `)) return numbered;
  const heading = `${capitalize(THE_GUEST)}: `;
  const rest = mapCardTextWords(says, (words) => (words.startsWith(heading) ? words.slice(heading.length) : words));
  return cardText`${list}: ${rest}`;
}

/** Writes `Memory: … → 8 GiB (2 GiB for 101, 102; 4 GiB for 103)`. */
function withFiguresByGuest(variants: readonly GuestText[][]): string {
  const rows = variants.map((same) => ({ guests: guestsOf(same), pieces: wordsOf(same[0]!).split(FIGURE) }));
  const differs = (piece: string, n: number) => rows.some(({ pieces }) => pieces[n] !== piece);
  const sentence = rows[0]!.pieces.map((piece, n) => (differs(piece, n) ? '…' : piece)).join('');
  const figures = rows.map(({ guests, pieces }) => `${pieces.filter(differs).join(' / ')} for ${numberGuests(guests)}`);
  return `${sentence} (${figures.join('; ')})`;
}

/** Words some dangers of a plan. Those of several guests say whom they concern. */
export function describeDangers(plan: Plan, risks: readonly PlanDanger[]): readonly string[] {
  if (!plan.members) return risks.map(({ says }) => says);
  const texts = plan.members.flatMap(({ target, risks: own }) =>
    own
      .filter(({ code, vmid = target.vmid }) => risks.some((danger) => danger.code === code && danger.vmid === vmid))
      .map(({ says }) => ({ guest: target, says })),
  );
  return sayOnce(texts, plan.members.length).map(cardTextAsString);
}
