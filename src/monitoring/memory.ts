import type { MonitoringRules } from '../config/schema.ts';
import type { MonitoringLimits, News, Observation } from '../core/news.ts';
import { LostLead } from '../core/store.ts';
import {
  blankMemory,
  DEFAULT_LIMITS,
  type DetectorMemory,
  pass,
  readMemory,
  type Watched,
  watch,
} from './detectors/index.ts';
import type { PollCounts, PollerParts } from './parts.ts';

/** While all is calm memory is written this often, and at once with news; for so long after news with every look. */
const KEPT_EVERY = 60_000;
const RESTLESS = 600_000;

/** What monitoring remembers of one cluster, and the news that come of what it sees: stored, then handed on. */
export class ClusterMemory {
  readonly #cluster: string;
  readonly #parts: PollerParts;
  readonly #counts: PollCounts;
  #memory: DetectorMemory | undefined;
  #fresh: News[] = [];
  #keptAt = Number.NEGATIVE_INFINITY;
  #newsAt = Number.NEGATIVE_INFINITY;
  #dirty = false;
  #saving: Promise<unknown> | undefined;
  #writing: Promise<void> = Promise.resolve();

  constructor(cluster: string, parts: PollerParts, counts: PollCounts) {
    this.#cluster = cluster;
    this.#parts = parts;
    this.#counts = counts;
  }

  /** Undefined before {@link recall}. */
  get memory(): DetectorMemory | undefined {
    return this.#memory;
  }

  see(observation: Observation): Promise<void> {
    return this.#step((memory, onDefect) => watch(memory, observation, this.#limits, onDefect), observation);
  }

  /** Time passes: silence is news too. */
  pass(): Promise<void> {
    return this.#step((memory, onDefect) => pass(memory, this.#parts.clock.now() / 1000, this.#limits, onDefect));
  }

  async #step(
    take: (memory: DetectorMemory, onDefect: (error: unknown) => void) => Watched,
    observation?: Observation,
  ): Promise<void> {
    // Memory changes in place: the store must not get it ahead of the news that came of it.
    while (this.#saving) await this.#saving;
    const onDefect = (error: unknown) => this.#defect(error, observation);
    this.#dirty = true;
    try {
      const { news } = take(this.#memory!, onDefect);
      this.#fresh.push(...news);
      if (news.length > 0) this.#newsAt = this.#parts.clock.now();
    } catch (error) {
      onDefect(error);
    }
  }

  /** A watcher that cannot bear an answer is our defect, and must not end the watch. */
  #defect(error: unknown, observation?: Observation): void {
    this.#counts.broken += 1;
    const { endpoint, via, status } = observation ?? {};
    this.#parts.log.error(
      { cluster: this.#cluster, endpoint, via, status, error: String((error as Error).stack) },
      'an error in Bascule: an answer of Proxmox could not be processed',
    );
  }

  /** News are stored with the memory they came of, then handed on, then forgotten. */
  tell(): Promise<void> {
    return this.#written(async () => {
      if (this.#fresh.length === 0) return;
      const { store, onNews, log } = this.#parts;
      const untaken = [...this.#fresh];
      await this.#save();
      try {
        await onNews(this.#cluster, untaken);
      } catch (error) {
        if (error instanceof LostLead) throw error;
        // They stay, and are handed on again at the next look.
        log.error({ cluster: this.#cluster, error: String((error as Error).stack) }, 'news could not be posted');
        return;
      }
      await store.newsTaken(this.#cluster);
      this.#fresh = this.#fresh.slice(untaken.length);
      this.#counts.news += untaken.length;
    });
  }

  /** Writes what is remembered. */
  keep(): Promise<void> {
    return this.#written(() => this.#save());
  }

  async keepIfDue(): Promise<void> {
    const now = this.#parts.clock.now();
    if (now - this.#keptAt >= KEPT_EVERY || now - this.#newsAt < RESTLESS) await this.keep();
  }

  async #save(): Promise<void> {
    const { store, clock } = this.#parts;
    if (!this.#memory || !this.#dirty) return;
    this.#dirty = false;
    this.#keptAt = clock.now();
    const saved = store.saveWatch(this.#cluster, { at: this.#keptAt, memory: this.#memory, untaken: [...this.#fresh] });
    this.#saving = Promise.allSettled([saved]).then(() => {
      this.#saving = undefined;
    });
    await saved;
  }

  #written(work: () => Promise<void>): Promise<void> {
    const mine = this.#writing.then(work);
    this.#writing = mine.catch(() => undefined);
    return mine;
  }

  /** What the process before knew; news that it stored and could not hand on go out first. */
  async recall(): Promise<void> {
    if (this.#memory) return;
    const kept = await this.#parts.store.watchMemory(this.#cluster);
    if (this.#memory) return;
    this.#memory = kept ? readMemory(kept.memory, this.#cluster) : blankMemory(this.#cluster);
    this.#fresh = [...(kept?.untaken ?? []), ...this.#fresh];
  }

  get #limits() {
    return limitsOf(this.#parts.config.clusters[this.#cluster]!.watch);
  }
}

const limitsOf = (watch: MonitoringRules): MonitoringLimits => ({
  hysteresis: DEFAULT_LIMITS.hysteresis,
  replicationMisses: DEFAULT_LIMITS.replicationMisses,
  storageFull: watch.storageFull / 100,
  backupTooOld: watch.backupTooOld,
  certificate: watch.certificate,
  blind: watch.blind,
  replicationSeconds: watch.replicationFailing,
});
