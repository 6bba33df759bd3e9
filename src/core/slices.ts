import { setImmediate as nextTurn } from 'node:timers/promises';

/** Work on long lists, between whose slices other commands get their turn. A short list is done in one go. */

/** For work of up to 0.2 ms each, such as asking policies or sending a call. */
const SLICE = 100;

/** `work` gets a slice at a time; its results are joined. */
export async function inSlices<T, R>(
  all: readonly T[],
  work: (some: readonly T[]) => readonly R[],
  size = SLICE,
): Promise<R[]> {
  const done: R[] = [];
  for (let from = 0; from < all.length; from += size) {
    if (from > 0) await nextTurn();
    done.push(...work(all.slice(from, from + size)));
  }
  return done;
}

/** As `Promise.all(all.map(work))`: none waits for the answer of another. */
export async function allInSlices<T, R>(all: readonly T[], work: (one: T) => Promise<R>): Promise<R[]> {
  const begun = await inSlices(all, (some) => {
    const slice = Promise.all(some.map((one) => work(one)));
    // Thrown below; until then Node would take it for unhandled.
    slice.catch(() => undefined);
    return [slice];
  });
  return (await Promise.all(begun)).flat();
}

/** For work of a few milliseconds each. */
const SHORT_SLICE = 5;

/** Lets commands of people overtake a long list. Awaiting the store does not: SQLite answers within the same turn. */
export async function* eachInSlices<T>(all: readonly T[]): AsyncGenerator<T> {
  for (const [n, one] of all.entries()) {
    if (n > 0 && n % SHORT_SLICE === 0) await nextTurn();
    yield one;
  }
}
