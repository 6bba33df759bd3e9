import type { Clock } from '../core/clock.ts';
import { KeyedQueue } from '../core/keyed-queue.ts';
import type { Log } from '../core/log.ts';
import type { Address } from '../core/spread.ts';
import { LostLead, type Store } from '../core/store.ts';

export interface InboxParts {
  readonly store: Pick<Store, 'letters'>;
  readonly clock: Clock;
  readonly log: Log;
  readonly onBroken: (error: unknown) => void;
}

/** A letter that could not be dealt with is read again after this, milliseconds. */
const AGAIN = 10_000;

/** Reads the letters of each address in order, and forgets each once it was dealt with. */
export class Inbox<Letter> {
  readonly #parts: InboxParts;
  readonly #deal: (cluster: string, letter: Letter) => Promise<void>;
  readonly #turns = new KeyedQueue();
  /** Addresses whose next turn has not begun yet. */
  readonly #queued = new Set<string>();
  readonly #failedAt = new Map<string, number>();
  #stopped = false;

  constructor(parts: InboxParts, deal: (cluster: string, letter: Letter) => Promise<void>) {
    this.#parts = parts;
    this.#deal = deal;
  }

  /** Never rejects. */
  async read(address: Address): Promise<void> {
    const key = `${address.cluster}/${address.topic}`;
    if (this.#queued.has(key)) return;
    this.#queued.add(key);
    await this.#turns.run(key, () => this.#empty(key, address)).catch(this.#parts.onBroken);
  }

  /** Letters in hand are finished; the rest wait for the next reader. */
  async stop(): Promise<void> {
    this.#stopped = true;
    await this.#turns.settled();
  }

  async #empty(key: string, address: Address): Promise<void> {
    const { store, clock, log } = this.#parts;
    this.#queued.delete(key);
    if (Math.abs(clock.now() - (this.#failedAt.get(key) ?? Number.NEGATIVE_INFINITY)) < AGAIN) return;
    this.#failedAt.delete(key);
    while (!this.#stopped) {
      const letter = await store.letters.next(address);
      if (!letter) return;
      try {
        await this.#deal(address.cluster, letter.body as Letter);
      } catch (error) {
        if (error instanceof LostLead) throw error;
        // If it ended this process, it would end every one that takes over.
        log.error(
          { ...address, error: String((error as Error)?.stack ?? error) },
          'a message between bots could not be processed; it is kept',
        );
        this.#failedAt.set(key, clock.now());
        return;
      }
      await store.letters.forget(letter.id);
    }
  }
}
