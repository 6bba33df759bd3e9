import type { ClusterConnection } from '../core/cluster.ts';
import { Failed } from '../core/failure.ts';
import type { Observation } from '../core/news.ts';
import { ANSWERED, nodeQuestion } from './detectors/systems/readings.ts';
import type { Ask } from './detectors/systems/system.ts';
import { inTurn } from './in-turn.ts';
import type { ClusterMemory } from './memory.ts';
import { lookOutside } from './outside-looks.ts';
import type { PollerParts } from './parts.ts';

/** Looks come a little early, and must not miss what is nearly due. */
const NEARLY = 0.95;
/** Working out what is due among so many questions costs more than asking it, so it is done less often than each look. */
const MANY = 500;
const PAUSE_AMONG_MANY = 28_000;

/** What the systems want to know is asked beside the looks at the cluster: storage that hangs must not hold up a failover's news. */
export class SystemLooks {
  readonly #cluster: string;
  readonly #connection: ClusterConnection;
  readonly #parts: PollerParts;
  readonly #seen: ClusterMemory;
  /** By endpoint: when, in epoch milliseconds, and the last round that wanted it. */
  readonly #asked = new Map<string, { at: number; wantedIn: number }>();
  #round = 0;
  #roundAt = 0;
  /** Nodes and endpoints that have not answered yet. */
  readonly #busy = new Set<string>();
  readonly #looks = new Set<Promise<void>>();
  #ended = false;

  constructor(cluster: string, connection: ClusterConnection, parts: PollerParts, seen: ClusterMemory) {
    this.#cluster = cluster;
    this.#connection = connection;
    this.#parts = parts;
    this.#seen = seen;
  }

  /** Asks what is due, all of one node in one call; returns at once. */
  begin(): void {
    const calls = [...Map.groupBy(this.#due(), targetOf)];
    if (calls.length === 0) return;
    for (const [target] of calls) this.#busy.add(target);
    const look = this.#look(calls)
      // The round that follows meets the same trouble, and ends the bot if it must.
      .catch((error: unknown) =>
        this.#parts.log.error({ cluster: this.#cluster, error: String(error) }, 'the systems could not be read'),
      )
      .finally(() => this.#looks.delete(look));
    this.#looks.add(look);
  }

  async settled(): Promise<void> {
    await Promise.all(this.#looks);
  }

  end(): void {
    this.#ended = true;
  }

  #due(): Ask[] {
    const now = this.#parts.clock.now();
    if (this.#asked.size > MANY && Math.abs(now - this.#roundAt) < PAUSE_AMONG_MANY) return [];
    this.#roundAt = now;
    const due = new Map<string, Ask>();
    const round = ++this.#round;
    for (const ask of this.#seen.asks()) {
      const known = this.#asked.get(ask.endpoint);
      const last = known ?? { at: Number.NEGATIVE_INFINITY, wantedIn: round };
      if (!known) this.#asked.set(ask.endpoint, last);
      last.wantedIn = round;
      const isDue = now < last.at || now - last.at >= ask.every * 1000 * NEARLY;
      if (isDue && !this.#busy.has(targetOf(ask))) due.set(ask.endpoint, ask);
    }
    this.#asked.forEach((last, endpoint) => {
      if (last.wantedIn !== round) this.#asked.delete(endpoint);
      else if (due.has(endpoint)) last.at = now;
    });
    return [...due.values()];
  }

  async #look(calls: readonly (readonly [string, readonly Ask[]])[]): Promise<void> {
    await Promise.all(
      inTurn(calls, ([target, asks]) => this.#call(target, asks).finally(() => this.#busy.delete(target))),
    );
    if (this.#ended) return;
    await this.#seen.pass();
    await this.#seen.tell();
  }

  async #call(target: string, asks: readonly Ask[]): Promise<void> {
    if (this.#ended) return;
    const answers = await this.#answers(target, asks);
    for (const answer of answers) if (!this.#ended) await this.#seen.see(answer);
  }

  async #answers(target: string, asks: readonly Ask[]): Promise<Observation[]> {
    if (target.startsWith('/')) return [await this.#connection.look(target)];
    return target.includes(':') ? lookOutside(target, this.#cluster, this.#parts) : this.#ofNode(target, asks);
  }

  async #ofNode(node: string, asks: readonly Ask[]): Promise<Observation[]> {
    const { clock, nodes } = this.#parts;
    const reader = nodes?.get(this.#cluster);
    if (!reader?.has(node)) return [];
    const questionOf = ({ endpoint }: Ask) => nodeQuestion(endpoint)!.question;
    const about = ({ endpoint }: Ask) => ({ cluster: this.#cluster, at: clock.now() / 1000, via: 'ssh', endpoint });
    try {
      const answers = await reader.systemFacts(
        node,
        Object.fromEntries(asks.map((ask) => [questionOf(ask), ask.fields ?? {}])),
      );
      return asks.map((ask) => {
        const answer = answers[questionOf(ask)] ?? { state: 'failed', why: 'the node left this question out' };
        return {
          ...about(ask),
          status: ANSWERED[answer.state],
          ...(answer.state === 'ok' ? { data: answer.facts } : { error: answer.why }),
        };
      });
    } catch (error) {
      if (!(error instanceof Failed)) throw error;
      const { kind, why, next } = error.failure;
      const said =
        kind === 'forbidden' || kind === 'bad-input'
          ? { status: ANSWERED.refused, error: `${why}: ${next}` }
          : { status: ANSWERED.unreachable, error: why };
      return asks.map((ask) => ({ ...about(ask), ...said }));
    }
  }
}

const targetOf = ({ endpoint }: Ask): string => nodeQuestion(endpoint)?.node ?? endpoint;
