import { giveWay, pacer } from './give-way.ts';

/** Loops over long lists that give way. A short list is done in one go. */

/** For work of up to 0.2 ms each, such as asking policies or sending a call. */
const SLICE = 100;

/** `work` gets a slice at a time; its results are joined. */
export async function inSlices<T, R>(
  all: readonly T[],
  work: (some: readonly T[]) => readonly R[],
  size = SLICE,
): Promise<R[]> {
  // Making a long list has used up this turn.
  if (all.length > size) await giveWay();
  const pace = pacer();
  const done: R[] = [];
  for (let from = 0; from < all.length; from += size) {
    if (from > 0) await pace();
    done.push(...work(all.slice(from, from + size)));
  }
  return done;
}

/** As `Promise.all(all.map(work))`: none waits for the answer of another. */
export async function allInSlices<T, R>(all: readonly T[], work: (one: T) => Promise<R>): Promise<R[]> {
  const slices: Promise<R[]>[] = [];
  for (let from = 0; from < all.length; from += SLICE) {
    // Always: most of the work comes after its first `await`, where no pacer sees it.
    if (from > 0) await giveWay();
    slices.push(begun(Promise.all(all.slice(from, from + SLICE).map((one) => work(one)))));
  }
  return (await Promise.all(slices)).flat();
}

/** Thousands of questions at once would leave no room for anybody else's. */
const AT_ONCE = 50;

/** As `allInSlices`, with only so many under way. After a failure no more are begun. */
export async function fewAtOnce<T, R>(all: readonly T[], work: (one: T) => Promise<R>, most = AT_ONCE): Promise<R[]> {
  const done = new Array<R>(all.length);
  // One for all lanes: a lane that throws ends it.
  const waiting = eachInSlices([...all.keys()]);
  const lane = async () => {
    for await (const n of waiting) done[n] = await work(all[n]!);
  };
  await Promise.all(Array.from({ length: Math.min(most, all.length) }, lane));
  return done;
}

/** For work of a few milliseconds each. */
const SHORT_SLICE = 5;

export async function* eachInSlices<T>(all: readonly T[]): AsyncGenerator<T> {
  const pace = pacer();
  for (const [n, one] of all.entries()) {
    if (n >= SHORT_SLICE) await (n === SHORT_SLICE ? giveWay() : pace());
    yield one;
  }
}

/** Work that is begun now and awaited later, or never. Until then Node would take its failure for unhandled. */
export function begun<T>(work: Promise<T>): Promise<T> {
  work.catch(() => undefined);
  return work;
}
