import { DateTime } from 'luxon';
import { GIB, MIB } from '../basics/byte-units.ts';
import { DAY, HOUR, MINUTE, toMs } from '../basics/time-units.ts';
import { moreItemsNote } from './untrusted.ts';

/** These functions write sizes and times with their units, as cards and the command line show them. */

/** Writes bytes as `412 GiB`, `1.5 GiB` or `300 MiB`. */
export function formatBytes(bytes: number): string {
  if (bytes < GIB) return `${Math.round(bytes / MIB)} MiB`;
  if (bytes >= 1024 * GIB) return `${oneDecimal(bytes / (1024 * GIB))} TiB`;
  if (bytes < 10 * GIB) return `${oneDecimal(bytes / GIB)} GiB`;
  return `${Math.round(bytes / GIB)} GiB`;
}

function oneDecimal(value: number): string {
  const tenths = Math.round(value * 10);
  // Whole numbers become text several times as fast, which shows in a list of thousands.
  if (tenths % 10 > 0) return `${Math.floor(tenths / 10)}.${tenths % 10}`;
  return String(tenths / 10);
}

/** Writes used and total bytes as `27/32 GiB`. */
export function formatUsedOfTotal(used: number | undefined, total: number | undefined): string {
  if (used === undefined || total === undefined) return 'unknown';
  if (total < GIB) return `${Math.round(used / MIB)}/${Math.round(total / MIB)} MiB`;
  return `${oneDecimal(used / GIB)}/${oneDecimal(total / GIB)} GiB`;
}

/** Writes MiB as a person would say it: `2 GiB`, `512 MiB`. */
export function formatMiB(mib: number): string {
  if (mib >= 1024 && mib % 512 === 0) return `${mib / 1024} GiB`;
  return `${mib} MiB`;
}

/** Writes an age no more exactly than it matters: `45 s`, `12 min`, `2 h 5 min` or `3 d 4 h`. */
export function formatAge(seconds: number): string {
  const whole = Math.max(0, Math.floor(seconds));
  if (whole >= MINUTE && whole < HOUR) return `${Math.floor(whole / MINUTE)} min`;
  return twoUnits(whole);
}

/** Writes a length of time, to the second below an hour: `45 s`, `2 min 3 s`, `1 h 5 min` or `3 d 4 h`. */
export function formatDuration(seconds: number): string {
  return twoUnits(Math.max(0, Math.round(seconds)));
}

/** Writes a duration that must not be understated, so what its two units leave out is rounded up. */
export function formatUpperBound(seconds: number): string {
  const [, , smallUnit = 1] = UNIT_PAIRS.find(([large]) => seconds >= large) ?? [];
  return formatDuration(Math.ceil(seconds / smallUnit) * smallUnit);
}

/** Writes a length of time that somebody chose, with nothing left out: `1 d 30 min`, `1 min 30 s`. */
export function formatWholeDuration(seconds: number): string {
  let rest = Math.max(0, Math.round(seconds));
  const parts: string[] = [];
  for (const [unit, name] of UNIT_PAIRS) {
    if (rest >= unit) parts.push(`${Math.floor(rest / unit)} ${name}`);
    rest %= unit;
  }
  if (rest > 0 || parts.length === 0) parts.push(`${rest} s`);
  return parts.join(' ');
}

const UNIT_WORDS: Readonly<Record<string, string>> = { d: 'day', h: 'hour', min: 'minute', s: 'second' };

/** Writes `1 minute 30 seconds`, for use in a sentence. */
export const formatDurationInWords = (seconds: number): string =>
  formatWholeDuration(seconds).replace(/(\d+) (\w+)/g, (_, count: string, unit: string) =>
    countOf(Number(count), UNIT_WORDS[unit] ?? unit),
  );

const UNIT_PAIRS = [
  [DAY, 'd', HOUR, 'h'],
  [HOUR, 'h', MINUTE, 'min'],
  [MINUTE, 'min', 1, 's'],
] as const;

function twoUnits(seconds: number): string {
  const pair = UNIT_PAIRS.find(([large]) => seconds >= large);
  if (!pair) return `${seconds} s`;
  const [large, largeName, small, smallName] = pair;
  const largePart = `${Math.floor(seconds / large)} ${largeName}`;
  const rest = Math.floor((seconds % large) / small);
  if (rest === 0) return largePart;
  return `${largePart} ${rest} ${smallName}`;
}

/** Writes a fraction as `27 %`. */
export function formatPercent(fraction: number | undefined): string {
  if (fraction === undefined) return 'unknown';
  return `${Math.round(fraction * 100)} %`;
}

/** Writes `3 % of 2 cores`. */
export const formatCpuLoad = ({ cpu, cores }: { readonly cpu?: number; readonly cores?: number }): string =>
  cpu === undefined || !cores ? formatPercent(cpu) : `${formatPercent(cpu)} of ${countOf(cores, 'core')}`;

/** Writes epoch milliseconds as `14:02:11`. */
export const formatTimeOfDay = (at: number, zone: string): string => formatInZone(at, zone, 'HH:mm:ss');

/** Writes epoch milliseconds as `14:02 CET`. */
export const formatTimeWithZone = (at: number, zone: string): string => formatInZone(at, zone, 'HH:mm ZZZZ');

/** Says what a zone is called at that time: `CET`. */
export const formatZoneName = (at: number, zone: string): string => formatInZone(at, zone, 'ZZZZ');

/** Writes epoch milliseconds as `2026-11-12 14:02:11`. */
export const formatIsoDateTime = (at: number, zone: string): string => formatInZone(at, zone, 'yyyy-MM-dd HH:mm:ss');

/** Writes epoch milliseconds as `2026-11-12 14:02 CET`. */
export const formatIsoDateTimeWithZone = (at: number, zone: string): string =>
  formatInZone(at, zone, 'yyyy-MM-dd HH:mm ZZZZ');

/** Writes epoch milliseconds as `Tue 02:14`. */
export const formatWeekdayAndTime = (at: number, zone: string): string => formatInZone(at, zone, 'ccc HH:mm');

/** Writes epoch milliseconds as `Tue 10 Nov 02:14`. */
export const formatDateAndTime = (at: number, zone: string): string => formatInZone(at, zone, 'ccc d LLL HH:mm');

/** Writes `Tue 02:14`, or `Tue 10 Nov 02:14` if that could be taken for another Tuesday. Both times are epoch milliseconds. */
export function formatDayNear(at: number, now: number, zone: string): string {
  if (Math.abs(at - now) < toMs(6 * DAY)) return formatWeekdayAndTime(at, zone);
  return formatDateSeenFrom(at, now, zone);
}

/** A distant date has its year, since last year's `Wed 10 Feb` reads as a few days ago. */
export function formatDateSeenFrom(at: number, now: number, zone: string): string {
  const isOld = Math.abs(at - now) > toMs(180 * DAY);
  return isOld ? formatInZone(at, zone, 'ccc d LLL yyyy HH:mm') : formatDateAndTime(at, zone);
}

/** Writes epoch milliseconds as `Tue`. */
export const formatWeekday = (at: number, zone: string): string => formatInZone(at, zone, 'ccc');

/** Writes epoch milliseconds as `Tue 10 Nov`. */
export const formatDate = (at: number, zone: string): string => formatInZone(at, zone, 'ccc d LLL');

/** Writes epoch milliseconds as `Tue 10 Nov 2026`. */
export const formatDateWithYear = (at: number, zone: string): string => formatInZone(at, zone, 'ccc d LLL yyyy');

/** Writes epoch seconds as `13:41:21`, or with the date if it is not the day of `now`, which is in epoch milliseconds. */
export function formatClockTime(epochSeconds: number, zone: string, now = toMs(epochSeconds)): string {
  const at = toMs(epochSeconds);
  if (isSameDay(at, now, zone)) return formatTimeOfDay(at, zone);
  return formatDateSeenFrom(at, now, zone);
}

export const isSameDay = (firstAt: number, secondAt: number, zone: string): boolean =>
  formatInZone(firstAt, zone, 'yyyy-MM-dd') === formatInZone(secondAt, zone, 'yyyy-MM-dd');

export function formatInZone(at: number, zone: string, format: string): string {
  // In American English CET would be GMT+1, and in British English September is Sept.
  const locale = format.endsWith('ZZZZ') ? 'en-GB' : 'en-US';
  return DateTime.fromMillis(at, { zone }).toFormat(format, { locale });
}

export const capitalize = (text: string): string => text.charAt(0).toUpperCase() + text.slice(1);

/** Writes a number with its noun: `1 node`, `2 nodes`. */
export function countOf(number: number, noun: string): string {
  if (number === 1) return `1 ${noun}`;
  return `${number} ${noun}s`;
}

/** Writes the bytes of a file as `412 B`, `1.5 KiB`, `300 MiB`. */
export function formatFileSize(bytes: number): string {
  if (bytes < 1024) return `${bytes} B`;
  if (bytes < 10 * 1024) return `${oneDecimal(bytes / 1024)} KiB`;
  if (bytes < MIB) return `${Math.round(bytes / 1024)} KiB`;
  return formatBytes(bytes);
}

/** Gives `a, b and 3 more`. */
export function listAtMost(names: readonly string[], most: number): string {
  const first = names.slice(0, most).join(', ');
  return names.length > most ? `${first} and ${names.length - most} more` : first;
}

/** Keeps the first lines, and ends with `… 3 more lines` if it left some out. `note` can add where to find them. */
export function linesAtMost<T>(lines: readonly T[], most: number, note = (more: string) => more): (T | string)[] {
  if (lines.length <= most) return [...lines];
  return [...lines.slice(0, most), note(moreItemsNote(lines.length - most, 'line'))];
}

/** {@link listAtMost}, but it shows a single name that is left: "and 1 more" is hardly shorter. */
export function listFirstNames(names: readonly string[], limit: number): string {
  return listAtMost(names, names.length === limit + 1 ? names.length : limit);
}
