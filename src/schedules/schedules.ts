import { nextDue } from '../config/cron.ts';
import type { Config } from '../config/schema.ts';
import { fail } from '../core/failure.ts';
import { giveWay } from '../core/give-way.ts';
import type { Schedule } from '../core/schedule.ts';
import { nearest } from '../core/text/nearest.ts';
import { places } from '../messages/places.ts';
import { type ScheduleParts, workOf } from './run.ts';

export interface SchedulesParts extends ScheduleParts {
  readonly automations: readonly Schedule[];
  /** The store is out of reach, or another process leads. */
  readonly onBroken: (error: unknown) => void;
}

/** Sooner than this nothing is worth a second look, milliseconds. */
const LONG = 3_600_000;
/** How long a row is believed without reading it again. */
const BELIEVED = 60_000;

/**
 * The bot's own schedules. When each is due is a row, advanced by compare-and-set, so that a restart neither repeats nor
 * loses a run, and what was missed while the bot was down runs once. One runs at a time.
 */
export class Schedules {
  readonly #parts: SchedulesParts;
  #stopped = false;
  #round: Promise<void> | undefined;
  /** Names of those that look again before they are due. */
  readonly #soon = new Set<string>();
  /** By row: between which times it was found not to be due, so that most ticks ask nothing of the store. */
  readonly #rests = new Map<string, { readonly from: number; readonly until: number }>();

  /** Throws Failed bad-input for names in the config that do not exist. */
  constructor(parts: SchedulesParts) {
    this.#parts = parts;
    const { automations, config, log } = parts;
    checkNames(config, automations);
    for (const cluster of Object.keys(config.clusters))
      if (automations.length > 0 && places(config, cluster).length === 0)
        log.warn({ cluster }, 'no schedule runs here: set alerts:, so that somebody hears when one fails');
  }

  /** Runs what is due, unless it is at that already. Returns at once. */
  tick(): void {
    this.#round ??= this.#runDue()
      .catch((error: unknown) => this.#parts.onBroken(error))
      .finally(() => {
        this.#round = undefined;
      });
  }

  /** A request went on: the schedules that wait for it run soon. */
  async changed(id: string): Promise<void> {
    const { automations, clusters, store } = this.#parts;
    const request = await store.request(id);
    if (request?.state !== 'done') return;
    for (const { name, after } of automations)
      if (after?.includes(request.command)) for (const cluster of clusters.keys()) this.#soon.add(`${cluster}/${name}`);
  }

  /** Resolves when none is running. */
  async settled(): Promise<void> {
    await this.#round;
  }

  /** What is running comes to its end; nothing more begins. */
  async stop(): Promise<void> {
    this.#stopped = true;
    await this.#round;
  }

  /** Runs one now, whenever it is due. */
  async run(cluster: string, name: string): Promise<void> {
    const automation = this.#parts.automations.find((one) => one.name === name);
    if (!automation) throw new Error(`there is no schedule ${name}`);
    // Two at once would both ask for what is missing.
    while (this.#round) await this.#round;
    const work = workOf(automation, cluster, this.#parts);
    this.#round = work
      .catch(() => undefined)
      .finally(() => {
        this.#round = undefined;
      });
    await work;
  }

  async #runDue(): Promise<void> {
    const { automations, clock, clusters, config } = this.#parts;
    let now = clock.now();
    for (const cluster of clusters.keys()) {
      if (places(config, cluster).length === 0) continue;
      for (const automation of automations) {
        if (this.#stopped) return;
        const enabled = config.automations[automation.name]?.enabled ?? !automation.optIn;
        if (!enabled) continue;
        const soon = this.#soon.delete(`${cluster}/${automation.name}`);
        if (!(await this.#isDue(automation, cluster, now)) && !soon) continue;
        await workOf(automation, cluster, this.#parts);
        now = clock.now();
      }
    }
  }

  /** True for one process and once for each time; another pattern or zone is another schedule. */
  async #isDue(automation: Schedule, cluster: string, now: number): Promise<boolean> {
    const { config, store } = this.#parts;
    const pattern = config.automations[automation.name]?.schedule ?? automation.schedule;
    const zone = config.clusters[cluster]?.zone ?? 'UTC';
    const name = `automation/${cluster}/${automation.name}/${pattern}/${zone}`;
    const rest = this.#rests.get(name);
    if (rest && rest.from <= now && now < rest.until) return false;
    // Each row that is written waits for the disk.
    await giveWay();
    const due = await store.due(name);
    if (due !== undefined && due > now && due - now < LONG) return this.#rest(name, now, due);
    const next = nextDue(pattern, zone, now);
    if (due === undefined || due <= now) return store.advance(name, due ?? now, next);
    // Further ahead than any next time: our clock was, when this one was last due.
    if (due > next) await store.advance(name, due, next);
    return this.#rest(name, now, Math.min(due, next));
  }

  #rest(name: string, from: number, until: number): false {
    this.#rests.set(name, { from, until: Math.min(until, from + BELIEVED) });
    return false;
  }
}

/** Throws Failed for a schedule that is not there: whoever turns one off must not be left believing so. */
export function checkNames(config: Pick<Config, 'automations'>, automations: readonly Schedule[]): void {
  const known = automations.map(({ name }) => name);
  const wrong = Object.keys(config.automations).filter((name) => !known.includes(name));
  if (wrong.length === 0) return;
  fail('bad-input', {
    what: 'The config was refused',
    why: wrong
      .map((name) => {
        const near = nearest(name, known);
        return `automations: there is no schedule ${name}${near ? `, did you mean ${near}?` : ''}`;
      })
      .join('\n'),
    next: `use one of ${known.join(', ') || 'none'}`,
  });
}
