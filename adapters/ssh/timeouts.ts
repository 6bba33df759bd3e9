import type { Clock } from '../../src/core/clock.ts';

interface Timeout {
  at: number;
  readonly ms: number;
  readonly onTimeout: () => void;
}

/**
 * Keeps many timeouts on one sleep of the clock. Nearly all of them are cancelled within milliseconds, and cancelling a
 * sleep costs more than the rest of a request. A sleep is never cut short: when it ends, it fires what is due, and
 * starts another sleep if any timeout is left.
 */
export class Timeouts {
  readonly #clock: Clock;
  readonly #timeouts = new Set<Timeout>();
  readonly #closing = new AbortController();
  /** When each sleep that is under way ends. */
  readonly #sleeps = new Set<number>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Calls `onTimeout` once after `ms`. Returns the function that cancels it. */
  set(ms: number, onTimeout: () => void): () => void {
    const timeout = { at: this.#clock.now() + ms, ms, onTimeout };
    this.#timeouts.add(timeout);
    this.#sleepUntil(timeout.at);
    return () => {
      this.#timeouts.delete(timeout);
    };
  }

  /** Cancels all timeouts, and ignores later ones. */
  close(): void {
    this.#timeouts.clear();
    this.#closing.abort();
  }

  #sleepUntil(at: number): void {
    if (this.#closing.signal.aborted) return;
    for (const sleep of this.#sleeps) if (sleep <= at) return;
    this.#sleeps.add(at);
    void this.#clock.wait(at - this.#clock.now(), this.#closing.signal).then(() => {
      this.#sleeps.delete(at);
      this.#fireDue();
    });
  }

  #fireDue(): void {
    const now = this.#clock.now();
    let next = Number.POSITIVE_INFINITY;
    for (const timeout of [...this.#timeouts]) {
      // After the clock was set back, a timeout begins anew instead of waiting for its old time.
      timeout.at = Math.min(timeout.at, now + timeout.ms);
      if (timeout.at > now) next = Math.min(next, timeout.at);
      else if (this.#timeouts.delete(timeout)) timeout.onTimeout();
    }
    if (next < Number.POSITIVE_INFINITY) this.#sleepUntil(next);
  }
}
