import { readDuration } from '../../core/text/read-duration.ts';
import { isTimeWord } from '../time-words.ts';
import { guestNamed, type Names, type TypedWord } from './words.ts';

/** After these words a time says how long, how often or which version, and not when to begin. */
const OTHER_ROLE = /^(?:until|till?|through|since|from|to|of|last|every|each|daily|nightly|weekly|expires)$/i;
const BEFORE_TIME = /^(?:at|on|in|this|today|next|before|after)$/i;
const WITHIN_TIME = /^(?:at|today|[ap]\.?m|utc|gmt\S*|[cew]es?t|[a-z]+\/[a-z_/]+|[+-]\d\d:?\d\d)$/i;

/** `for the afternoon` says how long, unless something is scheduled for it. */
export function saysHowLong(word: TypedWord, words: readonly TypedWord[]): boolean {
  const at = words.findIndex(({ typed }) => typed === word.typed);
  const before = words.slice(0, at).map(({ text }) => text);
  return /^(?!.*\b(?:schedul|plan|queue)).* for the(?: whole| rest of the)?$/i.test(before.join(' '));
}

/** Finds the words of a sentence that say when: `tomorrow at 3am`, `in 2 hours`, `tonight`. */
export function findTimePhrase(words: readonly TypedWord[], { guests, nodes }: Names): readonly TypedWord[] {
  const texts = words.map(({ isQuoted, label, text }) => {
    const isName = guestNamed(text, guests) !== undefined || nodes.includes(text);
    return label !== undefined || isQuoted || isName ? '' : text.toLowerCase();
  });
  const text = (index: number) => texts[index] ?? '';
  // Beside these words, `delay:30s` is the start-up delay of a guest.
  const isAboutBoot = words.some(({ label }, at) => /^(?:set|onboot|startup|autostart)$/.test(label ?? text(at)));
  const lengthAt = (index: number): number => {
    const [word, next] = [text(index), text(index + 1)];
    const { label = '', text: value = '' } = words[index] ?? {};
    if (/^(?:at|when)$/.test(label) || isTimeWord(word)) return 1;
    if (!isAboutBoot && /^(?:in|after|delay)$/.test(label) && readDuration(value) !== undefined) return 1;
    if (/^(?:at \d\d?(?:h|\.?\d\d)?|\d\d? [ap]\.?m|next week)$/.test(`${word} ${next}`)) return 2;
    if (word !== 'in' && word !== 'after') return 0;
    return [2, 3].find((length) => readDuration(texts.slice(index + 1, index + length).join(' ')) !== undefined) ?? 0;
  };
  const phrase: TypedWord[] = [];
  for (let end = 0; end < words.length; end += 1) {
    if (lengthAt(end) === 0 || saysHowLong(words[end]!, words)) continue;
    let start = end;
    while (BEFORE_TIME.test(text(start - 1))) start -= 1;
    while (lengthAt(end) > 0 || WITHIN_TIME.test(text(end))) end += lengthAt(end) || 1;
    const found = words.slice(start, end);
    if (found.some(({ label }) => label) || !OTHER_ROLE.test(words[start - 1]?.label ?? text(start - 1)))
      phrase.push(...found);
  }
  return phrase;
}
