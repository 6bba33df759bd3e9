import { setImmediate as nextTurn } from 'node:timers/promises';

/** For work of a few milliseconds each. */
const AT_A_TIME = 5;

/** Lets commands of people overtake a long list. Awaiting the store does not: SQLite answers within the same turn. */
export async function* givingWay<T>(all: readonly T[]): AsyncGenerator<T> {
  for (const [n, one] of all.entries()) {
    if (n > 0 && n % AT_A_TIME === 0) await nextTurn();
    yield one;
  }
}
