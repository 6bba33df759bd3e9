import { EventEmitter } from 'node:events';

/** Wakes waiters whenever something changed on a platform, so that tests need no sleeps. */
export interface Changes {
  changed(): void;
  /** Resolves with the first truthy value of `look`; throws with `what` and `dump()` after `timeoutMs` of real time. */
  waitFor<T>(look: () => T | Promise<T>, what?: string, timeoutMs?: number): Promise<Truthy<T>>;
}

export type Truthy<T> = Exclude<T, false | 0 | '' | null | undefined>;

/** Milliseconds. A text that was changed on purpose fails in seconds with `BASCULE_TEST_WAIT=5000`. */
const PATIENCE = Number(process.env['BASCULE_TEST_WAIT'] ?? 120_000);

export function changes(dump: () => string): Changes {
  const emitter = new EventEmitter();
  emitter.setMaxListeners(0);
  return {
    changed: () => emitter.emit('change'),
    async waitFor(look, what = 'the condition', timeoutMs = PATIENCE) {
      const end = Date.now() + timeoutMs;
      for (;;) {
        const began = performance.now();
        const looking = look();
        const lookMs = performance.now() - began;
        const seen = await looking;
        if (seen) return seen as Truthy<typeof seen>;
        if (Date.now() > end) throw new Error(`waited ${timeoutMs} ms for ${what}; seen:\n${dump()}`);
        // Reading all cards of a long story forty times a second would leave the bot little of the process.
        await woken(emitter, Math.min(Math.max(25, 10 * lookMs), 200));
      }
    },
  };
}

/** The next change, or that time: predicates may also look at things that are not on the platform. */
function woken(emitter: EventEmitter, ms: number): Promise<void> {
  return new Promise((resolve) => {
    const done = () => {
      clearTimeout(timer);
      emitter.off('change', done);
      resolve();
    };
    const timer = setTimeout(done, ms);
    emitter.once('change', done);
  });
}
