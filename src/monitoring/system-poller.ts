import type { ClusterConnection } from '../core/cluster.ts';
import { Failed } from '../core/failure.ts';
import type { Observation } from '../core/news.ts';
import { MINUTE, toMs, toSeconds } from '../core/time-units.ts';
import { askInOrder } from './ask-in-order.ts';
import type { ClusterMemory } from './cluster-memory.ts';
import { outcomeOfQuestion } from './detectors/unanswered/questions.ts';
import { askOutsideSystem } from './outside-systems.ts';
import type { PollerParts } from './poller-types.ts';
import { NODE_ANSWER_STATUS, nodeFailureAsAnswer, parseNodeQuestion } from './systems/readings.ts';
import type { SystemQuery } from './systems/system.ts';

/** Polls come a little early, so a question counts as due after this share of its interval. */
const NEARLY_DUE = 0.95;
/** Among this many questions, working out what is due costs more than asking it. So it is not done in every poll. */
const MANY_QUESTIONS = 500;
const PAUSE_AMONG_MANY_MS = toMs(28);
/** A question that got no answer is asked again within this many seconds, however seldom it is due. */
const RETRY_WITHIN = 30 * MINUTE;

/**
 * Asks the questions about systems such as Ceph or a SAN. They run beside the polls of the cluster, because a storage that
 * hangs must not hold up the news of a failover.
 */
export class SystemPoller {
  readonly #cluster: string;
  readonly #connection: ClusterConnection;
  readonly #parts: PollerParts;
  readonly #memory: ClusterMemory;
  /** For each endpoint, when it was last asked in epoch milliseconds, and the last round that wanted it. */
  readonly #asked = new Map<string, { at: number; wantedIn: number; hasFailed?: boolean }>();
  #round = 0;
  #roundAt = 0;
  /** Nodes and endpoints that have not answered yet. */
  readonly #busy = new Set<string>();
  readonly #running = new Set<Promise<void>>();
  #ended = false;

  constructor(cluster: string, connection: ClusterConnection, parts: PollerParts, memory: ClusterMemory) {
    this.#cluster = cluster;
    this.#connection = connection;
    this.#parts = parts;
    this.#memory = memory;
  }

  /** Starts to ask what is due, with one call for all questions to a node. It returns at once. */
  begin(doesApiAnswer: boolean): void {
    const calls = [...Map.groupBy(this.#takeDueQuestions(doesApiAnswer), targetOf)];
    if (calls.length === 0) return;
    for (const [target] of calls) this.#busy.add(target);
    const poll = this.#askAll(calls)
      // The next poll of the cluster meets the same error, and ends the bot if it must.
      .catch((error: unknown) =>
        this.#parts.log.error({ cluster: this.#cluster, error: String(error) }, 'the systems could not be read'),
      )
      .finally(() => this.#running.delete(poll));
    this.#running.add(poll);
  }

  async settled(): Promise<void> {
    await Promise.all(this.#running);
  }

  end(): void {
    this.#ended = true;
  }

  #takeDueQuestions(doesApiAnswer: boolean): SystemQuery[] {
    const now = this.#parts.clock.now();
    if (this.#asked.size > MANY_QUESTIONS && Math.abs(now - this.#roundAt) < PAUSE_AMONG_MANY_MS) return [];
    this.#roundAt = now;
    const due = new Map<string, SystemQuery>();
    const round = ++this.#round;
    for (const ask of this.#memory.systemQuestions()) {
      let last = this.#asked.get(ask.endpoint);
      if (!last) {
        last = { at: Number.NEGATIVE_INFINITY, wantedIn: round };
        this.#asked.set(ask.endpoint, last);
      }
      last.wantedIn = round;
      if (!doesApiAnswer && ask.endpoint.startsWith('/')) continue;
      const every = last.hasFailed ? Math.min(ask.every, RETRY_WITHIN) : ask.every;
      const isDue = now < last.at || now - last.at >= toMs(every) * NEARLY_DUE;
      if (isDue && !this.#busy.has(targetOf(ask))) due.set(ask.endpoint, ask);
    }
    for (const [endpoint, last] of this.#asked) {
      if (last.wantedIn !== round) this.#asked.delete(endpoint);
      else if (due.has(endpoint)) last.at = now;
    }
    return [...due.values()];
  }

  async #askAll(calls: readonly (readonly [string, readonly SystemQuery[]])[]): Promise<void> {
    await Promise.all(
      askInOrder(calls, ([target, asks]) => this.#askAndProcess(target, asks).finally(() => this.#busy.delete(target))),
    );
    if (this.#ended) return;
    await this.#memory.passTime();
    await this.#memory.publishNews();
  }

  async #askAndProcess(target: string, asks: readonly SystemQuery[]): Promise<void> {
    if (this.#ended) return;
    const answers = await this.#askTarget(target, asks);
    for (const answer of answers) {
      if (this.#ended) return;
      await this.#memory.see(answer);
      const asked = this.#asked.get(answer.endpoint);
      if (asked) asked.hasFailed = outcomeOfQuestion(answer) === 'unanswered';
    }
  }

  async #askTarget(target: string, asks: readonly SystemQuery[]): Promise<Observation[]> {
    if (target.startsWith('/')) return [await this.#connection.observe(target)];
    if (target.includes(':')) return askOutsideSystem(target, this.#cluster, this.#parts);
    return this.#askNode(target, asks);
  }

  async #askNode(node: string, asks: readonly SystemQuery[]): Promise<Observation[]> {
    const { clock, nodes } = this.#parts;
    const reader = nodes?.get(this.#cluster);
    if (!reader?.has(node)) return [];
    const originOf = ({ endpoint }: SystemQuery) => ({
      cluster: this.#cluster,
      at: toSeconds(clock.now()),
      via: 'ssh',
      endpoint,
    });
    try {
      const fieldsByQuestion = Object.fromEntries(asks.map((ask) => [questionNameOf(ask), ask.fields ?? {}]));
      const answers = await reader.systemFacts(node, fieldsByQuestion);
      return asks.map((ask) => {
        const answer = answers[questionNameOf(ask)] ?? { state: 'failed', why: 'the node left this question out' };
        const status = NODE_ANSWER_STATUS[answer.state];
        if (answer.state === 'ok') return { ...originOf(ask), status, data: answer.facts };
        return { ...originOf(ask), status, error: answer.why };
      });
    } catch (error) {
      if (!(error instanceof Failed)) throw error;
      const answer = nodeFailureAsAnswer(error);
      return asks.map((ask) => ({ ...originOf(ask), ...answer }));
    }
  }
}

/** The target is a node, or else the endpoint itself: a path of the API, or an outside system with a colon in its name. */
const targetOf = ({ endpoint }: SystemQuery): string => parseNodeQuestion(endpoint)?.node ?? endpoint;

function questionNameOf({ endpoint }: SystemQuery): string {
  const parsed = parseNodeQuestion(endpoint);
  if (!parsed) throw new Error(`${endpoint} is not a question to a node`);
  return parsed.question;
}
