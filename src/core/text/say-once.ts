import type { CardText } from '../chat/card.ts';
import type { Plan, PlanDanger, PlanTarget } from '../plans/plan.ts';
import { cardText, cardTextAsString, cardTextParts } from './card-text.ts';
import { joinText } from './parts.ts';

/** The plans of several guests mostly say the same. This only shortens what people read, and decides nothing. */

type Named = Pick<PlanTarget, 'vmid' | 'name'>;

export interface GuestText {
  readonly guest: Named;
  readonly says: CardText;
}

type Slot = 'heading' | 'subject' | 'unnamed' | 'opening' | 'guest' | 'option' | 'number' | 'figure' | 'words';
type BySlot = Partial<Record<Slot, string>>;
type Piece = { readonly slot: Slot; readonly says: string; readonly part: number };
type Sentence = GuestText & { readonly pieces: readonly Piece[] };

const FOR_ALL: BySlot = { heading: 'Each guest: ', subject: 'Each guest', unnamed: 'Each guest' };
const FOR_SOME: BySlot = {
  heading: 'The guest: ',
  subject: 'The guest',
  opening: 'The guest',
  guest: 'the guest',
  option: 'vmid:…',
  number: 'the same number',
};
/** So many guests stand before their sentence. More would bury it, so they follow it. */
const MOST_IN_FRONT = 3;
/** More guests go by their numbers alone, and more sentences that differ only in figures are joined. */
const MOST_SPELT_OUT = 6;
/** A stored “This guest” would seem to mean only one, but “Each guest is not stopped” could mean that some are. */
const NEGATION = ' \\w+ not';
/**
 * A word with a digit, with its unit: `ovh2`, `103-0`, `1 min 20 s`. Plans store their dangers as plain strings, and one
 * code may have several sentences, so nothing else tells which of them differ only in figures.
 */
const FIGURE = /(?<![\w./:-])[\w./:-]*\d\w*(?:-disk| (?:s|min|h|days?|[KMGT]iB)\b(?: \d+ (?:s|min|h)\b)?)?/;

export const nameGuests = (guests: readonly Named[]): string =>
  guests.map(({ vmid, name }) => `${vmid ?? ''} ${name}`.trim()).join(', ');

export const numberGuests = (guests: readonly Named[]): string => guests.map(({ vmid }) => vmid).join(', ');
export const briefList = (all: readonly Named[]) => (all.length > MOST_SPELT_OUT ? numberGuests : nameGuests)(all);

/** Where a stored text has its guest, by the known number and name, and its figures. The first slot that fits counts. */
function slotsOf({ vmid, name }: Named, isShared: boolean): BySlot {
  const ofAnyGuest = { unnamed: `^(?:The|This) guest\\b(?!${NEGATION})`, figure: FIGURE.source };
  if (vmid === undefined || isShared) return ofAnyGuest;
  const word = name.replace(/\W/g, (sign) => `\\${sign}`) || String(vmid);
  const label = `(?:(?:CT|VM|guest) ${vmid}(?: ${word})?|${vmid} ${word})(?![\\w-])`;
  // A bare name counts only inside a sentence, since a tag or a pool may be called like the guest.
  const guest = `(?<!\\S)(?:${label}|${word}(?=’s| [a-z]))`;
  const inFront = { heading: `^${label}: `, subject: `^(?!${guest}${NEGATION})${guest}` };
  const byNumber = { option: `vmid:${vmid}\\b`, number: `the number ${vmid}\\b` };
  return { ...inFront, opening: `(?<=^|\\. )${guest}`, guest, ...byNumber, ...ofAnyGuest };
}

/** Splits a text at its slots. Each piece is worded so that it holds for other guests too. */
function splitAtSlots(text: GuestText, isShared = false): Sentence {
  const slots = slotsOf(text.guest, isShared);
  const names = ['words', ...Object.keys(slots)] as Slot[];
  const anySlot = new RegExp(`(${Object.values(slots).join(')|(')})`);
  const vmidInId = new RegExp(`\\b${text.guest.vmid ?? 'VMID'}(?=-\\d|-disk)`, 'g');
  // `split` gives the words before each match, and then one entry for each slot.
  const byPart = cardTextParts(text.says).map((part) => cardTextAsString([part]).split(anySlot));
  const pieces = byPart.flatMap((entries, part) =>
    entries.flatMap((found, n) => {
      const slot = names[n % names.length]!;
      return found ? { slot, part, says: FOR_SOME[slot] ?? (isShared ? found : found.replace(vmidInId, 'VMID')) } : [];
    }),
  );
  return { ...text, pieces };
}

/** Puts the pieces back into their parts. A time or link whose words have changed is only words. */
function reword({ says: stored, pieces }: Sentence, wording?: BySlot): CardText {
  const parts = cardTextParts(stored).map((part, n) => {
    const own = pieces.filter((piece) => piece.part === n);
    const says = join(own, wording);
    if (says === cardTextAsString([part])) return part;
    return typeof part !== 'string' && 'says' in part ? { ...part, says } : says;
  });
  return joinText(parts, '');
}

const join = (pieces: readonly Piece[], wording?: BySlot, between = '') =>
  pieces.map(({ slot, says }) => wording?.[slot] ?? says).join(between);
const guestsOf = (texts: readonly GuestText[]): readonly Named[] => [...new Set(texts.map(({ guest }) => guest))];
const groups = <T>(items: readonly T[], keyOf: (item: T) => string): T[][] => [...Map.groupBy(items, keyOf).values()];

export const fillSlots = (text: GuestText, wording: BySlot): CardText => reword(splitAtSlots(text), wording);
export const hasOwnCommand = ({ guest: { vmid }, says }: GuestText): boolean =>
  vmid !== undefined && new RegExp(`vmid:${vmid}\\b`).test(cardTextAsString(says));

/** Says each thing once, with the guests that it concerns unless these are all `total`. No fact is left out. */
export function sayOnce(texts: readonly GuestText[], total: number, wording?: BySlot): readonly CardText[] {
  if (total === 1) return texts.map(({ says }) => says);
  // What several guests say word for word names none of them, even if one is called `backup`.
  const byWords = groups(texts, ({ says }) => cardTextAsString(says));
  const shared = new Set(byWords.filter((same) => guestsOf(same).length > 1).flat());
  const sentences = texts.map((text) => splitAtSlots(text, shared.has(text)));
  return groups(sentences, ({ pieces }) => join(pieces, { figure: '0' })).flatMap((alike) => {
    const variants = groups(alike, ({ pieces }) => join(pieces));
    if (Math.min(variants.length, guestsOf(alike).length) > MOST_SPELT_OUT) return [withFigures(variants, wording)];
    // No group is empty.
    return variants.map((same) => withGuests(same[0]!, guestsOf(same), total, wording));
  });
}

function withGuests(text: Sentence, guests: readonly Named[], total: number, wording?: BySlot): CardText {
  if (guests.length >= total) return reword(text, { ...wording, ...FOR_ALL });
  const list = briefList(guests);
  if (guests.length > MOST_IN_FRONT) return cardText`${reword(text, wording)} (${guests.length} guests: ${list})`;
  const stored = ` ${cardTextAsString(text.says)}`;
  if (stored.includes(` ${list}`)) return text.says;
  if (guests.length > 1) return cardText`${list}: ${reword(text, { ...wording, heading: '' })}`;
  const number = numberGuests(guests);
  return cardText`${(number + stored).startsWith(`${list} `) ? number : `${list}:`} ${text.says}`;
}

/** Writes `Memory: … → 8 GiB (2 GiB for 101, 102; 4 GiB for 103)`. */
function withFigures(variants: readonly Sentence[][], wording?: BySlot): CardText {
  const first = variants[0]![0]!;
  const figures = variants.map((same) => same[0]!.pieces.filter(({ slot }) => slot === 'figure'));
  const own = figures.map((row) => row.filter(({ says }, n) => figures.some((other) => other[n]?.says !== says)));
  const pieces = first.pieces.map((piece) => (own[0]!.includes(piece) ? { ...piece, says: '…' } : piece));
  const byGuest = variants.map((same, n) => `${join(own[n]!, {}, ' / ')} for ${numberGuests(guestsOf(same))}`);
  return cardText`${reword({ ...first, pieces }, wording)} (${byGuest.join('; ')})`;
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
