import { MINUTE, toMs } from './time-units.ts';

/** The bot takes all time from here, so that tests can move it by hand. */
export interface Clock {
  /** Milliseconds since the epoch. */
  now(): number;
  /** Resolves after `ms`, or as soon as `signal` aborts. It never rejects. */
  wait(ms: number, signal?: AbortSignal): Promise<void>;
}

/**
 * Makes a function that returns true at most once in `intervalMs`. It guards log lines that an outsider could cause by
 * the thousand.
 */
export function createThrottle(now: () => number, intervalMs = toMs(MINUTE)): () => boolean {
  let lastAt = Number.NEGATIVE_INFINITY;
  return () => {
    // The distance counts in both directions, so that a clock that was put back does not silence the log.
    if (Math.abs(now() - lastAt) < intervalMs) return false;
    lastAt = now();
    return true;
  };
}

/** The machine's own time. */
export const systemClock: Clock = {
  now: () => Date.now(),
  wait: (ms, signal) =>
    new Promise((resolve) => {
      if (signal?.aborted) return resolve();
      const end = () => {
        clearTimeout(timer);
        signal?.removeEventListener('abort', end);
        resolve();
      };
      const timer = setTimeout(end, ms);
      signal?.addEventListener('abort', end, { once: true });
    }),
};
