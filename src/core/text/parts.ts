import { toMs } from '../basics/time-units.ts';
import type {
  CardAge,
  CardBold,
  CardGuests,
  CardName,
  CardNodes,
  CardQuote,
  CardText,
  CardTextPart,
  CardTime,
} from '../chat/card.ts';
import { cardText, cardTextParts } from './card-text.ts';
import { formatDateAndTime, formatDuration, formatZoneName } from './format.ts';
import { maskSecrets } from './mask-secrets.ts';

interface NamedGuest {
  readonly vmid: number;
  readonly name?: string;
}

/** Writes `103 nutrition`, or only `103` where the name is not known. */
export function vmidAndName({ vmid, name }: NamedGuest): string {
  // A backup calls a guest `VM 103` where its log does not say the name.
  if (!name || name === `VM ${vmid}`) return String(vmid);
  return `${vmid} ${name}`;
}

export const guestPart = (guest: NamedGuest, says = vmidAndName(guest)): CardGuests => ({ says, vmids: [guest.vmid] });

export function guestsPart(guests: readonly NamedGuest[] | 'unknown', says: string): CardGuests {
  return { says, vmids: guests === 'unknown' ? guests : guests.map(({ vmid }) => vmid) };
}

export function nodePart(names: string | readonly string[], says?: string): CardNodes {
  const nodes = [names].flat();
  return { says: says ?? nodes.join(', '), nodes };
}

/** Marks the words of people or other programs, and masks their secrets. */
export const quoted = (words: string): CardQuote => ({ says: maskSecrets(words), isQuoted: true });

/** Marks what a person has typed, such as a reason. Unlike a stored note of the bot, it holds no placeholder. */
export const verbatim = (words: string): CardQuote => ({ ...quoted(words), isVerbatim: true });

/** Marks people's words where only a string can stand, as in a failure or a stored note. */
export const inQuotes = (words: string): string => `“${maskSecrets(words).replace(/[“”]/g, '"').replace(/\s+/g, ' ')}”`;

/** Finds such words again, also where the end of the text was cut off. */
export const splitAtQuotes = (text: string): CardTextPart[] =>
  text.split(/(“[^”]*”?)/).map((piece, index) => (index % 2 === 0 ? piece : quoted(piece)));

/** Stresses words. A part keeps what it stands for. */
export const bold = (words: string | CardName): CardBold => ({
  ...(typeof words === 'string' ? { says: words } : words),
  isBold: true,
});

/** A space at which a chat begins a new line. */
export const BREAK = { says: ' ', isBreak: true } as const;

export const isQuote = (part: CardTextPart): boolean => typeof part !== 'string' && 'isQuoted' in part;

/** Writes `, for 1 min 3 s` in a title. */
export function agePart(seconds: number, separator = ', '): CardAge {
  return { says: `${separator}for ${formatDuration(seconds)}`, isAge: true };
}

/** Writes epoch seconds as `Mon 11 Jan 09:15 CET`. Unlike an age, that stays true on a card that is open for weeks. */
export function timePart(epochSeconds: number, zone: string): CardTime {
  const at = toMs(epochSeconds);
  return { at, text: `${formatDateAndTime(at, zone)} ${formatZoneName(at, zone)}` };
}

export function joinText(texts: readonly (CardText | CardTextPart)[], separator: string): CardText {
  return cardText(['', ...texts.slice(1).map(() => separator)], ...texts);
}

export const nodesIn = (text: CardText): string[] =>
  cardTextParts(text).flatMap((part) => (typeof part !== 'string' && 'nodes' in part ? part.nodes : []));

export const vmidsIn = (text: CardText): number[] =>
  cardTextParts(text).flatMap((part) =>
    typeof part !== 'string' && 'vmids' in part && part.vmids !== 'unknown' ? part.vmids : [],
  );

export const isKeepOffOrder = (text: CardText): boolean =>
  cardTextParts(text).some((part) => typeof part !== 'string' && 'staysOff' in part);
