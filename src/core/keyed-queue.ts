/** Runs the work for one key in sequence, and the work for different keys in parallel. */
export class KeyedQueue {
  readonly #lastByKey = new Map<string, Promise<unknown>>();

  /** Starts `work` once all earlier work for this key has succeeded or failed, and returns its result. */
  async run<T>(key: string, work: () => Promise<T>): Promise<T> {
    const previous = this.#lastByKey.get(key) ?? Promise.resolve();
    const current = previous.then(work, work);
    this.#lastByKey.set(key, current);
    try {
      return await current;
    } finally {
      // If more work was queued in the meantime, that removes the entry when it ends.
      if (this.#lastByKey.get(key) === current) this.#lastByKey.delete(key);
    }
  }

  /** Resolves when all work has ended, including what was added in the meantime. */
  async settled(): Promise<void> {
    while (this.#lastByKey.size > 0) await Promise.allSettled(this.#lastByKey.values());
  }
}
