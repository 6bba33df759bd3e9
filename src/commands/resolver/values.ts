import type { DiskSize } from '../../core/cluster/guest-settings.ts';
import type { ValueKind } from '../../core/commands/vocabulary.ts';
import { meansNoEnd, readDuration } from '../../core/text/read-duration.ts';
import type { Slot } from './lexicon.ts';
import type { NameableGuest, Word } from './words.ts';

/** This file decides whether some neighbouring words are evidently a value for an option. */

const DAY_WORDS =
  /(?:\d{4}-\d\d-\d\d|\d\d?\.\d\d?\.\d{4}|yesterday|today|tomorrow|(?:mon|tues|wednes|thurs|fri|satur|sun)day|(?:jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)[a-z]* \d\d?)/
    .source;
const CLOCK = /(?:\d\d?:\d\d(?::\d\d)?|\d\d?(?::\d\d)? ?[ap]m)/.source;
const TIME = new RegExp(`^(?:${DAY_WORDS}(?:(?: at |[ t])${CLOCK})?|${CLOCK}|latest)$`);
const VAGUE_TIME = new RegExp(
  `^(?:(?:this|last|${DAY_WORDS}) (?:morning|afternoon|evening|night)|overnight|earlier today|before (?:${DAY_WORDS}|${CLOCK}))$`,
);

const matching = (shape: RegExp) => (text: string) => (shape.test(text) ? text : undefined);

const NUMBER_WORDS = ['one', 'two', 'three', 'four', 'five', 'six', 'seven', 'eight', 'nine', 'ten'];
export const withDigits = (word: string): string => String(NUMBER_WORDS.indexOf(word) + 1 || word);

function asTime(text: string): string | undefined {
  const period = text.replace(/^(?:last|past|this) (?=hour|day|week|month)/, '1 ').replace(/^(?:last|past) /, '');
  return TIME.test(period) || readDuration(period.replace(/ ago$/, '')) !== undefined ? period : undefined;
}

/** A day or a night is too long, so the person has to choose a time. `today` only says that it is a present matter. */
function asMoment(text: string): string | undefined {
  if (VAGUE_TIME.test(text) || (text !== 'today' && new RegExp(`^${DAY_WORDS}$`).test(text))) return '';
  const [, clock, day] = new RegExp(`^(${CLOCK}) (?:on )?(${DAY_WORDS}|last night|this morning)$`).exec(text) ?? [];
  if (clock && day) return /^(?:last|this) /.test(day) ? clock : `${day} ${clock}`;
  const isMoment = text.endsWith(' ago') || new RegExp(`${CLOCK}$`).test(text);
  return isMoment ? asTime(text.replace(/^(?:last night|this morning) (?:at |around )?/, '')) : undefined;
}

function asDuration(text: string): string | undefined {
  const length = text
    .replace(/^(?:the|another|next) (?=hour|day|week|month)/, '1 ')
    .replace(/(?<=\d) (?:more|extra|additional) /, ' ')
    .replace('half an hour', '30min');
  const isDuration = /^(?:\d|an? )/.test(length) && readDuration(length) !== undefined;
  return isDuration || meansNoEnd(text) || text === 'morning' ? length : undefined;
}

/** The option's own schema has the last word. These only keep it from taking what it would accept by chance. */
const READERS: Partial<Record<ValueKind, (text: string) => string | undefined>> = {
  size(typed) {
    // `resultingSize` gives the word in the middle of `2 more GB` its meaning.
    const text = typed.replace(/ (?:more|extra|additional|less|fewer) /, '');
    const [, amount = '', unit] = /^(\+?[\d.]+) ?([mgt])(?:i?b|i|o|igs?|egs?|[a-z]{3}bytes?)?$/.exec(text) ?? [];
    return unit === undefined ? matching(/^\+?\d+$/)(text) : `${amount}${unit.toUpperCase()}`;
  },
  number: matching(/^\d+$/),
  duration: asDuration,
  time: asTime,
  version: (text) => (/^(?:last|newest|most recent) (?:snapshot|snap|backup)$/.test(text) ? 'latest' : asTime(text)),
  schedule: matching(
    /^(?:every |each |hourly|daily|nightly|weekly|week(?:day|end)|[a-z]+days? |\*|\d+(?::\d\d| ?(?:[ap]m|m|h)))/,
  ),
  retention: matching(/\d/),
  choice: (text) => text,
};

/** A value with several meanings belongs to its option too, whose refusal then asks which is meant. */
export const accepts = ({ option }: Slot, value: string): boolean =>
  option.schema.safeParse(value).success || (option.meanings?.(value).length ?? 0) > 0;

export function evidentValue(slot: Slot, words: readonly Word[]): string | undefined {
  const [first, second] = words;
  if (!first) return undefined;
  const text = words.map(({ lower }) => withDigits(lower)).join(' ');
  // A search may begin too early. But `today` would be the newest version, so the person has to choose one.
  if (slot.name === 'since' && /^(?:last night|overnight|this morning)$/.test(text))
    return text.endsWith('night') ? 'yesterday' : 'today';
  if (slot.kind === 'moment') return asMoment(text);
  if (['time', 'version'].includes(slot.kind) && VAGUE_TIME.test(text)) return '';
  let value = slot.name === 'until' ? text : READERS[slot.kind]?.(text);
  if (!second) value = first.names[slot.kind === 'version' ? 'snapshot' : slot.kind] ?? value;
  if (slot.takesAddress && !second) value ??= first.names.address;
  if (slot.kind === 'template' && first.names.template && second && words.length === 2)
    value = matching(/^[a-z]+-(?:9|[1-4]\d|\d+\.\d+)$/)(`${first.lower}-${second.lower}`);
  if (slot.kind === 'choice' && !second)
    value = slot.option.choices?.find((choice) => [first.lower, ...first.forms].includes(choice));
  return value !== undefined && accepts(slot, value) ? value : undefined;
}

/** `extend it by a week` and `another week` add to the present end, which `for:+1w` says. */
export function addedDuration(value: string, words: readonly Word[]): string {
  const isAdded = words.some(({ lower }) => /^(?:by|more|extra|another|additional|further)$/.test(lower));
  return isAdded && readDuration(value) !== undefined ? `+${value}` : value;
}

const MORE = 'add|more|extra|another|additional|further|plus|bigger|larger|greater|higher';
const LESS = 'less|fewer|minus|smaller|subtract';
const GROWS = 'increase|raise|bump|grow|extend|expand|enlarge|boost|augment|upgrade|up';
const SHRINKS = 'reduce|decrease|lower|shrink|cut|downgrade|down|remove|away|off';
const hasOneOf = (words: string, line: string): boolean => new RegExp(`\\b(?:${words})\\b`).test(line);

/**
 * `add 2G of memory` must not become `memory:2G`, which may be less than the guest has. Returns the value that the
 * option needs, or an empty one if the person has to say it. A line that names a direction never gets the opposite one.
 */
export function resultingSize(
  slot: Slot,
  value: string,
  words: readonly Word[],
  guest: NameableGuest | undefined,
): string {
  const reasonAt = words.findIndex(({ label }) => label === 'reason');
  const ownWords = reasonAt < 0 ? words : words.slice(0, reasonAt);
  const line = ownWords.map((word) => (word.guest ? 'guest' : word.lower)).join(' ');
  const [isUp, isDown] = [hasOneOf(`${MORE}|${GROWS}`, line), hasOneOf(`${LESS}|${SHRINKS}`, line)];
  const present = guest?.sizes?.[slot.name];
  const amount = value.replace('+', '');
  const read = slot.option.schema.safeParse(amount).data as number | DiskSize | undefined;
  const size = Number(typeof read === 'object' ? read.mib : read);
  const isLabelled = words.some(({ label }) => label === slot.name);
  const saysDifference = hasOneOf(`by|${MORE}|${LESS}`, line) && !/\bto \d{1,2} ?(?:[gt]|$)/.test(line);

  if (!saysDifference && !value.startsWith('+')) {
    if (!isUp && !isDown) return value;
    // `increase memory 2G` may mean by that much, or to it.
    if (!isLabelled && !line.includes(' to ')) return '';
    const goesOtherWay = present !== undefined && (size < present ? !isDown : size > present && !isUp);
    return goesOtherWay ? '' : value;
  }
  // In `2G more memory and 2 cores less`, the line as a whole has no direction.
  if (isUp && isDown) return '';
  if (slot.option.example?.includes('+')) return isDown ? '' : `+${amount}`;
  const total = String(Number(present) + (isDown ? -size : size));
  return accepts(slot, total) ? total : '';
}
