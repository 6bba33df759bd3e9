import type { Clock } from '../../../src/core/clock.ts';

/** How often the bot looks at its deadlines, milliseconds. */
const TICK = 5000;

interface Waiter {
  readonly due: number;
  readonly ms: number;
  readonly end: () => void;
}

/** The bot's clock: it shows the time of the cluster, and who waits is woken when that has passed. */
export class BotClock implements Clock {
  readonly now: () => number;
  #waiters: Waiter[] = [];
  #ticked = Promise.withResolvers<void>();

  constructor(now: () => number) {
    this.now = now;
  }

  wait(ms: number, signal?: AbortSignal): Promise<void> {
    return new Promise((resolve) => {
      if (signal?.aborted) return resolve();
      const waiter = { due: this.now() + ms, ms, end: resolve };
      this.#waiters.push(waiter);
      signal?.addEventListener('abort', () => {
        this.#waiters = this.#waiters.filter((one) => one !== waiter);
        resolve();
      });
      if (ms === TICK) this.#ticked.resolve();
    });
  }

  /** Wakes everybody whose time has come, and waits until the bot has looked at all its deadlines. */
  async ticks(): Promise<void> {
    await this.#ticked.promise;
    const due = this.#waiters.filter((one) => one.due <= this.now());
    this.#waiters = this.#waiters.filter((one) => one.due > this.now());
    if (due.some(({ ms }) => ms === TICK)) this.#ticked = Promise.withResolvers();
    for (const { end } of due) end();
    await this.#ticked.promise;
  }

  /** For another bot on the same clock. */
  begins(): void {
    this.#ticked = Promise.withResolvers();
  }
}
