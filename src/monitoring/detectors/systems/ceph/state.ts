import { LONGEST_NOOUT } from '../../../../core/ceph.ts';
import { HOUR } from '../../../../core/time-units.ts';
import type { Concerned } from '../concerned.ts';
import { checkOf, type Disk, groupsThatAre, type Status } from './answers.ts';
import { type DeadDisks, deadAfter } from './dead-disks.ts';
import type { Waits } from './waits.ts';

/** Describes what is kept of one Ceph from status to status, whoever runs it. */

/** The last status that could be read. */
export interface Good {
  at: number;
  status: Status;
  /** How many objects are copied each second, averaged over some minutes. */
  rate: number;
  /** No status was read before this one. */
  isFirst: boolean;
  /** Since when flags are set while no disk was down. */
  idleFlagsSince?: number | undefined;
  /** The disks that are down. Earlier versions did not keep them. */
  dead?: DeadDisks;
}

/** What its alerts were about when they were last assessed. */
export interface Course {
  waits?: Waits;
  /** By node that is away or has only just come back: when it was last seen away. */
  awayAt?: Record<string, number>;
  /** By key, the codes of the checks that the alert has been about. */
  concerned?: Concerned;
  /** How many disks and monitors it had at most while some were down. */
  had?: { readonly disks: number; readonly monitors: number };
  /** The disks failed beside a warning that had stood, and so have an alert of their own. */
  areDisksApart?: boolean;
}

/** Flags count as forgotten after this long, which is later than the end of any `ceph noout`. */
export const FORGOTTEN = LONGEST_NOOUT + HOUR;

/** A `tree` is given only if it is as new as the status. */
export function goodAfter(previous: Good | undefined, status: Status, at: number, tree?: readonly Disk[]): Good {
  // A manager that restarts knows nothing for a while, and groups that start serve nobody yet. Neither fixes anything.
  const worst = (['NOT usable', 'with objects MISSING'] as const).find(
    (are) => previous && groupsThatAre(previous.status, are),
  );
  for (const group of status.groups) if (worst && ['not reported', 'starting'].includes(group.are)) group.are = worst;
  return {
    at,
    status,
    rate: previous?.rate && status.toCopy > 0 ? previous.rate * 0.8 + status.rate * 0.2 : status.rate,
    isFirst: !previous,
    idleFlagsSince: trackIdleFlags(previous?.idleFlagsSince, status, at),
    dead: deadAfter(previous?.dead, previous?.status, status, tree),
  };
}

/** A disk that is down means that somebody is at work, unless the flags were forgotten before. */
function trackIdleFlags(since: number | undefined, status: Status, at: number): number | undefined {
  if (!checkOf(status, 'OSDMAP_FLAGS') && !checkOf(status, 'OSD_FLAGS')) return undefined;
  if (since === undefined) return at;
  const isAtWork = checkOf(status, 'OSD_DOWN') && at - since < FORGOTTEN;
  return isAtWork ? at : since;
}
