import type { Backup, BackupJob, GuestDetail, Storage, Volume } from '../../src/core/cluster.ts';
import { Failed } from '../../src/core/failure.ts';
import { longestGap } from '../../src/core/pve/backup-jobs.ts';
import { bindMounts } from '../../src/core/pve/bind-mounts.ts';
import { runsWithin } from '../../src/core/pve/calendar-event.ts';
import { DAY } from '../../src/core/time-units.ts';

/** Which backups count, and when the last good one of a guest is too old. */

/** A backup takes its time, and a day has up to 25 hours. */
const GRACE = 2 * 3600;

/** Seconds after which the last good backup of a guest is overdue: by the enabled job that runs most often. */
export function tooOld(jobs: readonly BackupJob[]): number {
  const gaps = jobs.filter((job) => job.enabled).map((job) => longestGap(job.schedule));
  return (gaps.length > 0 ? Math.min(...gaps) : DAY) + GRACE;
}

/** Whether a guest that was made then should have a backup by now. Without a job it gets a day. */
export function isFirstDue(madeAt: number, jobs: readonly BackupJob[], now: number, zone: string): boolean {
  const enabled = jobs.filter((job) => job.enabled);
  if (now - madeAt > tooOld(enabled)) return true;
  const days = Math.ceil((now - madeAt) / DAY);
  return enabled.some(({ schedule = '' }) => runsWithin(schedule, madeAt, days, zone).some((at) => at + GRACE < now));
}

/** What a verify found broken is no backup. */
export const isGood = (backup: Backup): boolean => backup.verified !== 'failed' && backup.at > 0;

export function newestGood(backups: readonly Backup[]): Backup | undefined {
  return backups.filter(isGood).toSorted((a, b) => b.at - a.at)[0];
}

/** Disks and mounts that vzdump leaves out, as `mp0 /srv/data`. */
export const notBackedUp = (volumes: readonly Volume[]): readonly string[] =>
  volumes
    .filter(({ notBackedUp, storage, volid }) => notBackedUp || (storage === undefined && volid.startsWith('/')))
    .map(({ key, mountpoint, volid }) => `${key} ${mountpoint ?? volid}`);

/** The same without bind mounts, of which cards say so in a line of its own (outside.ts). */
export function disksNotBackedUp(guest: GuestDetail): readonly string[] {
  const binds = new Set(bindMounts(guest).map(({ key }) => key));
  return notBackedUp(guest.volumes.filter(({ key }) => !binds.has(key)));
}

export const takesBackups = (storage: Storage): boolean => storage.content.includes('backup');

/** Undefined when we may not see them: our token then lacks Sys.Audit. */
export async function jobsIfSeen(look: () => Promise<readonly BackupJob[]>): Promise<readonly BackupJob[] | undefined> {
  try {
    return await look();
  } catch (error) {
    if (error instanceof Failed && error.failure.kind === 'no-privilege') return undefined;
    throw error;
  }
}
