import type { Backup } from '../../../src/core/cluster.ts';
import { runsWithin } from '../../../src/core/pve/calendar-event.ts';
import { type Keep, keepParameter, type Periods, periodsIn, pruned } from '../../../src/core/pve/retention.ts';

/** A job as far as it matters here: each run adds a backup, and then prunes by this rule. */
export interface Pruner {
  readonly schedule: string;
  readonly keep: Keep;
}

const DAY = 86_400;
const DAYS_AHEAD = 400;
/** It goes some day, but not within the days that are looked at. */
export const FAR_OFF = Number.MAX_SAFE_INTEGER;
const NEVER = Number.POSITIVE_INFINITY;

/** Plays the coming runs of backup jobs through, to tell when each backup that exists is deleted. */
export class Expiry {
  readonly #now: number;
  readonly #zone: string;
  readonly #periods: Periods;
  readonly #runs = new Map<string, readonly number[]>();
  /** Most guests of a job have their backups on the same days, and thousands are then played through once. */
  readonly #played = new Map<string, readonly number[]>();

  constructor(now: number, zone: string) {
    this.#now = now;
    this.#zone = zone;
    this.#periods = periodsIn(zone);
  }

  /** Epoch seconds. */
  nextRun(schedule: string): number {
    return this.#runsOf(schedule)[0] ?? FAR_OFF;
  }

  /** For each of these, in epoch seconds. They are the unprotected backups of one guest on one storage, oldest first. */
  of(backups: readonly Backup[], pruners: readonly Pruner[]): readonly number[] {
    if (pruners.every(({ keep }) => keep === 'all')) return backups.map(() => NEVER);
    const finest = pruners.some(({ keep }) => keep !== 'all' && keep.hourly) ? 'hourly' : 'daily';
    const key = [
      ...pruners.map(({ schedule, keep }) => `${schedule} ${keepParameter(keep)}`),
      ...backups.map(({ at }) => this.#periods(at, finest)),
    ].join('|');
    if (!this.#played.has(key)) this.#played.set(key, this.#play(backups, pruners));
    return this.#played.get(key)!;
  }

  /** Whether these jobs would still have all of them, had each been their own backup of that day. The oldest comes first. */
  wouldKeep(backups: readonly Backup[], pruners: readonly Pruner[]): boolean {
    const since = backups[0]?.at ?? this.#now;
    const days = Math.ceil((this.#now - since) / DAY);
    if (days > DAYS_AHEAD) return false;
    const runs = pruners.flatMap(({ schedule }) => runsWithin(schedule, since - DAY, days + 1, this.#zone));
    const past = new Set(runs.filter((at) => at <= this.#now).map((at) => ({ at, protected: false })));
    for (const { at } of backups) {
      const sameDay = [...past].filter((run) => this.#periods(run.at, 'daily') === this.#periods(at, 'daily'));
      const [nearest] = sameDay.sort((a, b) => Math.abs(a.at - at) - Math.abs(b.at - at));
      if (nearest) past.delete(nearest);
    }
    return pruners.every(({ keep }) =>
      pruned([...past, ...backups], keep, this.#periods).every((gone) => past.has(gone)),
    );
  }

  #play(backups: readonly Backup[], pruners: readonly Pruner[]): readonly number[] {
    const runs = pruners.flatMap(({ schedule, keep }) => this.#runsOf(schedule).map((at) => ({ at, keep })));
    const stored = new Set<Pick<Backup, 'at' | 'protected'>>(backups);
    const ends = new Map<object, number>();
    for (const { at, keep } of runs.sort((a, b) => a.at - b.at)) {
      stored.add({ at, protected: false });
      for (const gone of pruned([...stored], keep, this.#periods)) {
        stored.delete(gone);
        ends.set(gone, at);
      }
      if (backups.every((backup) => ends.has(backup))) break;
    }
    return backups.map((backup) => ends.get(backup) ?? FAR_OFF);
  }

  #runsOf(schedule: string): readonly number[] {
    if (!this.#runs.has(schedule)) this.#runs.set(schedule, runsWithin(schedule, this.#now, DAYS_AHEAD, this.#zone));
    return this.#runs.get(schedule)!;
  }
}
