import { DateTime } from 'luxon';

/**
 * The calendar events of Proxmox, by which its replication and backup jobs run: `[WEEKDAYS] [[YYYY-]MM-DD] [HH:MM] [UTC]`,
 * or a named one.
 */
interface CalendarEvent {
  /** 0 is Monday; undefined: every day. */
  readonly weekdays?: ReadonlySet<number>;
  readonly date?: { readonly months: ReadonlySet<number>; readonly days: ReadonlySet<number> };
  /** Undefined: every hour, by a number without a colon. */
  readonly hours?: ReadonlySet<number>;
  readonly minutes: ReadonlySet<number>;
}

type Read<T> = { readonly value: T } | { readonly problem: string };

const NAMED: Readonly<Record<string, string>> = {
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

const WEEKDAYS = ['monday', 'tuesday', 'wednesday', 'thursday', 'friday', 'saturday', 'sunday'];
const MONTH_DAYS = [31, 29, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31];
const LONGEST = 128;
const DAY = 86_400;

/**
 * Checks what somebody typed; the value is what goes to Proxmox, with single blanks. Checked here because Proxmox's own
 * answer to a bad one is only "value does not look like a valid calendar event", and because one valid form means
 * something else than its writer thinks (see {@link trapOf}).
 */
export function readSchedule(text: string): Read<string> {
  const value = text.trim().replace(/ +/g, ' ');
  if (value.length > LONGEST) return { problem: `the schedule is longer than ${LONGEST} characters` };
  const read = readEvent(value);
  const problem = 'problem' in read ? read.problem : trapOf(value, read.value);
  return problem === undefined ? { value } : { problem };
}

/** A schedule as Proxmox has stored it. One that cannot be read counts as daily. */
function eventOf(schedule = ''): CalendarEvent {
  const read = readEvent(schedule.trim().toLowerCase().replace(/ utc$/, ' UTC').replace(/ +/g, ' '));
  return 'value' in read ? read.value : { hours: new Set([0]), minutes: new Set([0]) };
}

/** Of a schedule that runs more often than this, only the last run of each further day is listed. */
const EVERY_RUN = 200;

/** When it runs within so many days after `from`, in epoch seconds. */
export function runsWithin(schedule: string, from: number, days: number, zone: string): readonly number[] {
  const { date, weekdays, hours = range(0, 23, 1), minutes } = eventOf(schedule);
  const times = [...hours].flatMap((hour) => [...minutes].map((minute) => ({ hour, minute })));
  times.sort((a, b) => a.hour - b.hour || a.minute - b.minute);
  const first = DateTime.fromSeconds(from, { zone: / utc$/i.test(schedule.trim()) ? 'UTC' : zone });
  const runs: number[] = [];
  for (let ahead = 0; ahead <= days; ahead += 1) {
    const day = first.plus({ days: ahead });
    if (weekdays && !weekdays.has(day.weekday - 1)) continue;
    if (date && !(date.months.has(day.month) && date.days.has(day.day))) continue;
    const today = runs.length < EVERY_RUN ? times : times.slice(-1);
    runs.push(...today.map((time) => day.set({ ...time, second: 0, millisecond: 0 }).toSeconds()));
  }
  return runs.filter((at) => at > from);
}

/** The longest time between two runs, seconds, rounded up: a day for whatever runs daily or more often. */
export function longestGap(schedule: string | undefined): number {
  const { date, weekdays } = eventOf(schedule);
  if (date && weekdays) return longestOfBoth(date, weekdays);
  if (date) return (date.months.size < 12 ? 366 : 31) * DAY;
  const days = [...(weekdays ?? [])].sort((a, b) => a - b);
  if (days.length === 0) return DAY;
  return Math.max(...days.map((day, i) => ((days[(i + 1) % days.length]! - day + 6) % 7) + 1)) * DAY;
}

/** A date and a weekday must both fit: the first Saturdays of two months can be 35 days apart. */
function longestOfBoth({ months, days }: NonNullable<CalendarEvent['date']>, weekdays: ReadonlySet<number>): number {
  const first = Date.UTC(2000, 0, 1) / 1000;
  let longest = 0;
  let last: number | undefined;
  // Weekdays and leap years repeat after 28 years.
  for (let at = first; at < first + 28 * 366 * DAY; at += DAY) {
    const day = new Date(at * 1000);
    if (!months.has(day.getUTCMonth() + 1) || !days.has(day.getUTCDate()) || !weekdays.has((day.getUTCDay() + 6) % 7))
      continue;
    if (last !== undefined) longest = Math.max(longest, at - last);
    last = at;
  }
  return longest || 366 * DAY;
}

/** As people say it: every few minutes is `every 5 min`; anything else stays as Proxmox shows it. */
export function scheduleText(schedule: string): string {
  const step = /^(?:\*:)?(?:\*|0?0)\/(\d+)$/.exec(schedule.trim())?.[1];
  if (step !== undefined) return `every ${Number(step)} min`;
  if (/^(?:minutely|\*(?::\*)?)$/.test(schedule)) return 'every minute';
  return /^\d{1,2}:\d\d$/.test(schedule) ? `daily at ${schedule}` : schedule;
}

function readEvent(value: string): Read<CalendarEvent> {
  const words = (Object.hasOwn(NAMED, value) ? NAMED[value]! : value).split(' ');
  if (words.at(-1) === 'UTC') words.pop();
  if (words.length === 0) return { problem: 'the schedule names no time' };
  const dayNames = /^[a-z]/i.test(words[0]!) ? words.shift()! : undefined;
  const weekdays = dayNames === undefined ? undefined : weekdaysOf(dayNames);
  if (dayNames !== undefined && !weekdays)
    return { problem: `"${dayNames.slice(0, 40)}" is neither weekdays nor a named schedule` };
  const dateText = words[0]?.includes('-') ? words.shift()! : undefined;
  const date = dateText === undefined ? undefined : dateOf(dateText);
  if (dateText !== undefined && !date)
    return { problem: `"${dateText.slice(0, 40)}" is not a date: MM-DD or YYYY-MM-DD` };
  const [time = '00:00', ...more] = words;
  if (more.length > 0)
    return { problem: `"${more.join(' ').slice(0, 40)}" is too much: weekdays, date, time, UTC, in this order` };
  const read = timeOf(time);
  if ('problem' in read) return read;
  return { value: { ...(weekdays ? { weekdays } : {}), ...(date ? { date } : {}), ...read.value } };
}

function timeOf(time: string): Read<Pick<CalendarEvent, 'hours' | 'minutes'>> {
  const parts = time.split(':');
  if (parts.length > 3) return { problem: `"${time.slice(0, 40)}" is not a time` };
  if (parts.length === 3 && !/^0?0$/.test(parts.pop()!))
    return { problem: 'replication cannot be timed to the second, write HH:MM' };
  const minuteText = parts.pop()!;
  const hourText = parts.pop();
  const hours = hourText === undefined ? undefined : numbers(hourText, 0, 23);
  if (hourText !== undefined && !hours) return { problem: `"${hourText.slice(0, 40)}" is not an hour from 0 to 23` };
  const minutes = numbers(minuteText, 0, 59);
  if (!minutes) return { problem: `"${minuteText.slice(0, 40)}" is not a minute from 0 to 59` };
  return { value: { ...(hours ? { hours } : {}), minutes } };
}

/**
 * A number without a colon is minutes: `mon..fri 22` is minute 22 of every hour, although Proxmox's manual says 10 PM.
 * Whoever means that minute can write `*:22`, which nobody misreads.
 */
function trapOf(text: string, { hours, minutes }: CalendarEvent): string | undefined {
  const time = text.replace(/ UTC$/, '').split(' ').at(-1)!;
  if (hours !== undefined || !/^[\d.,]+$/.test(time) || Math.max(...minutes) > 23) return undefined;
  const [days] = /^[a-z]\S* /i.exec(text) ?? [''];
  return `"${days}${time}" is minute ${time} of every hour (a number without a colon is minutes to Proxmox): write ${days}${time}:00 for the hour or ${days}*:${time} for the minute`;
}

/** `mon,wed..fri`; undefined when it is none. */
function weekdaysOf(text: string): ReadonlySet<number> | undefined {
  const found = new Set<number>();
  for (const part of text.split(',')) {
    const ends = part.split('..').map(weekdayOf);
    const [first = -1, last = first] = ends;
    if (ends.length > 2 || first < 0 || last < 0) return undefined;
    for (let day = first; ; day = (day + 1) % 7) {
      found.add(day);
      if (day === last) break;
    }
  }
  return found;
}

/** `mon`, `Monday`: three letters or more of the English name; -1 for anything else. */
const weekdayOf = (text: string): number =>
  text.length < 3 ? -1 : WEEKDAYS.findIndex((day) => day.startsWith(text.toLowerCase()));

function dateOf(text: string): CalendarEvent['date'] {
  const parts = text.split('-');
  if (parts.length < 2 || parts.length > 3) return undefined;
  const days = numbers(parts.at(-1)!, 1, 31);
  const months = numbers(parts.at(-2)!, 1, 12);
  if (!days || !months || (parts.length === 3 && !numbers(parts[0]!, 1970, 2200))) return undefined;
  const first = Math.min(...days);
  return [...months].some((month) => first <= MONTH_DAYS[month - 1]!) ? { months, days } : undefined;
}

/** Reads `*`, or a list of `n`, `n..m`, `n/step`, and a star with a step. */
function numbers(text: string, least: number, most: number): Set<number> | undefined {
  if (text === '*') return range(least, most, 1);
  const found = new Set<number>();
  for (const part of text.split(',')) {
    const match = /^(?:(\d{1,4})\.\.(\d{1,4})|(\*|\d{1,4})\/(\d{1,4})|(\d{1,4}))$/.exec(part);
    if (!match) return undefined;
    const [, from, to, start, step, single] = match;
    const first = Number(from ?? (start === '*' ? least : start) ?? single);
    const last = to !== undefined ? Number(to) : step !== undefined ? most : first;
    const by = Number(step ?? 1);
    if (first < least || last > most || first > last || by < 1 || by > most) return undefined;
    for (const value of range(first, last, by)) found.add(value);
  }
  return found;
}

function range(from: number, to: number, by: number): Set<number> {
  const found = new Set<number>();
  for (let value = from; value <= to; value += by) found.add(value);
  return found;
}
