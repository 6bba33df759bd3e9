import { DAY } from '../../../src/core/basics/time-units.ts';
import type { Backup } from '../../../src/core/cluster/cluster.ts';
import { scheduledRunsWithin } from '../../../src/core/pve/calendar-event.ts';
import {
  type BackupRetention,
  backupsToPrune,
  type RetentionPeriods,
  retentionParameter,
  retentionPeriodsIn,
} from '../../../src/core/pve/retention.ts';

/** What matters of a job here: each run adds a backup, and then prunes by this rule. */
export interface PruningJob {
  readonly schedule: string;
  readonly keep: BackupRetention;
  /** It is a job of the Backup Server, whose runs add no backup. */
  readonly onlyPrunes?: true;
}

const DAYS_AHEAD = 400;
/** The backup is deleted some day, but not within the days that are simulated. */
export const EXPIRES_LATER = Number.MAX_SAFE_INTEGER;
const NEVER = Number.POSITIVE_INFINITY;

/** This class simulates the coming runs of backup jobs, to say when each existing backup is deleted. */
export class BackupExpiry {
  readonly #now: number;
  readonly #zone: string;
  readonly #periods: RetentionPeriods;
  readonly #runs = new Map<string, readonly number[]>();
  /** Most guests of a job have their backups on the same days, so one simulation serves thousands. */
  readonly #simulated = new Map<string, readonly number[]>();

  constructor(now: number, zone: string) {
    this.#now = now;
    this.#zone = zone;
    this.#periods = retentionPeriodsIn(zone);
  }

  /** The result is in epoch seconds. */
  nextRun(schedule: string): number {
    return this.#runsOf(schedule)[0] ?? EXPIRES_LATER;
  }

  /** Says when each backup is deleted, in epoch seconds. They are the unprotected ones of one guest on one storage, oldest first. */
  deletionTimes(backups: readonly Backup[], pruners: readonly PruningJob[]): readonly number[] {
    if (pruners.every(({ keep }) => keep === 'all')) return backups.map(() => NEVER);
    const finestPeriod = pruners.some(({ keep }) => keep !== 'all' && keep.hourly) ? 'hourly' : 'daily';
    const key = [
      ...pruners.map(
        ({ schedule, keep, onlyPrunes = false }) => `${schedule} ${retentionParameter(keep)} ${onlyPrunes}`,
      ),
      ...backups.map(({ at }) => this.#periods(at, finestPeriod)),
    ].join('|');
    const times = this.#simulated.get(key) ?? this.#simulate(backups, pruners);
    this.#simulated.set(key, times);
    return times;
  }

  /** Says whether these jobs would still have all the backups, had each been their own of that day. The oldest comes first. */
  wouldKeep(backups: readonly Backup[], pruners: readonly PruningJob[]): boolean {
    const since = backups[0]?.at ?? this.#now;
    const days = Math.ceil((this.#now - since) / DAY);
    if (days > DAYS_AHEAD) return false;
    const runs = pruners
      .filter(({ onlyPrunes }) => !onlyPrunes)
      .flatMap(({ schedule }) => scheduledRunsWithin(schedule, since - DAY, days + 1, this.#zone));
    const pastRuns = new Set(runs.filter((at) => at <= this.#now).map((at) => ({ at, protected: false })));
    for (const { at } of backups) {
      const sameDay = [...pastRuns].filter((run) => this.#periods(run.at, 'daily') === this.#periods(at, 'daily'));
      const [nearest] = sameDay.sort((a, b) => Math.abs(a.at - at) - Math.abs(b.at - at));
      if (nearest) pastRuns.delete(nearest);
    }
    return pruners.every(({ keep }) =>
      backupsToPrune([...pastRuns, ...backups], keep, this.#periods).every((deleted) => pastRuns.has(deleted)),
    );
  }

  #simulate(backups: readonly Backup[], pruners: readonly PruningJob[]): readonly number[] {
    const runs = pruners.flatMap((job) => this.#runsOf(job.schedule).map((at) => ({ at, ...job })));
    const stored = new Set<Pick<Backup, 'at' | 'protected'>>(backups);
    const deletedAt = new Map<object, number>();
    for (const { at, keep, onlyPrunes } of runs.sort((a, b) => a.at - b.at)) {
      if (!onlyPrunes) stored.add({ at, protected: false });
      for (const deleted of backupsToPrune([...stored], keep, this.#periods)) {
        stored.delete(deleted);
        deletedAt.set(deleted, at);
      }
      if (backups.every((backup) => deletedAt.has(backup))) break;
    }
    return backups.map((backup) => deletedAt.get(backup) ?? EXPIRES_LATER);
  }

  #runsOf(schedule: string): readonly number[] {
    const runs = this.#runs.get(schedule) ?? scheduledRunsWithin(schedule, this.#now, DAYS_AHEAD, this.#zone);
    this.#runs.set(schedule, runs);
    return runs;
  }
}
