import type { Observation } from '../../core/alerts/news.ts';
import { MINUTE, toSeconds } from '../../core/basics/time-units.ts';
import type { ClusterConnection } from '../../core/cluster/cluster.ts';
import { readAcceptedTwins } from '../../core/twins/accepted.ts';
import type { ClusterHistory } from '../../core/twins/history.ts';
import { mapWithLimit } from '../../core/waiting/slices.ts';
import type { DetectorMemory } from '../all-detectors/index.ts';
import { TWINS_ENDPOINT, type TwinsAnswer } from '../conditions/twins/index.ts';
import { judgePair, needsConfig } from '../conditions/twins/pairs.ts';
import { findRunningTwins } from '../conditions/twins/running-twins.ts';
import { configEndpoint } from '../detection/guest-configs.ts';
import { clusterHistoryIn } from '../last-seen.ts';
import type { PollerParts } from './poller-types.ts';

/** Compares one cluster's guests with those of the others. It asks Proxmox only for the configs of namesakes. */
export class TwinsPoller {
  readonly #connection: ClusterConnection;
  readonly #parts: PollerParts;
  readonly #see: (answer: Observation) => Promise<void>;
  /** The clusters that are monitored, this one included. */
  readonly #clusters: readonly string[];
  /** By vmid, when a config could not be read. */
  readonly #failedAt = new Map<number, number>();

  constructor(connection: ClusterConnection, parts: PollerParts, see: (answer: Observation) => Promise<void>) {
    this.#connection = connection;
    this.#parts = parts;
    this.#see = see;
    const { clusters } = parts.config;
    this.#clusters = parts.twins ? Object.keys(clusters).filter((name) => clusters[name]?.watch.enabled) : [];
  }

  /** Only a site with several clusters keeps a history. */
  async beginOrEndHistory(memory: DetectorMemory): Promise<void> {
    const { listedAt } = memory.world;
    const hasHistory = clusterHistoryIn(memory) !== undefined;
    const isNeeded = this.#clusters.length > 1;
    if (!isNeeded) delete memory.world.runningTwins;
    if (hasHistory && !isNeeded) await this.#tell({ step: 'end' });
    if (!hasHistory && isNeeded && listedAt !== undefined) await this.#tell({ step: 'begin', listedAt });
  }

  async readConfigs(memory: DetectorMemory): Promise<void> {
    const at = this.#now();
    const wanted = this.#namesakes(clusterHistoryIn(memory))
      .filter(({ guest, twins }) =>
        needsConfig(
          guest,
          twins.map((twin) => twin.guest),
          at,
        ),
      )
      .filter(({ vmid }) => Math.abs(at - (this.#failedAt.get(vmid) ?? 0)) >= MINUTE);
    await mapWithLimit([...Map.groupBy(wanted, ({ guest }) => guest.node).values()], async (ofNode) => {
      for (const { vmid, guest } of ofNode) {
        const answer = await this.#connection.observe(configEndpoint({ ...guest, vmid }));
        await this.#see(answer);
        if (answer.status !== 200) this.#failedAt.set(vmid, at);
        // A node that does not answer is waited for only once.
        if (answer.status === 0 || answer.status > 500) return;
      }
    });
  }

  async compare(memory: DetectorMemory): Promise<void> {
    const { cluster } = memory;
    const history = clusterHistoryIn(memory);
    if (!history) return;
    const namesakes = this.#namesakes(history);
    const elsewhere = [...findRunningTwins(namesakes, () => this.#otherHistories(), this.#now())];
    const running = namesakes.flatMap(({ vmid, guest, twins }) =>
      twins.flatMap((twin) => judgePair(vmid, { cluster, history, guest }, twin) ?? []),
    );
    const accepted = await this.#readAccepted([
      ...running.map(({ otherCluster }) => otherCluster),
      ...elsewhere.flatMap(([, { staleBeside }]) => staleBeside),
    ]);
    const verdicts = elsewhere.map(([vmid, { staleBeside }]) => [
      vmid,
      { isStaleHere: staleBeside.some((other) => !accepted[other]?.includes(vmid)) },
    ]);
    memory.world.runningTwins = verdicts.length > 0 ? Object.fromEntries(verdicts) : undefined;
    const reportedTo = Object.keys(history.reported);
    if (running.length === 0 && reportedTo.length === 0) return;
    await this.#tell({
      step: 'compare',
      pairs: running.filter(({ guest, otherCluster }) => !accepted[otherCluster]?.includes(guest.vmid)),
      accepted,
      unknown: this.#clusters.filter((other) => !this.#parts.twins?.historyOf(other)),
      removed: reportedTo.filter((other) => !this.#clusters.includes(other)),
    });
  }

  #otherHistories() {
    const others = this.#clusters.filter((name) => name !== this.#connection.name);
    return others.map((cluster) => ({ cluster, guests: this.#parts.twins?.historyOf(cluster)?.guests ?? {} }));
  }

  #namesakes(own: ClusterHistory | undefined) {
    if (!own || !this.#parts.twins) return [];
    const { index, historyOf } = this.#parts.twins;
    const { name } = this.#connection;
    index.refresh(this.#clusters, historyOf);
    return Object.entries(own.guests).flatMap(([key, guest]) => {
      const vmid = Number(key);
      if (!index.hasNamesake(name, vmid, guest)) return [];
      const twins = index.clustersWithTwin(name, vmid, guest).flatMap((cluster) => {
        const history = historyOf(cluster);
        const twin = history?.guests[vmid];
        return history && twin ? { cluster, history, guest: twin } : [];
      });
      return { vmid, guest, twins };
    });
  }

  async #readAccepted(others: readonly string[]): Promise<Record<string, readonly number[]>> {
    const { store, clock, log } = this.#parts;
    const cluster = this.#connection.name;
    const kept = { entries: (shelf: string) => store.keptRecords(shelf) };
    const accepted: Record<string, readonly number[]> = {};
    try {
      for (const other of new Set(others))
        accepted[other] = [...(await readAcceptedTwins(kept, [cluster, other], clock.now()))];
    } catch (error) {
      // Monitoring goes on without the store, and in doubt it reports.
      log.warn({ cluster, error: String(error) }, 'the accepted twins could not be read');
    }
    return accepted;
  }

  #tell(data: TwinsAnswer): Promise<void> {
    const cluster = this.#connection.name;
    return this.#see({ cluster, at: this.#now(), via: 'bascule', endpoint: TWINS_ENDPOINT, status: 200, data });
  }

  #now(): number {
    return Math.floor(toSeconds(this.#parts.clock.now()));
  }
}
