import { BackupJobRow, isVzdumpJob } from '../../../core/pve/answers/backup-jobs.ts';
import { wasKilled } from '../../../core/pve/upid.ts';
import { DAY } from '../../../core/time-units.ts';
import { rows } from '../read.ts';
import type { Command } from './vzdump-log.ts';

/** A row of `/cluster/backup`. */
export interface BackupJob {
  readonly id: string;
  readonly enabled: boolean;
  readonly storage: string;
  readonly all: boolean;
  readonly vmids: readonly number[];
  readonly exclude: readonly number[];
  readonly pool?: string | undefined;
  readonly node?: string | undefined;
  readonly mode?: string | undefined;
  readonly schedule?: string | undefined;
  /** Epoch seconds; also told for disabled jobs. */
  readonly nextRun?: number | undefined;
}

export function readJobs(data: unknown): BackupJob[] {
  return rows(BackupJobRow, data)
    .filter(isVzdumpJob)
    .map((row) => ({
      id: row.id,
      enabled: row.enabled,
      storage: row.storage ?? 'local',
      all: row.all,
      vmids: row.vmid,
      exclude: row.exclude,
      pool: row.pool,
      node: row.node,
      mode: row.mode,
      schedule: row.schedule,
      nextRun: row['next-run'],
    }));
}

/** What is known of a run whose job is looked for. */
export interface RunTraits {
  readonly node: string;
  readonly start: number;
  readonly user: string;
  readonly token?: string;
  readonly command?: Command;
  /** The error that ended it: it may name the storage. */
  readonly exit?: string;
  /** It ended before its first guest. */
  readonly neverBegan?: boolean;
}

/**
 * The job behind a run. No task names its job (PVE 9.2): the command line must fit a job, and where several fit,
 * the time of day must. Undefined rather than guessed.
 */
export function jobOf(jobs: readonly BackupJob[], run: RunTraits): string | undefined {
  if (run.user !== 'root@pam' || run.token) return undefined;
  const here = jobs.filter((job) => !job.node || job.node === run.node);
  const fitting = run.command
    ? here.filter((job) => fits(job, run.command!))
    : here.filter((job) => named(job, run.exit));
  if (fitting.length === 1) return fitting[0]!.id;
  const exact = fitting.filter((job) => run.command && sameSet(job.vmids, run.command.vmids));
  if (exact.length === 1) return exact[0]!.id;
  // Of a power cut or a wait for the lock there is no command and no error that names the storage, only the minute it began.
  const saysNothing = !run.command && fitting.length === 0 && (run.neverBegan || wasKilled(run.exit ?? ''));
  const possible = saysNothing && !/storage '/.test(run.exit ?? '') ? here : fitting;
  const timely = possible.filter((job) => job.enabled && timeOfDayNear(job.nextRun, run.start));
  return timely.length === 1 ? timely[0]!.id : undefined;
}

function fits(job: BackupJob, command: Command): boolean {
  if (!command.scheduled || (command.storage && command.storage !== job.storage)) return false;
  if (command.mode && job.mode && command.mode !== job.mode) return false;
  if (command.all || command.pool) return command.all === job.all && command.pool === job.pool;
  return command.vmids.length > 0 && command.vmids.every((vmid) => job.vmids.includes(vmid));
}

function named(job: BackupJob, exit: string | undefined): boolean {
  return job.enabled && (exit ?? '').includes(`'${job.storage}'`);
}

function sameSet(a: readonly number[], b: readonly number[]): boolean {
  return a.length === b.length && a.every((one) => b.includes(one));
}

/** Within ten minutes of the hour it runs at; a change of the clocks in between counts for nothing. */
export function timeOfDayNear(nextRun: number | undefined, start: number): boolean {
  if (nextRun === undefined) return false;
  const apart = (((nextRun - start) % DAY) + DAY) % DAY;
  const distance = Math.min(apart, DAY - apart);
  return distance <= 600 || Math.abs(distance - 3600) <= 600;
}
