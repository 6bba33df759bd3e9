import type { BasicParts } from '../config/basic-parts.ts';
import { toMs } from '../core/basics/time-units.ts';
import type { LetterAddress } from '../core/store/spread.ts';
import { LostLead, type Store } from '../core/store/store.ts';
import { KeyedQueue } from '../core/waiting/keyed-queue.ts';

export interface InboxParts extends Pick<BasicParts, 'clock' | 'log' | 'onBroken'> {
  readonly store: Pick<Store, 'letters'>;
}

/** A letter that could not be handled is read again after this time. */
const RETRY_MS = toMs(10);

/** Reads the letters of each address in order, and deletes each once it has been handled. */
export class Inbox<Letter> {
  readonly #parts: InboxParts;
  readonly #handle: (cluster: string, letter: Letter) => Promise<void>;
  readonly #queue = new KeyedQueue();
  /** A read of these addresses is queued and has not begun yet. */
  readonly #queued = new Set<string>();
  readonly #failedAt = new Map<string, number>();
  #stopped = false;

  constructor(parts: InboxParts, handle: (cluster: string, letter: Letter) => Promise<void>) {
    this.#parts = parts;
    this.#handle = handle;
  }

  /** It never rejects: errors go to `onBroken`. */
  async read(address: LetterAddress): Promise<void> {
    const key = `${address.cluster}/${address.topic}`;
    if (this.#queued.has(key)) return;
    this.#queued.add(key);
    await this.#queue.run(key, () => this.#drain(key, address)).catch(this.#parts.onBroken);
  }

  /** Letters that are being handled are finished. The rest wait for the next reader. */
  async stop(): Promise<void> {
    this.#stopped = true;
    await this.#queue.settled();
  }

  async #drain(key: string, address: LetterAddress): Promise<void> {
    const { store, clock, log } = this.#parts;
    this.#queued.delete(key);
    const failedAt = this.#failedAt.get(key);
    if (failedAt !== undefined && Math.abs(clock.now() - failedAt) < RETRY_MS) return;
    this.#failedAt.delete(key);
    while (!this.#stopped) {
      const letter = await store.letters.next(address);
      if (!letter) return;
      try {
        await this.#handle(address.cluster, letter.body as Letter);
      } catch (error) {
        if (error instanceof LostLead) throw error;
        // A letter that ended this process would also end every process that takes over.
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
