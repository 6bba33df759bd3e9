import type { Incident } from '../../core/alerts/incident.ts';
import { MINUTE, toMs } from '../../core/basics/time-units.ts';
import { isSystemNews } from '../grouping/system-groups.ts';
import type { IncidentParts } from '../parts.ts';

/** A check that hangs must not keep people from being woken for longer. */
const LONGEST_CATCH_UP_MS = toMs(2 * MINUTE);

/**
 * After a start, the store shows the cluster as it was when the last bot ended. A deadline that has passed since then
 * says nothing until monitoring has looked again.
 */
export class CatchUp {
  readonly #parts: Pick<IncidentParts, 'clock' | 'config' | 'nodesUp'>;
  /** Monitoring has completed a check of these clusters since this process began. */
  readonly #checkedClusters = new Set<string>();
  #openAtStart: ReadonlySet<string> = new Set();
  #startedAt = Number.NEGATIVE_INFINITY;

  constructor(parts: Pick<IncidentParts, 'clock' | 'config' | 'nodesUp'>) {
    this.#parts = parts;
  }

  begin(open: readonly Incident[]): void {
    this.#startedAt = this.#parts.clock.now();
    this.#openAtStart = new Set(open.map(({ id }) => id));
  }

  noteCheck(cluster: string): void {
    this.#checkedClusters.add(cluster);
  }

  /** A cluster that is not monitored has no check to wait for. */
  awaitsCheck(cluster: string): boolean {
    return this.#isMonitored(cluster) && !this.#checkedClusters.has(cluster);
  }

  expectsCheck(cluster: string): boolean {
    return this.awaitsCheck(cluster) && this.#isUnderWay(cluster);
  }

  /** Whether the problem may have ended unseen. Systems are asked beside the polls, so the first check is not enough. */
  isStale({ id, cluster, news }: Incident): boolean {
    if (!this.#openAtStart.has(id) || !this.#isUnderWay(cluster)) return false;
    return this.awaitsCheck(cluster) || news.some(isSystemNews);
  }

  /** Whether the node may be back from its reboot, although the run that was resumed has not recorded that yet. */
  mayBeBack(cluster: string, node: string): boolean {
    if (!this.#isUnderWay(cluster)) return false;
    return this.awaitsCheck(cluster) || (this.#parts.nodesUp?.(cluster) ?? []).includes(node);
  }

  #isUnderWay(cluster: string): boolean {
    // A clock that was set back must not make this last longer.
    return this.#isMonitored(cluster) && Math.abs(this.#parts.clock.now() - this.#startedAt) < LONGEST_CATCH_UP_MS;
  }

  #isMonitored(cluster: string): boolean {
    return this.#parts.config.clusters[cluster]?.watch.enabled === true;
  }
}
