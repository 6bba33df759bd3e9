import { DAY, HOUR, MINUTE, toMs, toSeconds } from '../../../src/core/basics/time-units.ts';
import { zoneOffsetMs } from './time-zone.ts';

/**
 * Proxmox calendar events: `[WEEKDAYS] [[YYYY-]MM-DD] [HH[,|..|/step][:MM]] [UTC]` and the named ones. A number group
 * without a colon is minutes, so `mon..fri 22` is minute 22 of every hour.
 */
export interface CalendarEventFields {
  weekdays?: Set<number>;
  date?: { year?: Set<number>; month: Set<number>; day: Set<number> };
  hours: Set<number>;
  minutes: Set<number>;
  utc: boolean;
}

const DAY_NAMES = ['sunday', 'monday', 'tuesday', 'wednesday', 'thursday', 'friday', 'saturday'];
const NAMED_SCHEDULES: Record<string, string> = {
  minutely: '*:*',
  hourly: '*:00',
  daily: '00:00',
  weekly: 'mon 00:00',
  monthly: '*-1 00:00',
  quarterly: '1,4,7,10-1 00:00',
  yearly: '1-1 00:00',
  annually: '1-1 00:00',
  semiannually: '1,7-1 00:00',
  'semi-annually': '1,7-1 00:00',
};

function parseField(text: string, min: number, max: number): Set<number> | undefined {
  const values = new Set<number>();
  for (const part of text.split(',')) {
    const match = /^(?:(\*)|(\d+)(?:\.\.(\d+))?)?(?:\/(\d+))?$/.exec(part);
    if (!match || part === '') return undefined;
    const [, , firstText, lastText, stepText] = match;
    const step = stepText === undefined ? undefined : Number(stepText);
    const start = Number(firstText ?? min);
    const isSingleValue = firstText !== undefined && step === undefined;
    const defaultEnd = isSingleValue ? start : max;
    const end = Number(lastText ?? defaultEnd);
    if (start < min || end > max || start > end || step === 0) return undefined;
    for (let value = start; value <= end; value += step ?? 1) values.add(value);
  }
  return values;
}

function parseWeekdays(text: string): Set<number> | undefined {
  const values = new Set<number>();
  for (const part of text.toLowerCase().split(',')) {
    const ends = part.split('..').map((name) => DAY_NAMES.findIndex((day) => name === day || name === day.slice(0, 3)));
    if (ends.length > 2 || ends.includes(-1)) return undefined;
    const from = ends[0] as number;
    const to = ends[1] ?? from;
    for (let day = from; ; day = (day + 1) % 7) {
      values.add(day);
      if (day === to) break;
    }
  }
  return values;
}

function parseDate(text: string): CalendarEventFields['date'] | undefined {
  const parts = text.split('-');
  if (parts.length < 2 || parts.length > 3) return undefined;
  const day = parseField(parts.at(-1) as string, 1, 31);
  const month = parseField(parts.at(-2) as string, 1, 12);
  const year = parts.length === 3 ? parseField(parts[0] as string, 1970, 2200) : undefined;
  if (!day || !month || (parts.length === 3 && !year)) return undefined;
  return { month, day, year };
}

export function parseSchedule(text: string): CalendarEventFields | undefined {
  const words = (NAMED_SCHEDULES[text.trim().toLowerCase()] ?? text).trim().split(/\s+/);
  const schedule: CalendarEventFields = { hours: new Set(Array(24).keys()), minutes: new Set([0]), utc: false };
  if (words.at(-1)?.toUpperCase() === 'UTC') {
    schedule.utc = true;
    words.pop();
  }
  if (words.length === 0 || words[0] === '') return undefined;
  if (/^[a-z]/i.test(words[0] as string)) {
    schedule.weekdays = parseWeekdays(words.shift() as string);
    if (!schedule.weekdays) return undefined;
  }
  if (words[0]?.includes('-')) {
    schedule.date = parseDate(words.shift() as string);
    if (!schedule.date) return undefined;
  }
  if (words.length > 1) return undefined;
  const time = words[0];
  if (time === undefined) {
    schedule.hours = new Set([0]);
    return schedule;
  }
  const parts = time.split(':');
  if (parts.length > 3) return undefined;
  // A number group without a colon is minutes, in every hour.
  if (parts.length === 1) parts.unshift('*');
  const [hourText = '', minuteText = '', secondText] = parts;
  const hours = parseField(hourText, 0, 23);
  const minutes = parseField(minuteText, 0, 59);
  if (!hours || !minutes) return undefined;
  if (secondText !== undefined && !parseField(secondText, 0, 59)) return undefined;
  return { ...schedule, hours, minutes };
}

/**
 * Epoch seconds of the first run after `after` (epoch seconds), by the clocks of that zone; 0 when none within five years.
 * Where clocks go back, the hour that comes twice counts once; a time that is skipped in spring is not made up for
 * (proxmox-time 2.1 with glibc).
 */
export function nextRun(schedule: CalendarEventFields, after: number, zone = 'UTC'): number {
  let at = Math.floor(after / MINUTE) * MINUTE + MINUTE;
  const end = after + 5 * 366 * DAY;
  const { weekdays, date, hours, minutes, utc } = schedule;
  while (at < end) {
    const offset = utc ? 0 : toSeconds(zoneOffsetMs(zone, toMs(at)));
    const time = new Date(toMs(at + offset));
    const isRepeatedHour = !utc && toSeconds(zoneOffsetMs(zone, toMs(at - HOUR))) > offset;
    const dayMatches =
      (!weekdays || weekdays.has(time.getUTCDay())) &&
      (!date ||
        (date.day.has(time.getUTCDate()) &&
          date.month.has(time.getUTCMonth() + 1) &&
          (!date.year || date.year.has(time.getUTCFullYear()))));
    // Where clocks change, a whole day may be longer or shorter: the last hours are taken one by one.
    if (!dayMatches && time.getUTCHours() < 20) at += HOUR * (20 - time.getUTCHours()) - MINUTE * time.getUTCMinutes();
    else if (!dayMatches || isRepeatedHour || !hours.has(time.getUTCHours()))
      at += HOUR - MINUTE * time.getUTCMinutes();
    else if (!minutes.has(time.getUTCMinutes())) at += MINUTE;
    else return at;
  }
  return 0;
}
