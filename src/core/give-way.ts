import { setImmediate as nextTurn } from 'node:timers/promises';

/** Milliseconds of work before people's commands get their turn. */
const AT_A_TIME = 3;

/** Work that says by `yield` where it may be interrupted. */
export type Stepwise<T> = Generator<void, T>;

export function inOneGo<T>(work: Stepwise<T>): T {
  let step = work.next();
  while (!step.done) step = work.next();
  return step.value;
}

export async function givingWay<T>(work: Stepwise<T>): Promise<T> {
  let begun = performance.now();
  for (let step = work.next(); ; step = work.next()) {
    if (step.done) return step.value;
    if (performance.now() - begun < AT_A_TIME) continue;
    await nextTurn();
    begun = performance.now();
  }
}

/** As `JSON.stringify` of plain data, a step for each member down to `depth`. Nobody may change it meanwhile. */
export function* stringified(value: unknown, depth: number): Stepwise<string> {
  if (depth === 0 || typeof value !== 'object' || value === null || Array.isArray(value)) return JSON.stringify(value);
  let members = '';
  for (const [key, member] of Object.entries(value)) {
    if (member !== undefined)
      members += `${members && ','}${JSON.stringify(key)}:${yield* stringified(member, depth - 1)}`;
    yield;
  }
  return `{${members}}`;
}
