import type { Backup, BackupJob, GuestDetail, Storage, Volume } from '../../src/core/cluster.ts';
import { Failed } from '../../src/core/failure.ts';
import { longestGap } from '../../src/core/pve/backup-jobs.ts';
import { bindMounts } from '../../src/core/pve/bind-mounts.ts';
import { runsWithin } from '../../src/core/pve/calendar-event.ts';
import { DAY, HOUR } from '../../src/core/time-units.ts';

/** These functions say which backups count, and when the last successful backup of a guest is too old. */

/** A backup takes its time, and a day has up to 25 hours. */
const GRACE = 2 * HOUR;

/** Returns the seconds after which a guest's last backup is overdue. The enabled job that runs most often decides. */
export function tooOld(jobs: readonly BackupJob[]): number {
  const gaps = jobs.filter((job) => job.enabled).map((job) => longestGap(job.schedule));
  if (gaps.length === 0) return DAY + GRACE;
  return Math.min(...gaps) + GRACE;
}

/** Whether a guest that was created at `createdAt` should have a backup by now. Without a job it gets a day. */
export function isFirstDue(createdAt: number, jobs: readonly BackupJob[], now: number, zone: string): boolean {
  const enabled = jobs.filter((job) => job.enabled);
  if (now - createdAt > tooOld(enabled)) return true;
  const days = Math.ceil((now - createdAt) / DAY);
  return enabled.some(({ schedule = '' }) =>
    runsWithin(schedule, createdAt, days, zone).some((at) => at + GRACE < now),
  );
}

/** A backup whose verification failed does not count. */
export const isGood = (backup: Backup): boolean => backup.verified !== 'failed' && backup.at > 0;

export function newestGood(backups: readonly Backup[]): Backup | undefined {
  return backups.filter(isGood).toSorted((a, b) => b.at - a.at)[0];
}

/** Names the disks and mounts that vzdump leaves out, as `mp0 /srv/data`. */
export const notBackedUp = (volumes: readonly Volume[]): readonly string[] =>
  volumes
    .filter(({ notBackedUp, storage, volid }) => notBackedUp || (storage === undefined && volid.startsWith('/')))
    .map(({ key, mountpoint, volid }) => `${key} ${mountpoint ?? volid}`);

/** Bind mounts are left out here, since cards name them in a line of their own (cards/bind-mounts.ts). */
export function disksNotBackedUp(guest: GuestDetail): readonly string[] {
  const bindMountKeys = new Set(bindMounts(guest).map(({ key }) => key));
  return notBackedUp(guest.volumes.filter(({ key }) => !bindMountKeys.has(key)));
}

export const takesBackups = (storage: Storage): boolean => storage.content.includes('backup');

/** Returns undefined when the bot's token lacks Sys.Audit, and so may not see the jobs. */
export async function jobsIfSeen(
  readJobs: () => Promise<readonly BackupJob[]>,
): Promise<readonly BackupJob[] | undefined> {
  try {
    return await readJobs();
  } catch (error) {
    if (error instanceof Failed && error.failure.kind === 'no-privilege') return undefined;
    throw error;
  }
}
