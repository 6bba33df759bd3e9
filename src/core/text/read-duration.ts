/** Durations as people write them: `90s`, `2h30`, `1.5h`, `2 hours`, `1 h 30 min`, `7d`. */

const UNITS: readonly (readonly [RegExp, number])[] = [
  [/^s(?:ecs?|econds?)?$/, 1],
  [/^m(?:ins?|inutes?)?$/, 60],
  [/^h(?:rs?|ours?)?$/, 3600],
  [/^d(?:ays?)?$/, 86_400],
  [/^w(?:ks?|eeks?)?$/, 604_800],
  [/^mo(?:s|nths?)?$/, 30 * 86_400],
  [/^y(?:rs?|ears?)?$/, 365 * 86_400],
];

const PART = /^(\d{1,6}(?:[.,]\d{1,3})?)([a-z]+)/;

/** Seconds; undefined when it is no duration. A bare number is one only where a unit goes without saying. */
export function readDuration(text: string, bareUnit?: 's'): number | undefined {
  let rest = text
    .toLowerCase()
    .replace(/^(?:for|in)\s+/, '')
    .replace(/^an?\s+/, '1')
    .replace(/[\s\u200b]+(?:and[\s]+)?|,\s+/g, '');
  if (bareUnit && /^\d{1,6}$/.test(rest)) return Number(rest);
  let seconds = 0;
  let before = Number.POSITIVE_INFINITY;
  if (rest === '') return undefined;
  while (rest !== '') {
    // `2h30` is 2 h 30 min.
    const [, minutes] = /^([0-5]\d)$/.exec(rest) ?? [];
    if (minutes !== undefined && before === 3600) return seconds + Number(minutes) * 60;
    const [part, count = '', unit = ''] = PART.exec(rest) ?? [];
    const each = UNITS.find(([name]) => name.test(unit))?.[1];
    // From large to small: `30m 2h` may be two values, and `2h 2h` is a slip.
    if (part === undefined || each === undefined || each >= before) return undefined;
    seconds += Number(count.replace(',', '.')) * each;
    before = each;
    rest = rest.slice(part.length);
  }
  return Math.round(seconds);
}
