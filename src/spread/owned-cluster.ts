import { randomUUID } from 'node:crypto';
import { seldom } from '../core/clock.ts';
import { KeyedQueue } from '../core/keyed-queue.ts';
import type { News } from '../core/news.ts';
import type { Ownership } from '../core/spread.ts';
import type { Store } from '../core/store.ts';
import type { PollerParts } from '../monitoring/parts.ts';
import { Poller } from '../monitoring/poller.ts';
import { LOG_EDIT, LOG_LINES } from '../requests/messages.ts';
import { Alive } from '../runs/downtime.ts';
import type { RunnerParts, RunnerSide } from '../runs/parts.ts';
import { Runner } from '../runs/runner.ts';
import { Interrupted } from '../runs/step.ts';
import { Inbox } from './inbox.ts';
import { type Checked, newsAreRead, type ToLeader, type ToOwner, toLeader } from './letters.ts';
import { summaryOf } from './summaries.ts';

export interface OwnerParts extends Omit<PollerParts, 'onNews'>, Pick<RunnerParts, 'ssh'> {
  readonly side: Pick<RunnerSide, 'mayRunAgain' | 'nameOf'>;
  /** Reads the names that the leader has learnt: a run signs with them. */
  readonly loadNames: () => Promise<void>;
  readonly polls?: 'always' | 'by hand';
}

/** Milliseconds between two summaries, while there are no news. */
const PUBLISHED = 10_000;
const HANDED_OVER = 'the cluster is handed over; its next owner asks again';

/** Monitors one cluster and runs its requests, for as long as this bot has it. What people must see goes to the leader. */
export class OwnedCluster {
  readonly poller: Poller;
  readonly runner: Runner;
  readonly inbox: Inbox<ToOwner>;
  readonly #cluster: string;
  readonly #ownership: Ownership<Store>;
  readonly #parts: OwnerParts;
  /** Last checks that wait for the leader, by question; undefined ends the wait. */
  readonly #asked = new Map<string, (answer: Checked | undefined) => void>();
  /** By run: whether a line of its log would be shown by now. */
  readonly #showsLine = new Map<string, () => boolean>();
  readonly #writes = new KeyedQueue();
  readonly #stop = new AbortController();
  #published: ReturnType<typeof summaryOf>;
  #publishing: Promise<void> = Promise.resolve();
  #looked = false;
  #released: Promise<void> | undefined;

  constructor(cluster: string, ownership: Ownership<Store>, parts: OwnerParts) {
    this.#cluster = cluster;
    this.#ownership = ownership;
    this.#parts = parts;
    const clusters = new Map([...parts.clusters].filter(([name]) => name === cluster));
    const own = { ...parts, clusters, store: ownership.store };
    this.poller = new Poller({ ...own, onNews: (_, news) => this.#tell(news) });
    const side: RunnerSide = {
      mayRunAgain: async (...asked) => {
        // That a node was there again is known from incidents, which the leader writes.
        if (await newsAreRead(cluster, parts, this.#stop.signal)) return parts.side.mayRunAgain(...asked);
        throw new Interrupted(HANDED_OVER);
      },
      nameOf: parts.side.nameOf,
      lastCheck: ({ id }) => this.#lastCheck(id),
      changed: (run, line) => this.#changed(run, line),
      stepEnded: ({ id }, step, log) => this.#send({ kind: 'step-ended', run: id, step, log: log.slice(-LOG_LINES) }),
    };
    this.runner = new Runner({ ...own, side, cluster });
    this.inbox = new Inbox({ ...parts, store: ownership }, (_, letter) => this.#read(letter));
  }

  async start(): Promise<void> {
    const { store, clock, loadNames, polls, onBroken } = this.#parts;
    this.runner.absence = await new Alive(store, clock).absence();
    await loadNames();
    await this.#send({ kind: 'new-owner' });
    if (polls !== 'by hand') this.poller.start();
    this.#publishing = this.#keepPublishing().catch(onBroken);
  }

  get leaving(): boolean {
    return this.#released !== undefined;
  }

  /** Stores what was seen and where runs stand, and then frees the cluster. */
  release(): Promise<void> {
    this.#released ??= this.#release();
    return this.#released;
  }

  async #release(): Promise<void> {
    this.#stop.abort();
    for (const end of this.#asked.values()) end(undefined);
    await Promise.all([this.runner.stop(), this.inbox.stop(), this.#publishing]);
    await this.poller.stop();
    await this.#writes.settled();
    await this.#ownership.release();
  }

  async #read(letter: ToOwner): Promise<void> {
    if (letter.kind === 'webhook') await this.poller.hear(letter.observation);
    // An answer that the owner before asked for is too old to act on.
    else if (letter.kind === 'checked') this.#asked.get(letter.question)?.(letter.answer);
    // A leader writes no daily report before it has heard of a first look.
    else if (this.#looked) await this.#tell([]);
  }

  /** Waits also through a change of the leader: the next one finds the letter. */
  async #lastCheck(run: string): Promise<Checked> {
    const question = randomUUID();
    const { promise, resolve } = Promise.withResolvers<Checked | undefined>();
    this.#asked.set(question, resolve);
    if (this.#stop.signal.aborted) resolve(undefined);
    else await this.#send({ kind: 'check', run, question });
    const answer = await promise;
    this.#asked.delete(question);
    if (!answer) throw new Interrupted(HANDED_OVER);
    await this.#parts.loadNames();
    return answer;
  }

  async #changed(run: string, line?: string): Promise<void> {
    if (line === undefined) this.#showsLine.delete(run);
    else {
      const shows = this.#showsLine.get(run) ?? seldom(() => this.#parts.clock.now(), LOG_EDIT);
      this.#showsLine.set(run, shows);
      if (!shows()) return;
    }
    await this.#send({ kind: 'changed', run, line });
  }

  /** The summary goes first: tags and pools of guests say where an alert is posted. */
  async #tell(news: readonly News[]): Promise<void> {
    if (news.length === 0) this.#looked = true;
    await this.#publish();
    await this.#send({ kind: 'news', news });
  }

  #send(letter: ToLeader): Promise<void> {
    return this.#writes.run('letters', () => this.#ownership.send(...toLeader(this.#cluster, letter)));
  }

  async #keepPublishing(): Promise<void> {
    while (!this.#stop.signal.aborted) {
      await this.#publish();
      await this.#parts.clock.wait(PUBLISHED, this.#stop.signal);
    }
  }

  #publish(): Promise<void> {
    return this.#writes.run('summary', async () => {
      const now = summaryOf(this.poller, this.#cluster);
      if (!now) return;
      const guests = now.guests === this.#published?.guests ? undefined : now.guests;
      if (guests !== undefined || now.pulse !== this.#published?.pulse)
        await this.#ownership.publish(now.pulse, guests);
      this.#published = now;
    });
  }
}
