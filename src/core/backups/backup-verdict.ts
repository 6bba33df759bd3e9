import type { Verdict } from '../alerts/outcome.ts';
import { DAY, HOUR } from '../basics/time-units.ts';
import { longestGapBetweenRuns } from '../pve/calendar-event.ts';
import { isOwnBackup } from './backup-owner.ts';
import type { Backup } from './backups.ts';
import { isIntactBackup, newestUsableBackup } from './usable-backups.ts';

/**
 * Decides whether a guest has a usable backup as recent as its jobs promise, for alerts and `backup list` alike. Times
 * are epoch seconds.
 */

/** A backup takes its time, and a day has up to 25 hours. So a nightly backup is too old after 26 hours. */
export const BACKUP_RUNNING_TIME = 2 * HOUR;

/** Returns the seconds after which a guest's last backup is overdue. The enabled job that runs most often decides. */
export function maxBackupAge(jobs: readonly { readonly enabled: boolean; readonly schedule?: string | undefined }[]) {
  const gaps = jobs.filter((job) => job.enabled).map((job) => longestGapBetweenRuns(job.schedule));
  return (gaps.length === 0 ? DAY : Math.min(...gaps)) + BACKUP_RUNNING_TIME;
}

export interface BackupExcuse {
  readonly until: number;
  readonly by: string;
}

/** A guest or job that is new at `since` has time until the first of the scheduled `runs` must have ended. */
export function excuseUntilFirstRun(since: number, runs: readonly number[], promisedAge: number): BackupExcuse {
  const ends = runs.filter((at) => at > since).map((at) => at + BACKUP_RUNNING_TIME);
  return { until: Math.min(since + promisedAge, ...ends), by: 'its first scheduled run' };
}

export type BackupFlaw = 'damaged' | 'unproven';

/** Says what is wrong with the newest of a guest's own backups, unless that one is usable. */
export function flawOfNewestBackup(backups: readonly Backup[]): BackupFlaw | undefined {
  const usableAt = newestUsableBackup(backups)?.at ?? 0;
  const newer = backups.filter((backup) => backup.at > usableAt && isOwnBackup(backup) && !isIntactBackup(backup));
  const [newest] = newer.sort((a, b) => b.at - a.at);
  if (!newest) return undefined;
  return newest.isUnproven && !newest.failedToUnpack ? 'unproven' : 'damaged';
}

export interface BackupStanding {
  /** The time of the newest usable backup. */
  readonly lastAt: number | undefined;
  readonly promisedAge: number;
  readonly flaw?: BackupFlaw | undefined;
  /** Why a recent backup may exist unseen. */
  readonly doubt?: string | undefined;
  readonly excuses: readonly BackupExcuse[];
  /** What was bad stays so until there is a recent backup, whatever runs or cannot be seen meanwhile. */
  readonly wasBad?: boolean;
}

export function judgeBackup(standing: BackupStanding, now: number): Verdict {
  const { lastAt, promisedAge, flaw, doubt, excuses, wasBad } = standing;
  if (lastAt !== undefined && now - lastAt <= promisedAge) return { state: 'good' };
  if (!wasBad) {
    if (doubt !== undefined) return { state: 'unknown', why: doubt };
    const excuse = excuses.find(({ until }) => now <= until);
    if (excuse) return { state: 'excused', until: excuse.until, by: excuse.by };
  }
  if (flaw === 'unproven') return { state: 'bad', why: 'no recent one was verified since damage was found' };
  if (flaw === 'damaged') return { state: 'bad', why: 'the newest one is damaged' };
  return { state: 'bad', why: lastAt === undefined ? 'no backup was found' : 'the last successful one is too old' };
}
