import { type Clock, hasElapsed } from '../../core/clock.ts';

const MAX_LISTINGS = 50;
/** A failure is kept only for the next few keystrokes. */
const FAILURE_KEPT_MS = 5000;

/** Keeps what was read to suggest paths and versions of files, since each keystroke asks again. */
export class FileListings {
  readonly #clock: Clock;
  readonly #kept = new Map<string, { readonly at: number; keptMs: number; readonly answer: Promise<unknown> }>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** One key must always be read in the same way. */
  remembered<T>(key: string, keptMs: number, read: () => Promise<T>): Promise<T> {
    const now = this.#clock.now();
    const kept = this.#kept.get(key);
    if (kept && !hasElapsed(kept.keptMs, kept.at, now)) return kept.answer as Promise<T>;
    if (this.#kept.size >= MAX_LISTINGS) this.#kept.clear();
    const entry = { at: now, keptMs, answer: read() };
    entry.answer.catch(() => {
      entry.keptMs = FAILURE_KEPT_MS;
    });
    this.#kept.set(key, entry);
    return entry.answer;
  }
}
