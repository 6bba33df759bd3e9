import { DateTime } from 'luxon';
import { readDuration } from './read-duration.ts';

/** Moments as people and cards write them, in the zone of a cluster. */

export type Moment = { readonly value: number } | { readonly problem: string };

export interface Around {
  readonly zone: string;
  /** Epoch milliseconds. */
  readonly now: number;
  /** Whether `18:00` and `Tue` are the next or the last ones. */
  readonly side: 'past' | 'future';
}

/** What was understood of a text: a day, a time of day, or both. */
interface Parts {
  day?: DateTime;
  /** A weekday is the nearest one on the side that is meant. */
  repeats?: 7;
  time?: { readonly hour: number; readonly minute: number; readonly second: number };
}

const MONTHS = ['jan', 'feb', 'mar', 'apr', 'may', 'jun', 'jul', 'aug', 'sep', 'oct', 'nov', 'dec'];
const WEEKDAYS = ['mon', 'tue', 'wed', 'thu', 'fri', 'sat', 'sun'];
const EXAMPLES: Readonly<Record<Around['side'], string>> = {
  past: 'write a date such as 2026-12-01 or 2026-12-01 14:00, or an age such as 36h or 7d',
  future: 'write 18:00, 2027-01-10 18:00, or 2h',
};

/** Epoch milliseconds. Never NaN: what cannot be read, or is no day of any calendar, is a problem in words. */
export function readTime(text: string, around: Around): Moment {
  const typed = text.trim().replace(/\s+/g, ' ').toLowerCase();
  const span = readDuration(typed.replace(/ ago$/, ''));
  if (span !== undefined) return { value: around.now + (around.side === 'past' ? -1 : 1) * span * 1000 };
  if (typed === 'now') return { value: around.now };
  const zoned = zoneOf(typed, around.zone);
  const here = { ...around, zone: zoned.zone };
  const parts = partsOf(zoned.text, here);
  if (parts === undefined) return { problem: `is not a time: ${EXAMPLES[around.side]}` };
  if (typeof parts === 'string') return { problem: parts };
  const found = momentOf(parts, here);
  if (typeof found === 'string') return { problem: found };
  // `14:00 CET` in summer, or in a zone that has no CET, is another moment than its writer thinks.
  if (zoned.name !== undefined && found.toFormat('ZZZZ', { locale: 'en-GB' }).toLowerCase() !== zoned.name)
    return { problem: `names another time zone: times here are in ${around.zone}` };
  return Number.isFinite(found.toMillis()) ? { value: found.toMillis() } : { problem: 'is not a time' };
}

/** A zone behind the time, as cards print it (`14:00 CET`), and as programs do (`14:00:00Z`, `+01:00`). */
function zoneOf(typed: string, zone: string): { readonly text: string; readonly zone: string; readonly name?: string } {
  const [, iso, offset] = /^(\d{4}-\d\d-\d\d[t ]\d\d:\d\d(?::\d\d)?)(?:\.\d+)? ?(z|[+-]\d\d:?\d\d)$/.exec(typed) ?? [];
  if (iso !== undefined && offset !== undefined)
    return { text: iso, zone: offset === 'z' ? 'utc' : `utc${offset.replace(/(\d\d):?(\d\d)$/, '$1:$2')}` };
  const [, text, name] = /^(.*\d) (utc|gmt(?:[+-]\d{1,2})?|(?!oct|sat)[a-z]{2,4}t)$/.exec(typed) ?? [];
  if (text === undefined || name === undefined || /^\d+$/.test(text)) return { text: typed, zone };
  return name === 'utc' ? { text, zone: 'utc' } : { text, zone, name };
}

/** A string is what is wrong with it. */
function partsOf(typed: string, around: Around): Parts | string | undefined {
  const parts: Parts = {};
  let rest = typed
    .replace(/^(\d{4}-\d\d-\d\d)t/, '$1 ')
    .replace(/,/g, '')
    .replace(/ at /, ' ');
  const [weekday] = /^(?:mon|tues?|wed(?:nes)?|thu(?:rs)?|fri|sat(?:ur)?|sun)(?:day)?\b\.?/.exec(rest) ?? [];
  if (weekday !== undefined) rest = rest.slice(weekday.length).trimStart();
  const date = dateOf(rest, around);
  if (typeof date === 'string') return date;
  if (date) {
    parts.day = date.day;
    rest = date.rest;
  } else if (weekday !== undefined) {
    parts.day = nearestWeekday(WEEKDAYS.indexOf(weekday.slice(0, 3)) + 1, around);
    parts.repeats = 7;
  }
  if (rest === '') return parts.day ? parts : undefined;
  if (parts.day && /^\d{1,2}$/.test(rest) && Number(rest) < 24) return `names no time of day: write ${rest}:00`;
  const time = timeOf(rest);
  return time && { ...parts, time };
}

function dateOf(
  typed: string,
  { zone, now, side }: Around,
): { readonly day: DateTime; readonly rest: string } | string | undefined {
  const today = DateTime.fromMillis(now, { zone }).startOf('day');
  const [word, days] = [/^(yesterday|today|tomorrow)\b/.exec(typed)?.[1], { yesterday: -1, today: 0, tomorrow: 1 }];
  if (word !== undefined)
    return { day: today.plus({ days: days[word as keyof typeof days] }), rest: typed.slice(word.length).trimStart() };
  const [slashed] = /^\d{1,2}\/\d{1,2}(?:\/\d{2,4})?/.exec(typed) ?? [];
  if (slashed !== undefined)
    return `may be two dates: write ${slashed} with the year first, as in ${today.toFormat('yyyy-MM-dd')}`;
  const iso = /^(?<year>\d{4})(?<mark>[-/.])(?<month>\d{1,2})\k<mark>(?<day>\d{1,2})(?= |$)/.exec(typed);
  const dotted = /^(?<day>\d{1,2})\.(?<month>\d{1,2})\.(?<year>\d{4})?(?= |$)/.exec(typed);
  const named =
    /^(?<day>\d{1,2})\.? (?<month>[a-z]{3,9})\.?(?: (?<year>\d{4}))?(?= |$)/.exec(typed) ??
    /^(?<month>[a-z]{3,9})\.? (?<day>\d{1,2})(?:st|nd|rd|th)?(?: (?<year>\d{4}))?(?= |$)/.exec(typed);
  const found = iso ?? dotted ?? (named && MONTHS.includes(named.groups!['month']!.slice(0, 3)) ? named : null);
  if (!found) return undefined;
  const { day = '', month = '', year } = found.groups!;
  const monthNumber = /^\d/.test(month) ? Number(month) : MONTHS.indexOf(month.slice(0, 3)) + 1;
  const inYear = (wanted: number) =>
    DateTime.fromObject({ year: wanted, month: monthNumber, day: Number(day) }, { zone });
  const thisYear = inYear(Number(year ?? today.year));
  const isOtherSide = year === undefined && (side === 'past' ? thisYear > today : thisYear < today);
  const at = isOtherSide ? inYear(today.year + (side === 'past' ? -1 : 1)) : thisYear;
  return at.isValid
    ? { day: at, rest: typed.slice(found[0].length).trimStart() }
    : 'is not in the calendar: there is no such day';
}

/** The day of that name nearest to today on the side that is meant; today itself counts. */
function nearestWeekday(weekday: number, { zone, now, side }: Around): DateTime {
  const today = DateTime.fromMillis(now, { zone }).startOf('day');
  const days = side === 'past' ? -((today.weekday - weekday + 7) % 7) : (weekday - today.weekday + 7) % 7;
  return today.plus({ days });
}

function timeOf(typed: string): Parts['time'] | undefined {
  if (typed === 'noon') return { hour: 12, minute: 0, second: 0 };
  if (typed === 'midnight') return { hour: 0, minute: 0, second: 0 };
  const match = /^(\d{1,2})(?::([0-5]\d)(?::([0-5]\d))?)? ?(am|pm|a\.m\.|p\.m\.)?$/.exec(typed);
  const [, hours, minutes, seconds, half] = match ?? [];
  if (hours === undefined || (minutes === undefined && half === undefined)) return undefined;
  const typedHour = Number(hours);
  if (half !== undefined && (typedHour < 1 || typedHour > 12)) return undefined;
  const hour = half === undefined ? typedHour : (typedHour % 12) + (half.startsWith('p') ? 12 : 0);
  return hour > 23 ? undefined : { hour, minute: Number(minutes ?? 0), second: Number(seconds ?? 0) };
}

function momentOf({ day, repeats, time }: Parts, { zone, now, side }: Around): DateTime | string {
  if (!time && side === 'future') return `names no time of day: write ${day!.toFormat('yyyy-MM-dd')} 18:00`;
  const today = DateTime.fromMillis(now, { zone }).startOf('day');
  const at = (day ?? today).set(time ?? {});
  const [step, wrongSide] = [repeats ?? (day ? 0 : 1), side === 'past' ? at.toMillis() > now : at.toMillis() <= now];
  return wrongSide ? at.plus({ days: side === 'past' ? -step : step }) : at;
}
