import type { Clock } from '../core/clock.ts';
import type { ClusterConnection } from '../core/cluster.ts';
import type { Observation } from '../core/news.ts';
import { readClusterStatus } from './detectors/ha/answers.ts';
import { STATUS } from './endpoints.ts';

/** Milliseconds between two questions while the same nodes are missing. */
const AGAIN = 20_000;

/**
 * A node that the others miss may still run: before anybody says that it is unreachable, every address is asked. That
 * is waited for once, since a dead address takes seconds; from then on it goes on alongside.
 */
export class MissingNodes {
  readonly #connection: Pick<ClusterConnection, 'lookEverywhere'>;
  readonly #clock: Clock;
  readonly #see: (answer: Observation) => Promise<void>;
  #missing = '';
  #askedAt = Number.NEGATIVE_INFINITY;
  #asking: Promise<void> | undefined;

  constructor(
    connection: Pick<ClusterConnection, 'lookEverywhere'>,
    clock: Clock,
    see: (answer: Observation) => Promise<void>,
  ) {
    this.#connection = connection;
    this.#clock = clock;
    this.#see = see;
  }

  /** `answer`: what one node says of all, before it is seen. */
  async asked({ status, data }: Observation): Promise<void> {
    if (status !== 200) return;
    const { nodes, quorate } = readClusterStatus(data);
    if (quorate !== true) return;
    const missing = nodes
      .filter(({ online }) => !online)
      .map(({ name }) => name)
      .join();
    const isNew = missing !== this.#missing;
    this.#missing = missing;
    if (missing === '') return;
    const since = this.#clock.now() - this.#askedAt;
    if (isNew || since < 0 || since >= AGAIN) this.#asking ??= this.#ask(missing.split(','));
    if (isNew) await this.#asking;
  }

  async #ask(missing: readonly string[]): Promise<void> {
    this.#askedAt = this.#clock.now();
    try {
      const answers = await this.#connection.lookEverywhere(STATUS);
      // What the others say is seen as ever.
      for (const answer of answers) if (missing.includes(answer.via)) await this.#see(answer);
    } finally {
      this.#asking = undefined;
    }
  }
}
