import type { Command } from '../core/commands/command.ts';
import type { CommandToken } from './tokens.ts';

/** These words say when something is to happen. A change must not run at once because one of them was passed over. */

const DAY_WORD =
  /^(?:tonight|tomorrow|(?:mon|tues?|wed(?:nes)?|thu(?:rs)?|fri|sat(?:ur)?|sun)(?:day)?|\d{4}-\d\d-\d\d)$/i;
const CLOCK_WORD = /^(?:\d\d?(?::\d\d\S*|h\d\d|[ap]m)|\d{4}-\d\d-\d\dt\S+|noon|midnight)$/i;
const VAGUE_WORD = /^(?:later|overnight|night|evening|morning|afternoon|weekend)$/i;

export const isTimeWord = (word: string): boolean =>
  DAY_WORD.test(word) || CLOCK_WORD.test(word) || VAGUE_WORD.test(word);

/** `mon` and `sun` may be names, which only the resolver knows. */
export const mayBeginTime = ({ name, quoted, value }: CommandToken): boolean =>
  name === undefined &&
  !quoted &&
  (/^(?:at|today)$/i.test(value) || DAY_WORD.test(value)) &&
  !/^(?:mon|sun)$/i.test(value);

/** In free text, `look at: this` is no option. But a time must not vanish in a reason, even where it is refused. */
export function namesSetTime(command: Command, tokens: readonly CommandToken[], index: number): boolean | undefined {
  const { name, value = '' } = tokens[index] ?? {};
  const option = command.options['at'];
  if (name !== 'at' || !('plan' in command) || (option && !option.readSetTime)) return undefined;
  const [word = ''] = (value || (tokens[index + 1]?.value ?? '')).split(' ');
  return isTimeWord(word) || (option !== undefined && (value !== '' || /^(?:\+?\d|in$|next$)/.test(word)));
}

const PERIOD =
  '(?:minute|min|hour|day|night|morning|evening|weekday|weekend|week|month|year|(?:mon|tues|wednes|thurs|fri|satur|sun)day)s?|mon|tue|wed|thu|fri|sat|sun';
/** `every sunday`, `each 2 weeks`, `on mondays`, and `weekly` where no noun follows, as it does in `the weekly backup`. */
const RECURRENCE = new RegExp(
  String.raw`\b(?:every|each) (?:(?:other|first|second|last|\d+) ?)?(?:${PERIOD})\b|\b(?:mon|tues|wednes|thurs|fri|satur|sun|week)days\b|\bonce an? (?:${PERIOD})\b|\b(?:hourly|daily|nightly|weekly|monthly)(?= at | on |$)`,
  'i',
);

export const saysHowOften = (text: string): boolean => RECURRENCE.test(text);

export const NO_SET_TIME = 'This command runs as soon as it is allowed, and cannot wait for a set time.';
