/**
 * Reads durations as people write them: `90s`, `2h30`, `1.5h`, `1,5h`, `2 hours`, `1 h 30 min`, `7d`. Commands and the
 * config share the units and the grammar. They differ only in the ambiguous cases, whose meanings were released.
 */

import { DAY, HOUR, MINUTE, WEEK } from '../basics/time-units.ts';

const MONTH = 30 * DAY;
const YEAR = 365 * DAY;

const UNITS: readonly (readonly [RegExp, number])[] = [
  [/^s(?:ecs?|econds?)?$/, 1],
  [/^m(?:ins?|inutes?)?$/, MINUTE],
  [/^h(?:rs?|ours?)?$/, HOUR],
  [/^d(?:ays?)?$/, DAY],
  [/^w(?:ks?|eeks?)?$/, WEEK],
  [/^mo(?:s|nths?)?$/, MONTH],
  [/^y(?:rs?|ears?)?$/, YEAR],
];

/** One number with its unit, such as the `30min` of `2h 30min`. */
interface Term {
  readonly count: number;
  /** The unit as it was written. It is empty for the minutes of `2h30`. */
  readonly word: string;
  readonly unitSeconds: number;
}

/** What a bare `m` stands for in a setting. It was months everywhere at first, and stays so where months make sense. */
export type LoneM = 'minutes' | 'months';

/**
 * Reads a duration in a command, in seconds. The result is undefined when the text is no duration. A number alone
 * counts only with `bareUnit`, where the unit goes without saying.
 */
export function readDuration(text: string, bareUnit?: 's'): number | undefined {
  const compact = text
    .toLowerCase()
    .replace(/^(?:for|in)\s+/, '')
    .replace(/^an?\s+/, '1')
    .replace(/[\s\u200b]+(?:and\s+)?|,\s+/g, '');
  if (bareUnit && /^\d{1,6}$/.test(compact)) return Number(compact);

  // In a command, `2h 5` and `30m 2h` may each be two values, and `2h 2h` is a slip.
  if (/[a-z]\d$/.test(compact)) return undefined;
  const terms = splitIntoTerms(compact);
  if (!terms || !goesFromLargeToSmall(terms)) return undefined;
  return totalSeconds(terms);
}

/**
 * Reads a duration in the config, in seconds. Terms add up in any order, so `2h 2h` is four hours. The result is
 * undefined when the text is no duration, or none above zero.
 */
export function readConfigDuration(text: string, loneM: LoneM): number | undefined {
  // `10M` may be months in capitals or minutes in capitals, and `1,000d` may be one day or a thousand.
  if (loneM === 'minutes' && /\d\s*M(?![a-z])/.test(text)) return undefined;
  if (/,\d{3}/.test(text)) return undefined;

  const terms = splitIntoTerms(text.trim().toLowerCase());
  if (!terms) return undefined;
  const seconds = totalSeconds(withMonths(terms, loneM));
  return seconds > 0 ? seconds : undefined;
}

/** Writes a duration out both ways if its bare `m` may mean either. In `2h30m`, months could not follow the hours. */
export function asMinutesAndMonths(text: string): { readonly minutes: string; readonly months: string } | undefined {
  const withUnit = (unit: string) => text.replace(/(?<=\d\s*)m(?![a-z])/i, unit);
  const [minutes, months] = [withUnit('min'), withUnit('mo')];
  return minutes !== text && readDuration(months) !== undefined ? { minutes, months } : undefined;
}

/** Whether the text says that something has no end. `none`, `off` and `0` are left out, since they may mean no time at all. */
export const meansNoEnd = (text: string): boolean =>
  /^(never|for ?ever|unlimited|permanent(ly)?|indefinite(ly)?|infinite|endless|(no|without)[ -]?(end|limit|expiry))$/i.test(
    text.trim(),
  );

function splitIntoTerms(text: string): Term[] | undefined {
  if (text === '') return undefined;
  const terms: Term[] = [];
  let rest = text;
  while (rest !== '') {
    const followsHours = terms.at(-1)?.unitSeconds === HOUR;
    if (followsHours && /^[0-5]?\d$/.test(rest)) {
      terms.push({ count: Number(rest), word: '', unitSeconds: MINUTE });
      break;
    }
    const [written, count = '', word = ''] = /^(\d{1,6}(?:[.,]\d{1,3})?)\s*([a-z]+)\s*/.exec(rest) ?? [];
    const unitSeconds = UNITS.find(([pattern]) => pattern.test(word))?.[1];
    if (written === undefined || unitSeconds === undefined) return undefined;
    terms.push({ count: Number(count.replace(',', '.')), word, unitSeconds });
    rest = rest.slice(written.length);
  }
  return terms;
}

function goesFromLargeToSmall(terms: readonly Term[]): boolean {
  let previous = Number.POSITIVE_INFINITY;
  for (const { unitSeconds } of terms) {
    if (unitSeconds >= previous) return false;
    previous = unitSeconds;
  }
  return true;
}

/** In the config, `m` means months after years, and at the start where the setting says so. */
function withMonths(terms: readonly Term[], loneM: LoneM): Term[] {
  return terms.map((term, index) => {
    const followsYears = terms[index - 1]?.unitSeconds === YEAR;
    const startsLongSetting = index === 0 && loneM === 'months';
    if (term.word === 'm' && (followsYears || startsLongSetting)) return { ...term, unitSeconds: MONTH };
    return term;
  });
}

function totalSeconds(terms: readonly Term[]): number {
  let seconds = 0;
  for (const { count, unitSeconds } of terms) seconds += count * unitSeconds;
  return Math.round(seconds);
}
