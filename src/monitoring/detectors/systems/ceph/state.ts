import { LONGEST_NOOUT } from '../../../../core/ceph.ts';
import type { Concerned } from '../concerned.ts';
import { checkOf, type Disk, groupsThatAre, type Status } from './answers.ts';
import { type DeadDisks, deadAfter } from './dead-disks.ts';
import type { Waits } from './waits.ts';

/** What is kept of one Ceph from status to status, whoever runs it. */

/** The last status that could be read. */
export interface Good {
  at: number;
  status: Status;
  /** Objects copied a second, over some minutes. */
  rate: number;
  isFirst: boolean;
  /** Flags are set, and no disk was down. */
  idleFlagsSince?: number | undefined;
  /** Earlier versions did not keep them. */
  dead?: DeadDisks;
}

/** What its alerts were about when they were last judged. */
export interface Course {
  waits?: Waits;
  /** By node that is away or has only just come back: when it was last seen away. */
  awayAt?: Record<string, number>;
  /** Codes of checks. */
  concerned?: Concerned;
  /** How many disks and monitors it had at most while some were down. */
  had?: { readonly disks: number; readonly monitors: number };
  /** The disks failed beside a warning that had stood, and so have an alert of their own. */
  areDisksApart?: boolean;
}

/** Seconds: later than the end of any `ceph noout`. */
export const FORGOTTEN = LONGEST_NOOUT + 3600;

/** `tree`: only one that is as new as the status. */
export function goodAfter(good: Good | undefined, status: Status, at: number, tree?: readonly Disk[]): Good {
  // A manager that restarts knows nothing for a while, and groups that start serve nobody yet. Neither mends anything.
  const worst = (['NOT usable', 'with objects MISSING'] as const).find(
    (are) => good && groupsThatAre(good.status, are),
  );
  for (const group of status.groups) if (worst && ['not reported', 'starting'].includes(group.are)) group.are = worst;
  return {
    at,
    status,
    rate: good?.rate && status.toCopy > 0 ? good.rate * 0.8 + status.rate * 0.2 : status.rate,
    isFirst: !good,
    idleFlagsSince: idleFlags(good?.idleFlagsSince, status, at),
    dead: deadAfter(good?.dead, good?.status, status, tree),
  };
}

/** A disk that is down means work, unless the flags were forgotten before. */
function idleFlags(since: number | undefined, status: Status, at: number): number | undefined {
  if (!checkOf(status, 'OSDMAP_FLAGS') && !checkOf(status, 'OSD_FLAGS')) return undefined;
  return since === undefined || (checkOf(status, 'OSD_DOWN') && at - since < FORGOTTEN) ? at : since;
}
