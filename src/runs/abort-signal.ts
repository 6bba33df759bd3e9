import type { Clock } from '../core/clock.ts';

/** Thrown when the bot stops while a step is under way. The journal holds what the next process needs. */
export class Interrupted extends Error {
  override readonly name = 'Interrupted';
}

const BOT_STOPS = 'the bot stops; the next start goes on from here';

export function throwIfInterrupted(signal: AbortSignal): void {
  if (signal.aborted) throw new Interrupted(BOT_STOPS);
}

/** Waits for `work`. Once the bot stops, it waits only `graceMs` longer and then throws Interrupted. */
export async function unlessInterrupted<T>(
  work: Promise<T>,
  { clock, signal }: { readonly clock: Clock; readonly signal: AbortSignal },
  graceMs = 0,
): Promise<T> {
  // Nobody waits for abandoned work, so its failure must not be an unhandled one. It ends when its connection is closed.
  work.catch(() => undefined);
  const interrupted = Promise.withResolvers<never>();
  interrupted.promise.catch(() => undefined);
  const onAbort = (): void => {
    const grace = graceMs > 0 ? clock.wait(graceMs) : Promise.resolve();
    void grace.then(() => interrupted.reject(new Interrupted(BOT_STOPS)));
  };
  signal.addEventListener('abort', onAbort, { once: true });
  if (signal.aborted) onAbort();
  try {
    return await Promise.race([work, interrupted.promise]);
  } finally {
    signal.removeEventListener('abort', onAbort);
  }
}
