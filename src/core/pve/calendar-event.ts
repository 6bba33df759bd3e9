import { DateTime } from 'luxon';
import { DAY, HOUR, MINUTE, toMs, toSeconds } from '../basics/time-units.ts';

/**
 * Proxmox schedules replication and backup jobs with calendar events: `[WEEKDAYS] [[YYYY-]MM-DD] [HH:MM] [UTC]`, or a
 * name such as `daily`.
 */
interface CalendarEvent {
  /** Monday is 0. If this is undefined, every weekday fits. */
  readonly weekdays?: ReadonlySet<number>;
  readonly date?: EventDate;
  /** It is undefined if the time is a number without a colon, which runs every hour. */
  readonly hours?: ReadonlySet<number>;
  readonly minutes: ReadonlySet<number>;
}

interface EventDate {
  readonly years: ReadonlySet<number>;
  readonly months: ReadonlySet<number>;
  readonly days: ReadonlySet<number>;
}

type Parsed<T> = { readonly value: T } | { readonly problem: string };

const NAMED_SCHEDULES: ReadonlyMap<string, string> = new Map([
  ['minutely', '*:*'],
  ['hourly', '*:00'],
  ['daily', '00:00'],
  ['weekly', 'mon 00:00'],
  ['monthly', '*-1 00:00'],
  ['quarterly', '1,4,7,10-1 00:00'],
  ['yearly', '1-1 00:00'],
  ['annually', '1-1 00:00'],
  ['semiannually', '1,7-1 00:00'],
  ['semi-annually', '1,7-1 00:00'],
]);

const WEEKDAYS = ['monday', 'tuesday', 'wednesday', 'thursday', 'friday', 'saturday', 'sunday'];
const MONTH_DAYS = [31, 29, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31];
const MAX_LENGTH = 128;

/**
 * Checks a schedule that somebody typed, and returns it with single blanks, as it goes to Proxmox. It is checked here
 * because Proxmox only answers "value does not look like a valid calendar event", and because one valid form means
 * something other than its writer thinks (see {@link bareMinuteProblem}).
 */
export function checkCalendarEvent(text: string): Parsed<string> {
  const value = spellForProxmox(text.trim().replace(/ +/g, ' '));
  if (value.length > MAX_LENGTH) return { problem: `the schedule is longer than ${MAX_LENGTH} characters` };
  const event = parseEvent(value);
  if ('problem' in event) return event;
  const problem = bareMinuteProblem(value, event.value);
  return problem === undefined ? { value } : { problem };
}

/** Proxmox takes three letters or the whole name, so `tues` becomes `tue`. In a list it takes `0/20`, but no star. */
export const spellForProxmox = (schedule: string): string =>
  schedule
    .replace(/[a-z]+/gi, (word) => (weekdayIndex(word) < 0 || /day$/i.test(word) ? word : word.slice(0, 3)))
    .replace(/(?<=,)\*(?=\/)|\*(?=\/\d+,)/g, '0');

/** Parses a schedule as Proxmox has stored it. One that cannot be read counts as daily. */
function parseStoredSchedule(schedule = ''): CalendarEvent {
  const plain = schedule.trim().toLowerCase().replace(/ utc$/, '').replace(/ +/g, ' ');
  // Proxmox also takes seconds, which make no difference here, and a range with a step (proxmox-time, source).
  const event = parseEvent(
    plain
      .replace(/(:[^:]+):[^:]+$/, '$1')
      .replace(/(\d{1,4})\.\.(\d{1,4})\/(0*[1-9]\d*)/g, (_, from, to, by) => [...range(+from, +to, +by)].join()),
  );
  if ('value' in event) return event.value;
  return { hours: new Set([0]), minutes: new Set([0]) };
}

/** Returns the times at which a schedule runs on each of its days, in seconds after midnight and in order. */
function timesOfDay(schedule: string): number[] {
  const { hours = range(0, 23, 1), minutes } = parseStoredSchedule(schedule);
  return [...hours]
    .flatMap((hour) => [...minutes].map((minute) => hour * HOUR + minute * MINUTE))
    .sort((a, b) => a - b);
}

/** Yields the days on which a schedule runs, up to so many after `from`. Each has the time of day of `from`. */
function* daysOfRuns(schedule: string, from: number, days: number, zone: string): Generator<DateTime> {
  const { date, weekdays } = parseStoredSchedule(schedule);
  const firstDay = DateTime.fromSeconds(from, { zone: / utc$/i.test(schedule.trim()) ? 'UTC' : zone });
  for (let ahead = 0; ahead <= days; ahead += 1) {
    const day = firstDay.plus({ days: ahead });
    if (weekdays && !weekdays.has(day.weekday - 1)) continue;
    if (!date || (date.years.has(day.year) && date.months.has(day.month) && date.days.has(day.day))) yield day;
  }
}

const runOn = (day: DateTime, time: number): number =>
  day.set({ hour: Math.floor(time / HOUR), minute: (time % HOUR) / MINUTE, second: 0, millisecond: 0 }).toSeconds();

/** Once this many runs are listed, only the last run of each further day is added. */
const MAX_DETAILED_RUNS = 200;

/** Lists when a schedule runs within so many days after `from`. All times are epoch seconds. */
export function scheduledRunsWithin(schedule: string, from: number, days: number, zone: string): readonly number[] {
  const times = timesOfDay(schedule);
  const runs: number[] = [];
  for (const day of daysOfRuns(schedule, from, days, zone))
    runs.push(...(runs.length < MAX_DETAILED_RUNS ? times : times.slice(-1)).map((time) => runOn(day, time)));
  return runs.filter((at) => at > from);
}

/** Returns the first run after `from`, if there is one within a year. Both are epoch seconds. */
export function nextScheduledRun(schedule: string, from: number, zone: string): number | undefined {
  const times = timesOfDay(schedule);
  for (const day of daysOfRuns(schedule, from, 366, zone)) {
    const isLaterDay = day.toSeconds() - from > HOUR;
    const time = times.find((candidate) => isLaterDay || candidate > day.hour * HOUR + day.minute * MINUTE);
    if (time !== undefined) return runOn(day, time);
  }
  return undefined;
}

/** A cluster has few schedules, but they are asked about for each guest. People can type any number of them. */
const knownGaps = new Map<string | undefined, number>();
const MAX_KNOWN_GAPS = 2000;

/** Returns the longest time between two runs in seconds, rounded up. It is a day for whatever runs daily or more often. */
export function longestGapBetweenRuns(schedule: string | undefined): number {
  if (knownGaps.size > MAX_KNOWN_GAPS) knownGaps.clear();
  if (!knownGaps.has(schedule)) knownGaps.set(schedule, longestGapOf(parseStoredSchedule(schedule)));
  return knownGaps.get(schedule)!;
}

/** Works like {@link longestGapBetweenRuns}, but is exact for a schedule that runs several times a day. */
export function longestPauseBetweenRuns(schedule: string): number {
  const gap = longestGapBetweenRuns(schedule);
  if (gap > DAY) return gap;
  const times = timesOfDay(schedule);
  return Math.max(...times.map((time, index) => (times[index + 1] ?? times[0]! + DAY) - time));
}

/**
 * A date and a weekday must both fit: the first Saturdays of two months can be 35 days apart. The years are left aside,
 * so that a job whose last year is over is missed.
 */
function longestGapOf({ date, weekdays }: CalendarEvent): number {
  const start = toSeconds(Date.UTC(2000, 0, 1));
  // The gaps repeat after a week, or with a date after 28 years. Two such cycles contain each gap whole.
  const end = start + 2 * (date ? 28 * 366 : 7) * DAY;
  const day = new Date(0);
  let longest = 0;
  let lastRun: number | undefined;
  for (let at = start; at < end; at += DAY) {
    day.setTime(toMs(at));
    if (weekdays && !weekdays.has((day.getUTCDay() + 6) % 7)) continue;
    if (date && !(date.months.has(day.getUTCMonth() + 1) && date.days.has(day.getUTCDate()))) continue;
    if (lastRun !== undefined) longest = Math.max(longest, at - lastRun);
    lastRun = at;
  }
  return longest;
}

/** Writes the common schedules as people say them, such as `every 5 min`. Any other stays as Proxmox shows it. */
export function describeSchedule(schedule: string): string {
  const step = /^(?:\*:)?(?:\*|0?0)\/(\d+)$/.exec(schedule.trim())?.[1];
  if (60 % Number(step) === 0) return `every ${Number(step)} min`;
  if (Number(step) < 60) return `hourly at minute ${[...parseStoredSchedule(schedule).minutes].join(', ')}`;
  if (/^(?:minutely|\*(?::\*)?)$/.test(schedule)) return 'every minute';
  if (/^\d{1,2}:\d\d$/.test(schedule)) return `daily at ${schedule}`;
  return schedule;
}

const quoted = (text: string): string => `"${text.slice(0, 40)}"`;

function parseEvent(schedule: string): Parsed<CalendarEvent> {
  const words = (NAMED_SCHEDULES.get(schedule) ?? schedule).split(' ');
  if (words.at(-1) === 'UTC') words.pop();
  if (words[0] === undefined) return { problem: 'the schedule names no time' };

  let weekdays: ReadonlySet<number> | undefined;
  if (/^[a-z]/i.test(words[0])) {
    weekdays = parseWeekdays(words[0]);
    if (!weekdays) return { problem: `${quoted(words[0])} is neither weekdays nor a named schedule` };
    words.shift();
  }

  let date: EventDate | undefined;
  const dateText = words.at(0);
  if (dateText?.includes('-')) {
    date = parseDate(dateText);
    if (!date) return { problem: `${quoted(dateText)} is not a date: MM-DD or YYYY-MM-DD` };
    words.shift();
  }

  const [timeText = '00:00', ...surplus] = words;
  if (surplus.length > 0)
    return { problem: `${quoted(surplus.join(' '))} is too much: weekdays, date, time, UTC, in this order` };
  const time = parseTime(timeText, !weekdays && (!date || date.days.size === 31));
  if ('problem' in time) return time;
  return { value: { weekdays, date, ...time.value } };
}

function parseTime(time: string, isDaily: boolean): Parsed<Pick<CalendarEvent, 'hours' | 'minutes'>> {
  const [first = '', second, third, ...surplus] = time.split(':');
  if (surplus.length > 0) return { problem: `${quoted(time)} is not a time` };
  if (third !== undefined && !/^0?0$/.test(third))
    return { problem: 'a job cannot be timed to the second, write HH:MM' };

  let hours: Set<number> | undefined;
  if (second !== undefined) {
    hours = parseNumbers(first, 0, 23);
    if (!hours) return { problem: `${quoted(first)} is not an hour from 0 to 23` };
  }
  const minuteText = second ?? first;
  const minutes = parseNumbers(minuteText, 0, 59);
  if (!minutes) return { problem: `${quoted(minuteText)} is not a minute from 0 to 59` };
  if (!hours || hours.size === 24) dropOvershotRun(minutes, minuteText, 60);
  if (hours && isDaily) dropOvershotRun(hours, first, 24);
  return { value: { hours, minutes } };
}

/** Proxmox carries an uneven step into the next hour or day, past its first run: `0/45` is 45 only (proxmox-time 2.1). */
function dropOvershotRun(values: Set<number>, text: string, period: number): void {
  const step = /^(?:\*|\d+)\/(\d+)$/.exec(text)?.[1];
  const first = Math.min(...values);
  // A run in the last minute or hour leads straight into the next period.
  if (step && !values.has(period - 1) && Math.max(...values) + Number(step) - period > first) values.delete(first);
}

/**
 * A number without a colon is minutes: `mon..fri 22` is minute 22 of every hour, although Proxmox's manual says 10 PM.
 * Somebody who means that minute can write `*:22`, which nobody misreads.
 */
function bareMinuteProblem(text: string, { hours, minutes }: CalendarEvent): string | undefined {
  const withoutZone = text.replace(/ UTC$/, '');
  const time = withoutZone.slice(withoutZone.lastIndexOf(' ') + 1);
  if (hours !== undefined || !/^[\d.,]+$/.test(time) || Math.max(...minutes) > 23) return undefined;
  const [days] = /^[a-z]\S* /i.exec(text) ?? [''];
  return `"${days}${time}" is minute ${time} of every hour (a number without a colon is minutes to Proxmox): write ${days}${time}:00 for the hour or ${days}*:${time} for the minute`;
}

/** Parses a list such as `mon,wed..fri`. The result is undefined for anything else. */
function parseWeekdays(text: string): ReadonlySet<number> | undefined {
  const weekdays = new Set<number>();
  for (const part of text.split(',')) {
    const ends = part.split('..').map(weekdayIndex);
    const [first = -1, last = first] = ends;
    if (ends.length > 2 || first < 0 || last < 0) return undefined;
    for (let day = first; ; day = (day + 1) % 7) {
      weekdays.add(day);
      if (day === last) break;
    }
  }
  return weekdays;
}

/** It takes three or more letters of the English name, as in `mon` or `Monday`, and returns -1 for anything else. */
function weekdayIndex(text: string): number {
  if (text.length < 3) return -1;
  return WEEKDAYS.findIndex((day) => day.startsWith(text.toLowerCase()));
}

function parseDate(text: string): EventDate | undefined {
  const [dayText, monthText, yearText = '*', ...surplus] = text.split('-').reverse();
  if (dayText === undefined || monthText === undefined || surplus.length > 0) return undefined;
  const years = parseNumbers(yearText, 1970, 2200);
  const days = parseNumbers(dayText, 1, 31);
  const months = parseNumbers(monthText, 1, 12);
  if (!years || !days || !months) return undefined;
  const firstDay = Math.min(...days);
  const exists = MONTH_DAYS.some((length, index) => months.has(index + 1) && firstDay <= length);
  return exists ? { years, months, days } : undefined;
}

/** Parses `*`, or a list of `n`, `n..m`, `n/step`, and a star with a step. */
function parseNumbers(text: string, least: number, most: number): Set<number> | undefined {
  if (text === '*') return range(least, most, 1);
  const values = new Set<number>();
  for (const part of text.split(',')) {
    const match = /^(?:(\d{1,4})\.\.(\d{1,4})|(\*|\d{1,4})\/(\d{1,4})|(\d{1,4}))$/.exec(part);
    if (!match) return undefined;
    const [, from, to, start, step, single] = match;
    const first = start === '*' ? least : Number(from ?? start ?? single);
    const last = step === undefined ? Number(to ?? single) : most;
    const by = Number(step ?? 1);
    if (first < least || last > most || first > last || by < 1 || by > most) return undefined;
    for (const value of range(first, last, by)) values.add(value);
  }
  return values;
}

function range(from: number, to: number, by: number): Set<number> {
  const values = new Set<number>();
  for (let value = from; value <= to; value += by) values.add(value);
  return values;
}
