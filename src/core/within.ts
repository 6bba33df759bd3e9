import { type Clock, systemClock } from './clock.ts';

/** Gives undefined if the work takes longer, and lets it go on. The limit is for the network, so it runs in real time. */
export async function within<T>(ms: number, work: Promise<T>, clock: Clock = systemClock): Promise<T | undefined> {
  const timer = new AbortController();
  try {
    return await Promise.race([work, clock.wait(ms, timer.signal).then(() => undefined)]);
  } finally {
    timer.abort();
  }
}
