import { setImmediate as nextTurn } from 'node:timers/promises';

/** Milliseconds of work before people's commands get their turn. */
const AT_A_TIME = 1;

/** Lets commands of people overtake. Awaiting the store or a known answer does not: they come within the same turn. */
export async function giveWay(): Promise<void> {
  // After an answer from the network the first comes before sockets are read again.
  await nextTurn();
  await nextTurn();
}

/** For one long piece of work to call between its steps: gives way once it has had its time, else returns undefined. */
export function pacer(): () => Promise<void> | undefined {
  let begun = performance.now();
  const pause = async () => {
    await giveWay();
    begun = performance.now();
  };
  return () => (performance.now() - begun < AT_A_TIME ? undefined : pause());
}

/** Work that says by `yield` where it may be interrupted. */
export type Stepwise<T> = Generator<void, T>;

export function inOneGo<T>(work: Stepwise<T>): T {
  let step = work.next();
  while (!step.done) step = work.next();
  return step.value;
}

export async function givingWay<T>(work: Stepwise<T>): Promise<T> {
  const pace = pacer();
  for (let step = work.next(); ; step = work.next()) {
    if (step.done) return step.value;
    const pause = pace();
    if (pause) await pause;
  }
}
