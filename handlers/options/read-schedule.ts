import { checkCalendarEvent } from '../../src/core/pve/calendar-event.ts';

/**
 * Translates schedules as people write them into calendar events of Proxmox: `every 15 min` becomes `*\/15`, and
 * `Mon-Fri 2:00` becomes `mon..fri 2:00`.
 */

type ScheduleResult = ReturnType<typeof checkCalendarEvent>;

export function readTypedSchedule(text: string): ScheduleResult {
  const typed = text
    .trim()
    .replace(/\s+/g, ' ')
    .toLowerCase()
    .replace(/ utc$/, ' UTC')
    .replace(/\b(1[0-2]|0?[1-9])(?::([0-5]\d))? ?([ap])m\b/g, to24Hours)
    .replace(/^(?:on )?(?:every )?(?:weekdays?|workdays?)\b/, 'mon..fri')
    .replace(/^(?:on )?(?:every )?weekends?\b/, 'sat,sun')
    .replace(/^(?:on )?((?:mon|tues|wednes|thurs|fri|satur|sun)day)s?\b/, '$1')
    .replace(/^nightly$/, 'daily')
    .replace(/^(?:(?:daily|nightly) )?(?:at )?(?=\d{1,2}:)/, '')
    .replace(/ at (?=\d{1,2}:)/, ' ');
  if (/^[\d*/,-]+( [\w*/,-]+){4}$/.test(typed)) return readCronLine(typed);
  const every = /^(?:every|each) (.+)$/.exec(typed)?.[1];
  if (every !== undefined) return readInterval(every, typed);
  if (/^\d{1,3} ?(?:m|mins?|minutes?|h|hours?)$/.test(typed)) return readInterval(typed, typed);
  if (/^\d{1,2}$/.test(typed) && Number(typed) > 23 && Number(typed) < 60)
    return {
      problem: `"${typed}" may mean every ${typed} minutes or minute ${typed} of every hour: write an even step, such as */30, or *:${typed}`,
    };
  return checkCalendarEvent(typed.replace(/\b([a-z]{3,9}) ?(?:-|\bto\b|\.\.) ?([a-z]{3,9})\b/, toWeekdayRange));
}

/** Rewrites `10pm` or `10:30 pm` for the 24-hour clock. */
function to24Hours(_match: string, hour: string, minute = '00', half: string): string {
  const offset = half === 'p' ? 12 : 0;
  return `${(Number(hour) % 12) + offset}:${minute}`;
}

/** `mon-fri` is a range of weekdays, but `semi-annually` is one word. */
function toWeekdayRange(match: string, from: string, to: string): string {
  if (!/^(?:mon|tue|wed|thu|fri|sat|sun)/.test(from)) return match;
  return `${from}..${to}`;
}

const SCHEDULE_BY_PERIOD: Readonly<Record<string, string | undefined>> = {
  minute: 'minutely',
  hour: 'hourly',
  day: 'daily',
  night: 'daily',
  week: 'weekly',
  month: 'monthly',
};

/** `rest` is what follows the word `every`. */
function readInterval(rest: string, typed: string): ScheduleResult {
  const [, count, unit = ''] = /^(\d{1,3}) ?(m|mins?|minutes?|h|hours?)$/.exec(rest) ?? [];
  if (count !== undefined && unit.startsWith('m')) return everyMinutes(Number(count), typed);
  if (count !== undefined) return everyHours(Number(count), typed);

  const [period = '', ...timeWords] = rest.split(' ');
  const named = Object.hasOwn(SCHEDULE_BY_PERIOD, period) ? SCHEDULE_BY_PERIOD[period] : undefined;
  if (named === undefined) return readTypedSchedule(rest);
  if (timeWords.length === 0) return { value: named };
  if (named === 'daily') return checkCalendarEvent(timeWords.filter((word) => word !== 'at').join(' '));
  return { problem: `"${typed}" is not a schedule: write mon..fri 22:00` };
}

/** Proxmox counts from the full hour, so 45 minutes would leave one short gap. */
function everyMinutes(minutes: number, typed: string): ScheduleResult {
  if (minutes === 0 || 60 % minutes !== 0) return unevenInterval(typed, 'an hour');
  if (minutes === 60) return { value: 'hourly' };
  return { value: `*/${minutes}` };
}

/** Proxmox counts from midnight, so 5 hours would leave one short gap. */
function everyHours(hours: number, typed: string): ScheduleResult {
  if (hours === 0 || 24 % hours !== 0) return unevenInterval(typed, 'a day');
  if (hours === 24) return { value: 'daily' };
  if (hours === 1) return { value: 'hourly' };
  return { value: `0/${hours}:00` };
}

function unevenInterval(typed: string, period: string): ScheduleResult {
  return { problem: `"${typed}" does not fit into ${period} evenly: write */15 or 0/6:00` };
}

/** Five fields are a line of cron. Simple ones are translated, and for the rest people are asked to use Proxmox's form. */
function readCronLine(typed: string): ScheduleResult {
  const [minute = '', hour = '', ...date] = typed.split(' ');
  const isEveryDay = date.every((field) => field === '*');
  if (isEveryDay && hour === '*' && /^\*\/\d+$/.test(minute)) return checkCalendarEvent(minute);
  if (isEveryDay && hour === '*' && minute === '*') return { value: 'minutely' };
  if (isEveryDay && /^\d+$/.test(hour) && /^\d+$/.test(minute))
    return checkCalendarEvent(`${hour}:${minute.padStart(2, '0')}`);
  return { problem: `"${typed}" is a line of cron: Proxmox writes */5, 22:00 or mon..fri 22:00` };
}
