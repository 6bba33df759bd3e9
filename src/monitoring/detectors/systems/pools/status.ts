import { DateTime } from 'luxon';
import { z } from 'zod';
import { span } from '../../../../core/text/format.ts';
import { maybe, name, num, rows, text } from '../../read.ts';

/** `zpool status -P` as Proxmox hands it on: a tree of disks, and the text after `scan:` in one line. */

export const LIST = /^\/nodes\/([^/]+)\/disks\/zfs$/;
export const POOL = /^\/nodes\/([^/]+)\/disks\/zfs\/([^/]+)$/;

export interface PoolDisk {
  readonly path: string;
  readonly state: string;
  /** Of one that ZFS knows by its number alone: where it was. */
  readonly was?: string;
  /** Proxmox reads `1.2K` as 1.2, so how many is not known. */
  readonly hasErrors?: boolean;
}

const counter = num.catch(0);
const vdev = z.object({
  name,
  state: maybe(text),
  msg: text.catch(''),
  read: counter,
  write: counter,
  cksum: counter,
  children: z.array(z.unknown()).catch([]),
});

/** The disks, not the mirrors they are in. */
export function disksIn(children: unknown): PoolDisk[] {
  return rows(vdev, children).flatMap(({ name: path, state, msg, read, write, cksum, children: below }) => {
    if (below.length > 0) return disksIn(below);
    const was = /^was (\/.+?)(\/old)?$/.exec(msg)?.[1];
    return state ? [{ path, state, ...(was && { was }), ...(read + write + cksum > 0 && { hasErrors: true }) }] : [];
  });
}

export const hasFailed = ({ state }: PoolDisk): boolean => /^(FAULTED|DEGRADED|REMOVED|UNAVAIL|OFFLINE)$/.test(state);

/** Undefined: it does not say. */
export function errorsIn(said: string): number | undefined {
  if (/^No known data errors/i.test(said)) return 0;
  const counted = /^(\d+) data errors?/i.exec(said)?.[1];
  return counted ? Number(counted) : /^Permanent errors/i.test(said) ? 1 : undefined;
}

export interface Scrub {
  /** Epoch seconds, right to half a day: ZFS prints the node's time without its zone. */
  readonly at: number;
  readonly repaired: string;
  readonly errors: number;
}

export function scrubIn(scan: string): Scrub | undefined {
  const [, repaired, errors, date] =
    /^scrub repaired (\S+) in .{1,30} with (\d+) errors on \w+ (\w+ +\d+ [\d:]+ \d{4})/.exec(scan) ?? [];
  if (!repaired || !date) return undefined;
  const ended = DateTime.fromFormat(date.replace(/ +/, ' '), 'LLL d HH:mm:ss yyyy', { zone: 'utc', locale: 'en-US' });
  return ended.isValid ? { at: ended.toSeconds(), repaired, errors: Number(errors) } : undefined;
}

export const isResilvering = (scan: string): boolean => /^resilver (\(\S+\) )?in progress/.test(scan);

export function secondsLeft(scan: string): number | undefined {
  const [found, days = 0, hours, minutes, seconds] = /, (?:(\d+) days? )?(\d+):(\d\d):(\d\d) to go/.exec(scan) ?? [];
  return found ? ((Number(days) * 24 + Number(hours)) * 60 + Number(minutes)) * 60 + Number(seconds) : undefined;
}

/** `Resilver: 41 % done, about 2 h 5 min left.`; undefined while nothing runs. */
export function progressOf(scan: string): string | undefined {
  if (!isResilvering(scan) && !scan.startsWith('scrub in progress')) return undefined;
  const done = / (\d+)\.\d+% done/.exec(scan)?.[1];
  const left = secondsLeft(scan);
  const time = left === undefined ? 'time left unknown' : `about ${span(left)} left`;
  return `${isResilvering(scan) ? 'Resilver' : 'Scrub'}: ${done ? `${done} % done, ` : ''}${time}.`;
}
