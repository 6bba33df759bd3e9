import { DateTime } from 'luxon';

/** Sizes and times with their units, as cards and the command line show them. */

const GIB = 1024 ** 3;

/** Bytes as `412 GiB`, `1.5 GiB` or `300 MiB`. */
export function size(bytes: number): string {
  if (bytes < GIB) return `${Math.round(bytes / 1024 ** 2)} MiB`;
  if (bytes >= 1024 * GIB) return `${tenth(bytes / (1024 * GIB))} TiB`;
  return `${bytes < 10 * GIB ? tenth(bytes / GIB) : Math.round(bytes / GIB)} GiB`;
}

function tenth(value: number): string {
  const tenths = Math.round(value * 10);
  // Whole numbers become text several times as fast, which shows in a list of thousands.
  return tenths % 10 > 0 ? `${Math.floor(tenths / 10)}.${tenths % 10}` : String(tenths / 10);
}

/** Used of total bytes: `27/32 GiB`. */
export function usedOf(used: number | undefined, total: number | undefined): string {
  if (used === undefined || total === undefined) return 'unknown';
  if (total < GIB) return `${Math.round(used / 1024 ** 2)}/${Math.round(total / 1024 ** 2)} MiB`;
  return `${tenth(used / GIB)}/${tenth(total / GIB)} GiB`;
}

/** MiB as a person would say it: `2 GiB`, `512 MiB`. */
export function mebibytes(mib: number): string {
  return mib >= 1024 && mib % 512 === 0 ? `${mib / 1024} GiB` : `${mib} MiB`;
}

/** How old something is, no finer than it matters: seconds as `45 s`, `12 min`, `2 h 5 min` or `3 d 4 h`. */
export function span(seconds: number): string {
  const whole = Math.max(0, Math.floor(seconds));
  return whole >= 60 && whole < 3600 ? `${Math.floor(whole / 60)} min` : twoUnits(whole);
}

/** How long something took or is lost, to the second below an hour: `45 s`, `2 min 3 s`, `1 h 5 min`, `3 d 4 h`. */
export function duration(seconds: number): string {
  return twoUnits(Math.max(0, Math.round(seconds)));
}

const UNITS = [
  [86_400, 'd', 3600, 'h'],
  [3600, 'h', 60, 'min'],
  [60, 'min', 1, 's'],
] as const;

function twoUnits(seconds: number): string {
  const unit = UNITS.find(([large]) => seconds >= large);
  if (!unit) return `${seconds} s`;
  const [large, name, small, smallName] = unit;
  const rest = Math.floor((seconds % large) / small);
  return `${Math.floor(seconds / large)} ${name}${rest === 0 ? '' : ` ${rest} ${smallName}`}`;
}

/** A fraction as `27 %`. */
export function percent(fraction: number | undefined): string {
  return fraction === undefined ? 'unknown' : `${Math.round(fraction * 100)} %`;
}

/** Epoch milliseconds as `14:02:11`. */
export const timeOfDay = (at: number, zone: string): string => shown(at, zone, 'HH:mm:ss');

/** Epoch milliseconds as `14:02 CET`. */
export const timeWithZone = (at: number, zone: string): string => shown(at, zone, 'HH:mm ZZZZ');

/** What a zone is called then: `CET`. */
export const zoneName = (at: number, zone: string): string => shown(at, zone, 'ZZZZ');

/** Epoch milliseconds as `2026-11-12 14:02:11`. */
export const dateTime = (at: number, zone: string): string => shown(at, zone, 'yyyy-MM-dd HH:mm:ss');

/** Epoch milliseconds as `2026-11-12 14:02 CET`. */
export const dateTimeWithZone = (at: number, zone: string): string => shown(at, zone, 'yyyy-MM-dd HH:mm ZZZZ');

/** Epoch milliseconds as `Tue 02:14`. */
export const dayAndTime = (at: number, zone: string): string => shown(at, zone, 'ccc HH:mm');

/** Epoch milliseconds as `Tue 10 Nov 02:14`. */
export const dateAndTime = (at: number, zone: string): string => shown(at, zone, 'ccc d LLL HH:mm');

/** Epoch milliseconds as `Tue 02:14`, or as `Tue 10 Nov 02:14` where that could be another Tuesday than the one next to `now`. */
export const dayNear = (at: number, now: number, zone: string): string =>
  (Math.abs(at - now) < 6 * 86_400_000 ? dayAndTime : dateAndTime)(at, zone);

/** Epoch milliseconds as `Tue`. */
export const weekday = (at: number, zone: string): string => shown(at, zone, 'ccc');

/** Epoch milliseconds as `Tue 10 Nov`. */
export const date = (at: number, zone: string): string => shown(at, zone, 'ccc d LLL');

/** Epoch milliseconds as `Tue 10 Nov 2026`. */
export const dateWithYear = (at: number, zone: string): string => shown(at, zone, 'ccc d LLL yyyy');

/** Epoch seconds as `13:41:21`, with the day where it is another than that of `now`, epoch milliseconds. */
export function clock(at: number, zone: string, now = at * 1000): string {
  return (isSameDay(at * 1000, now, zone) ? timeOfDay : dateAndTime)(at * 1000, zone);
}

export const isSameDay = (one: number, other: number, zone: string): boolean =>
  shown(one, zone, 'yyyy-MM-dd') === shown(other, zone, 'yyyy-MM-dd');

/** In American English CET would be GMT+1, in British English September is Sept. */
const shown = (at: number, zone: string, format: string): string =>
  DateTime.fromMillis(at, { zone }).toFormat(format, { locale: format.endsWith('ZZZZ') ? 'en-GB' : 'en-US' });

/** With a capital, as the first word of a line. */
export const sentence = (text: string): string => text.charAt(0).toUpperCase() + text.slice(1);

/** `1 node`, `2 nodes`. */
export function count(number: number, noun: string): string {
  return `${number} ${noun}${number === 1 ? '' : 's'}`;
}

/** Bytes of a file as `412 B`, `1.5 KiB`, `300 MiB`. */
export function fileSize(bytes: number): string {
  if (bytes < 1024) return `${bytes} B`;
  if (bytes < 10 * 1024) return `${tenth(bytes / 1024)} KiB`;
  return bytes < 1024 ** 2 ? `${Math.round(bytes / 1024)} KiB` : size(bytes);
}
