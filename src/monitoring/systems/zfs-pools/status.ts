import { DateTime } from 'luxon';
import { DAY, HOUR, MINUTE } from '../../../core/basics/time-units.ts';
import { formatAge } from '../../../core/text/format.ts';

/** Reads the words of `zpool status`. Proxmox hands on the text after `scan:` in one line. */

export const ZFS_POOL_LIST_PATH = /^\/nodes\/([^/]+)\/disks\/zfs$/;
export const ZFS_POOL_PATH = /^\/nodes\/([^/]+)\/disks\/zfs\/([^/]+)$/;

/** Returns undefined if the text does not say. */
export function parseDataErrors(text: string): number | undefined {
  if (/^No known data errors/i.test(text)) return 0;
  const counted = /^(\d+) data errors?/i.exec(text)?.[1];
  if (counted) return Number(counted);
  return /^Permanent errors/i.test(text) ? 1 : undefined;
}

export interface Scrub {
  /** Epoch seconds, right to half a day: ZFS prints the node's time without its zone. */
  readonly at: number;
  readonly repaired: string;
  readonly errors: number;
}

/** The first time that the text names: when a scrub or resilver ended, was cancelled, paused or begun. */
export function parseScanTime(scan: string): number | undefined {
  const date = / (?:on|since) \w+ (\w+ +\d+ [\d:]+ \d{4})/.exec(scan)?.[1];
  if (!date) return undefined;
  const time = DateTime.fromFormat(date.replace(/ +/, ' '), 'LLL d HH:mm:ss yyyy', { zone: 'utc', locale: 'en-US' });
  return time.isValid ? time.toSeconds() : undefined;
}

export function parseScrub(scan: string): Scrub | undefined {
  const [, repaired, errors] = /^scrub repaired (\S+) in .{1,30} with (\d+) errors on /.exec(scan) ?? [];
  const at = parseScanTime(scan);
  if (repaired && at !== undefined) return { at, repaired, errors: Number(errors) };
  return undefined;
}

/** A list of pools that fails with these words is one without pools. */
export const hasNoZfs = (error: string | undefined): boolean => /zfsutils-linux not installed/.test(error ?? '');

export const isScrubbing = (scan: string): boolean => scan.startsWith('scrub in progress');

export const isResilvering = (scan: string): boolean => /^resilver (\(\S+\) )?in progress/.test(scan);

export function scanSecondsLeft(scan: string): number | undefined {
  const [found, days = 0, hours, minutes, seconds] = /, (?:(\d+) days? )?(\d+):(\d\d):(\d\d) to go/.exec(scan) ?? [];
  if (!found) return undefined;
  return Number(days) * DAY + Number(hours) * HOUR + Number(minutes) * MINUTE + Number(seconds);
}

/** Returns `Resilver: 41 % done, about 2 h 5 min left.`, or undefined while nothing runs. */
export function describeScanProgress(scan: string): string | undefined {
  if (!isResilvering(scan) && !isScrubbing(scan)) return undefined;
  const done = / (\d+)\.\d+% done/.exec(scan)?.[1];
  const left = scanSecondsLeft(scan);
  const time = left === undefined ? 'time left unknown' : `about ${formatAge(left)} left`;
  const activity = isResilvering(scan) ? 'Resilver' : 'Scrub';
  if (!done) return `${activity}: ${time}.`;
  return `${activity}: ${done} % done, ${time}.`;
}
