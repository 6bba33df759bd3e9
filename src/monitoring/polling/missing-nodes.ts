import type { Observation } from '../../core/alerts/news.ts';
import { HOUR, toMs } from '../../core/basics/time-units.ts';
import type { Clock } from '../../core/clock.ts';
import type { ClusterConnection } from '../../core/cluster/cluster.ts';
import { readClusterStatus } from '../detectors/ha/answers.ts';
import { CLUSTER_STATUS_PATH } from './poll-schedule.ts';

/** While the same nodes are missing, they are asked again after this time. */
const ASK_AGAIN_MS = toMs(20);
const LEARN_AGAIN_MS = toMs(HOUR);

/**
 * A node that the others miss may still run, so every address is asked before it is reported as unreachable. The poll
 * waits for that only the first time, since an address that does not answer takes seconds. Later it runs alongside.
 */
export class MissingNodes {
  readonly #connection: Pick<ClusterConnection, 'observeAllNodes'>;
  readonly #clock: Clock;
  readonly #see: (answer: Observation) => Promise<void>;
  /** The names of the nodes that were missing last time, joined by commas. */
  #missing = '';
  #askedAt = Number.NEGATIVE_INFINITY;
  #learntAt = Number.NEGATIVE_INFINITY;
  #asking: Promise<void> | undefined;

  constructor(
    connection: Pick<ClusterConnection, 'observeAllNodes'>,
    clock: Clock,
    see: (answer: Observation) => Promise<void>,
  ) {
    this.#connection = connection;
    this.#clock = clock;
    this.#see = see;
  }

  /** It takes the cluster status as one node reports it, before the detectors see that. */
  async askIfAnyMissing({ status, data, via }: Observation): Promise<void> {
    if (status !== 200) return;
    const { nodes, quorate } = readClusterStatus(data);
    if (quorate !== true) return;
    const missing = nodes
      .filter(({ online }) => !online)
      .map(({ name }) => name)
      .join();
    const isNew = missing !== this.#missing;
    this.#missing = missing;
    if (missing === '') return nodes.length > 2 ? this.#learnAddresses() : undefined;
    const elapsedMs = this.#clock.now() - this.#askedAt;
    if (isNew || elapsedMs < 0 || elapsedMs >= ASK_AGAIN_MS)
      this.#asking ??= this.#askEveryAddress(missing.split(','), via);
    if (isNew) await this.#asking;
  }

  /**
   * The connection learns from each answer which node is behind that address. A node that hangs can no longer say so, and
   * `recover` must then wait for its address, which might be that of the node that is off.
   */
  #learnAddresses(): void {
    if (Math.abs(this.#clock.now() - this.#learntAt) < LEARN_AGAIN_MS) return;
    this.#learntAt = this.#clock.now();
    void this.#connection.observeAllNodes(CLUSTER_STATUS_PATH);
  }

  async #askEveryAddress(missing: readonly string[], polled: string): Promise<void> {
    this.#askedAt = this.#clock.now();
    try {
      const answers = await this.#connection.observeAllNodes(CLUSTER_STATUS_PATH);
      // The answers of the other nodes reach the detectors through the ordinary poll.
      for (const answer of answers.filter(({ via }) => missing.includes(via))) {
        const apart = hasQuorumWithout(polled, answer) && ({ hasOwnQuorum: true } as const);
        await this.#see({ ...answer, isOfMissingNode: true, ...apart });
      }
    } finally {
      this.#asking = undefined;
    }
  }
}

/** A node that has just joined has quorum too, but lists the polled one as online. */
function hasQuorumWithout(polled: string, { status, data }: Observation): boolean {
  if (status !== 200) return false;
  const { nodes, quorate } = readClusterStatus(data);
  return quorate === true && nodes.some(({ name, online }) => name === polled && !online);
}
