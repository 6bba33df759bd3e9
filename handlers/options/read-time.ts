import { DateTime } from 'luxon';
import { toMs } from '../../src/core/basics/time-units.ts';
import { readDuration } from '../../src/core/text/read-duration.ts';

/** Reads points in time as people and cards write them, in the zone of a cluster. */

export type ParsedTime = { readonly value: number } | Problem;

export interface TimeContext {
  readonly zone: string;
  /** The current time, in epoch milliseconds. */
  readonly now: number;
  /** Whether `18:00` and `Tue` are the next or the last ones. */
  readonly side: 'past' | 'future';
}

interface TimeOfDay {
  readonly hour: number;
  readonly minute: number;
  readonly second: number;
}

/** A text names a day, a time of day, or both. */
type DayAndTime =
  | { readonly day: DateTime; readonly isWeekday: boolean; readonly time?: TimeOfDay }
  | { readonly day?: undefined; readonly isWeekday?: undefined; readonly time: TimeOfDay };

interface Problem {
  readonly problem: string;
  readonly reason?: 'no-time' | 'other-zone';
}

const DAYS_FROM_TODAY = { yesterday: -1, today: 0, tomorrow: 1 };
const MONTHS = ['jan', 'feb', 'mar', 'apr', 'may', 'jun', 'jul', 'aug', 'sep', 'oct', 'nov', 'dec'];
const WEEKDAYS = ['mon', 'tue', 'wed', 'thu', 'fri', 'sat', 'sun'];
const EXAMPLES: Readonly<Record<TimeContext['side'], string>> = {
  past: 'write a date such as 2026-12-01 or 2026-12-01 14:00, or an age such as 36h or 7d',
  future: 'write 18:00, 2027-01-10 18:00, or 2h',
};

/** The value is in epoch milliseconds, and never NaN: a text that cannot be read, or names no real day, gives a problem. */
export function readTime(text: string, context: TimeContext): ParsedTime {
  const typed = text.trim().replace(/\s+/g, ' ').toLowerCase();
  const seconds = readDuration(typed.replace(/ ago$/, ''));
  if (seconds !== undefined) return { value: context.now + directionOf(context) * toMs(seconds) };
  if (typed === 'now') return { value: context.now };

  const zoned = splitOffZone(typed, context.zone);
  const inZone = { ...context, zone: zoned.zone };
  const parsed = parseDayAndTime(zoned.text, inZone);
  if (parsed === undefined) return { problem: `is not a time: ${EXAMPLES[context.side]}`, reason: 'no-time' };
  if ('problem' in parsed) return parsed;
  if (parsed.day && !parsed.time && context.side === 'future')
    return { problem: `names no time of day: write ${parsed.day.toFormat('yyyy-MM-dd')} 18:00` };

  const moment = resolveMoment(parsed, inZone);
  // `14:00 CET` in summer, or in a zone that has no CET, is another moment than its writer thinks.
  if (zoned.name !== undefined && moment.toFormat('ZZZZ', { locale: 'en-GB' }).toLowerCase() !== zoned.name)
    return { problem: `names another time zone: times here are in ${context.zone}`, reason: 'other-zone' };
  if (!Number.isFinite(moment.toMillis())) return { problem: 'is not a time', reason: 'no-time' };
  return { value: moment.toMillis() };
}

/** Reads when something ends. `until friday` includes the Friday, and `morning` is 08:00. */
export function readEndTime(text: string, { now, zone }: Omit<TimeContext, 'side'>): ParsedTime {
  const read = (time: string) => readTime(time, { now, zone, side: 'future' });
  const asTyped = read(text.replace(/\bmorning$/i, '08:00'));
  const endOfDay = read(`${text} 23:59`);
  return 'problem' in asTyped && 'value' in endOfDay ? endOfDay : asTyped;
}

const directionOf = ({ side }: TimeContext): number => (side === 'past' ? -1 : 1);

const startOfToday = ({ now, zone }: TimeContext): DateTime => DateTime.fromMillis(now, { zone }).startOf('day');

/** A zone may follow the time, as cards print it (`14:00 CET`) or as programs do (`14:00:00Z`, `+01:00`). */
function splitOffZone(
  typed: string,
  zone: string,
): { readonly text: string; readonly zone: string; readonly name?: string } {
  const [, iso, offset] = /^(\d{4}-\d\d-\d\d[t ]\d\d:\d\d(?::\d\d)?)(?:\.\d+)? ?(z|[+-]\d\d:?\d\d)$/.exec(typed) ?? [];
  if (iso !== undefined && offset !== undefined) {
    if (offset === 'z') return { text: iso, zone: 'utc' };
    return { text: iso, zone: `utc${offset.replace(/(\d\d):?(\d\d)$/, '$1:$2')}` };
  }
  const [, text, name] = /^(.*\d) (utc|gmt(?:[+-]\d{1,2})?|(?!oct|sat)[a-z]{2,4}t)$/.exec(typed) ?? [];
  if (text === undefined || name === undefined || /^\d+$/.test(text)) return { text: typed, zone };
  if (name === 'utc') return { text, zone: 'utc' };
  return { text, zone, name };
}

/** The result is undefined if the text does not look like a time at all. */
function parseDayAndTime(typed: string, context: TimeContext): DayAndTime | Problem | undefined {
  let rest = typed
    .replace(/^(\d{4}-\d\d-\d\d)t/, '$1 ')
    .replace(/,/g, '')
    .replace(/ at /, ' ');
  const [weekday] = /^(?:mon|tues?|wed(?:nes)?|thu(?:rs)?|fri|sat(?:ur)?|sun)(?:day)?\b\.?/.exec(rest) ?? [];
  if (weekday !== undefined) rest = rest.slice(weekday.length).trimStart();
  const date = parseLeadingDate(rest, context);
  if (date && 'problem' in date) return date;

  let namedDay: { readonly day: DateTime; readonly isWeekday: boolean } | undefined;
  if (date) {
    namedDay = { day: date.day, isWeekday: false };
    rest = date.rest;
  } else if (weekday !== undefined) {
    namedDay = { day: nearestWeekday(WEEKDAYS.indexOf(weekday.slice(0, 3)) + 1, context), isWeekday: true };
  }
  if (rest === '') return namedDay;
  if (namedDay && /^\d{1,2}$/.test(rest) && Number(rest) < 24)
    return { problem: `names no time of day: write ${rest}:00` };

  const time = parseTimeOfDay(rest);
  if (!time) return undefined;
  return namedDay ? { ...namedDay, time } : { time };
}

function parseLeadingDate(
  typed: string,
  context: TimeContext,
): { readonly day: DateTime; readonly rest: string } | Problem | undefined {
  const today = startOfToday(context);
  for (const [word, days] of Object.entries(DAYS_FROM_TODAY)) {
    const startsWithWord = typed.startsWith(word) && !/\w/.test(typed.charAt(word.length));
    if (startsWithWord) return { day: today.plus({ days }), rest: typed.slice(word.length).trimStart() };
  }
  const [slashed] = /^\d{1,2}\/\d{1,2}(?:\/\d{2,4})?/.exec(typed) ?? [];
  if (slashed !== undefined)
    return { problem: `may be two dates: write ${slashed} with the year first, as in ${today.toFormat('yyyy-MM-dd')}` };

  const match = DATE_FORMS.map((form) => form.exec(typed)).find((candidate) => candidate !== null);
  if (!match?.groups) return undefined;
  const { day = '', month = '', year } = match.groups;
  let monthNumber = Number(month);
  if (!/^\d/.test(month)) {
    monthNumber = MONTHS.indexOf(month.slice(0, 3)) + 1;
    if (monthNumber === 0) return undefined;
  }

  const inYear = (wanted: number) =>
    DateTime.fromObject({ year: wanted, month: monthNumber, day: Number(day) }, { zone: context.zone });
  let date = inYear(Number(year ?? today.year));
  const isOnWrongSide = context.side === 'past' ? date > today : date < today;
  if (year === undefined && isOnWrongSide) date = inYear(today.year + directionOf(context));
  if (!date.isValid) return { problem: 'is not in the calendar: there is no such day' };
  return { day: date, rest: typed.slice(match[0].length).trimStart() };
}

/** These match `2026-12-01`, `1.12.2026`, `1 dec 2026` and `dec 1st 2026`. All but the first may leave out the year. */
const DATE_FORMS = [
  /^(?<year>\d{4})(?<mark>[-/.])(?<month>\d{1,2})\k<mark>(?<day>\d{1,2})(?= |$)/,
  /^(?<day>\d{1,2})\.(?<month>\d{1,2})\.(?<year>\d{4})?(?= |$)/,
  /^(?<day>\d{1,2})\.? (?<month>[a-z]{3,9})\.?(?: (?<year>\d{4}))?(?= |$)/,
  /^(?<month>[a-z]{3,9})\.? (?<day>\d{1,2})(?:st|nd|rd|th)?(?: (?<year>\d{4}))?(?= |$)/,
];

/** Finds the nearest such weekday on the side that is meant. Today counts too. */
function nearestWeekday(weekday: number, context: TimeContext): DateTime {
  const today = startOfToday(context);
  if (context.side === 'past') return today.minus({ days: (today.weekday - weekday + 7) % 7 });
  return today.plus({ days: (weekday - today.weekday + 7) % 7 });
}

function parseTimeOfDay(typed: string): TimeOfDay | undefined {
  if (typed === 'noon') return { hour: 12, minute: 0, second: 0 };
  if (typed === 'midnight') return { hour: 0, minute: 0, second: 0 };
  const match = /^(\d{1,2})(?::([0-5]\d)(?::([0-5]\d))?)? ?(am|pm|a\.m\.|p\.m\.)?$/.exec(typed);
  const [, hours, minutes, seconds, amOrPm] = match ?? [];
  if (hours === undefined || (minutes === undefined && amOrPm === undefined)) return undefined;
  let hour = Number(hours);
  if (amOrPm !== undefined) {
    if (hour < 1 || hour > 12) return undefined;
    hour %= 12;
    if (amOrPm.startsWith('p')) hour += 12;
  }
  if (hour > 23) return undefined;
  return { hour, minute: Number(minutes ?? 0), second: Number(seconds ?? 0) };
}

/** If the moment lies on the wrong side of now, a weekday moves by a week and a bare time by a day. A date stays. */
function resolveMoment({ day, isWeekday, time }: DayAndTime, context: TimeContext): DateTime {
  const moment = (day ?? startOfToday(context)).set(time ?? {});
  const isOnWrongSide = context.side === 'past' ? moment.toMillis() > context.now : moment.toMillis() <= context.now;
  if (!isOnWrongSide) return moment;
  if (isWeekday) return moment.plus({ days: 7 * directionOf(context) });
  if (!day) return moment.plus({ days: directionOf(context) });
  return moment;
}
