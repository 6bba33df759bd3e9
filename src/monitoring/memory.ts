import type { Config } from '../config/schema.ts';
import { givingWay, type Stepwise } from '../core/give-way.ts';
import { KeyedQueue } from '../core/keyed-queue.ts';
import type { MonitoringLimits, News, Observation } from '../core/news.ts';
import { LostLead } from '../core/store.ts';
import type { SystemSettings } from '../core/systems.ts';
import {
  asks,
  blankMemory,
  DEFAULT_LIMITS,
  type DetectorMemory,
  passing,
  readMemory,
  type Watched,
  watching,
} from './detectors/index.ts';
import type { PollCounts, PollerParts } from './parts.ts';

/** While all is calm memory is written this often, and at once with news; for so long after news with every look. */
const KEPT_EVERY = 60_000;
const RESTLESS = 600_000;
/** The memory of thousands of guests has megabytes, and writing it costs more than all else of a calm minute. */
const MANY_GUESTS = 1000;
const LARGE_KEPT_EVERY = 300_000;

/** What monitoring remembers of one cluster, and the news that come of what it sees: stored, then handed on. */
export class ClusterMemory {
  readonly #cluster: string;
  readonly #parts: PollerParts;
  readonly #counts: PollCounts;
  readonly #limits: MonitoringLimits;
  #memory: DetectorMemory | undefined;
  #fresh: News[] = [];
  /** The first of the fresh ones, which the store has. */
  #stored: readonly News[] = [];
  #keptAt = Number.NEGATIVE_INFINITY;
  #newsAt = Number.NEGATIVE_INFINITY;
  #dirty = false;
  readonly #turns = new KeyedQueue();

  constructor(cluster: string, parts: PollerParts, counts: PollCounts) {
    this.#cluster = cluster;
    this.#parts = parts;
    this.#counts = counts;
    this.#limits = limitsOf(parts.config.clusters[cluster]!, settingsOf(parts.config, cluster));
  }

  /** Undefined before {@link recall}. */
  get memory(): DetectorMemory | undefined {
    return this.#memory;
  }

  see(observation: Observation): Promise<void> {
    return this.#step((memory, onDefect) => watching(memory, observation, this.#limits, onDefect), observation);
  }

  /** Time passes: silence is news too. */
  pass(): Promise<void> {
    return this.#step((memory, onDefect) => passing(memory, this.#parts.clock.now() / 1000, this.#limits, onDefect));
  }

  /** What the systems want to know. */
  asks(): ReturnType<typeof asks> {
    try {
      return asks(this.#memory!, this.#parts.clock.now() / 1000, this.#limits);
    } catch (error) {
      this.#defect(error);
      return [];
    }
  }

  #step(
    take: (memory: DetectorMemory, onDefect: (error: unknown) => void) => Stepwise<Watched>,
    observation?: Observation,
  ): Promise<void> {
    const onDefect = (error: unknown) => this.#defect(error, observation);
    return this.#alone(async () => {
      this.#dirty = true;
      const { news } = await givingWay(take(this.#memory!, onDefect));
      this.#fresh.push(...news);
      if (news.length > 0) this.#newsAt = this.#parts.clock.now();
    }).catch(onDefect);
  }

  /** Memory changes in place: no other answer meets it half changed, and the store never gets it ahead of its news. */
  #alone(work: () => Promise<void>): Promise<void> {
    return this.#turns.run('memory', work);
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
      await this.#save();
      const untaken = this.#stored;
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
      this.#stored = [];
      this.#counts.news += untaken.length;
    });
  }

  /** Writes what is remembered. */
  keep(): Promise<void> {
    return this.#written(() => this.#save());
  }

  async keepIfDue(): Promise<void> {
    const now = this.#parts.clock.now();
    // A clock that was set back must not put the next write off.
    const age = Math.abs(now - this.#keptAt);
    if (now - this.#newsAt < RESTLESS || age >= LARGE_KEPT_EVERY) return this.keep();
    if (age >= KEPT_EVERY && Object.keys(this.#memory?.world.guests ?? {}).length < MANY_GUESTS) await this.keep();
  }

  #save(): Promise<void> {
    const { store, clock } = this.#parts;
    return this.#alone(async () => {
      if (!this.#memory || !this.#dirty) return;
      this.#dirty = false;
      this.#keptAt = clock.now();
      this.#stored = [...this.#fresh];
      await store.saveWatch(this.#cluster, { at: this.#keptAt, memory: this.#memory, untaken: this.#stored });
    });
  }

  #written(work: () => Promise<void>): Promise<void> {
    return this.#turns.run('store', work);
  }

  /** What the process before knew; news that it stored and could not hand on go out first. */
  async recall(): Promise<void> {
    if (this.#memory) return;
    const kept = await this.#parts.store.watchMemory(this.#cluster);
    if (this.#memory) return;
    this.#memory = kept ? readMemory(kept.memory, this.#cluster) : blankMemory(this.#cluster);
    this.#stored = kept?.untaken ?? [];
    this.#fresh = [...this.#stored, ...this.#fresh];
  }
}

/** Without the token of Kubernetes. The store goes with the cluster that says how it is saved, else with the first. */
function settingsOf({ clusters, pbs }: Config, cluster: string): SystemSettings {
  const { kubernetes, web, ...settings } = clusters[cluster]!.systems;
  const watched = Object.entries(clusters).filter(([, { watch }]) => watch.enabled);
  const pbsServers = Object.keys(pbs).filter((name) => pbs[name]!.cluster === cluster);
  const saying = watched.find(([, { systems }]) => systems.backups.storeGuest ?? systems.backups.elsewhere['store']);
  return {
    ...settings,
    web: { proxy: clusters[cluster]!.house.proxy?.vmid, addresses: Object.keys(web) },
    hasKubernetes: kubernetes !== undefined,
    hasPbs: pbsServers.length > 0,
    pbsServers,
    hasStore: (saying ?? watched[0])?.[0] === cluster,
  };
}

const limitsOf = ({ watch, sites, shell }: Config['clusters'][string], systems: SystemSettings): MonitoringLimits => ({
  ...DEFAULT_LIMITS,
  pace: { systems: watch.systems, health: watch.health, slow: watch.slow },
  systems,
  sites: Object.entries(sites).map(([name, nodes]) => ({ name, nodes })),
  withAgent: Object.keys(shell?.nodes ?? {}),
  copyHosts: Object.fromEntries(Object.entries(shell?.copyHosts ?? {}).map(([name, { host }]) => [name, host])),
  storageFull: watch.storageFull / 100,
  diskFull: watch.diskFull / 100,
  driveWorn: watch.driveWorn,
  ioStall: watch.ioStall,
  backupTooOld: watch.backupTooOld,
  certificate: watch.certificate,
  blind: watch.blind,
  replicationSeconds: watch.replicationFailing,
  systemSeconds: watch.systemsFailing,
});
