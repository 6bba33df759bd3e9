import type { BackupRoom, VerifiedShare } from '../../../src/core/backups/backup-server-report.ts';
import { DAY, HOUR, toMs } from '../../../src/core/basics/time-units.ts';
import type { CardText } from '../../../src/core/chat/card.ts';
import { countOf, formatAge, formatBytes, formatDate, formatDateAndTime } from '../../../src/core/text/format.ts';

/** One server, or one storage on a server that the config lacks, as a part of the card of `backup server`. */
export interface ServerPart {
  readonly name: string;
  readonly lines: readonly CardText[];
  /** Each has the job, its datastore, its last result and its next run. */
  readonly rows: readonly { readonly cells: readonly string[]; readonly isProblem: boolean }[];
  /** How many things somebody must act on. */
  readonly problems: number;
  readonly hasUnknown: boolean;
  /** A datastore has no scheduled garbage collection. That raises no alert, but is not OK either. */
  readonly freesNoSpace?: boolean;
}

/** `now` is in epoch seconds. */
export interface CardScene {
  readonly now: number;
  readonly zone: string;
}

/** What was read longer ago than this is said to be old. */
export const STALE_AFTER = HOUR;

/** The text reads `41 % full, 9.4 TiB free, full in about 80 days`. The share is rounded down, so that 100 % is full. */
export function describeRoom({ at, used, total, fullIn }: BackupRoom, { now }: CardScene): string {
  const level = `${Math.floor((100 * used) / total)} % full, ${formatBytes(Math.max(0, total - used))} free`;
  const age = now - at > STALE_AFTER ? ` (${formatAge(now - at)} ago)` : '';
  return `${level}${age}, ${describeForecast(fullIn)}`;
}

function describeForecast(fullIn: BackupRoom['fullIn']): string {
  if (fullIn === undefined) return 'no forecast yet';
  if (fullIn === 'never') return 'not growing';
  if (fullIn > 365 * DAY) return 'not full within a year at this pace';
  const [length, unit] = fullIn < 2 * DAY ? [HOUR, 'hour'] : [DAY, 'day'];
  return `full in about ${countOf(Math.max(1, Math.round(fullIn / length)), unit)} at this pace`;
}

export function describeShare(share: VerifiedShare, { zone }: CardScene): string {
  const { passed, failed, never, oldestPassAt, isPartial } = share;
  const all = passed + failed + never;
  const when = `counted ${formatDateAndTime(toMs(share.at), zone)}`;
  const others = isPartial ? ' Other backups there are unknown.' : '';
  if (all === 0) return `No backups${isPartial ? ' seen' : ''}, ${when}.${others}`;
  const counts = [`${passed} of ${countOf(all, 'backup')} verified (${Math.floor((100 * passed) / all)} %)`];
  if (failed > 0) counts.push(`${failed} FAILED`);
  if (oldestPassAt !== undefined) counts.push(`oldest pass ${formatDate(toMs(oldestPassAt), zone)}`);
  return `${counts.join(', ')}; ${when}.${others}`;
}
