import type { Clock } from '../../../src/core/clock.ts';

/** A clock turned by hand; `turn` lets everything that was due run. */
export function handClock(): Clock & { turn(ms: number): Promise<void>; waiting(): number } {
  let now = 0;
  const due: { at: number; wake: () => void }[] = [];
  return {
    now: () => now,
    wait: (ms, signal) =>
      new Promise((resolve) => {
        if (signal?.aborted) return resolve();
        due.push({ at: now + ms, wake: resolve });
        signal?.addEventListener('abort', () => resolve());
      }),
    async turn(ms) {
      now += ms;
      for (const one of due.splice(0)) one.at <= now ? one.wake() : due.push(one);
      await settled();
    },
    waiting: () => due.length,
  };
}

/** All promises that can settle without time passing have settled. */
export const settled = () => new Promise<void>((resolve) => setImmediate(resolve));

export const cut = () => Object.assign(new Error('read ECONNRESET'), { code: 'ECONNRESET' });
