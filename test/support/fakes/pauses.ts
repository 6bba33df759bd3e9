type Signals = readonly (AbortSignal | undefined)[];

/** A process that never rests still sees the bot's next round. */
const LONGEST_REST_MS = 400;
const SHORTEST_TIMER_MS = 10;

/** Any of the signals ends the pause early. */
export const pause = (ms: number, ...signals: Signals): Promise<void> => pauseWhile(ms, () => 0, signals);

/** How long a bot waits between two rounds (src/bot.ts). */
const ROUND_MS = 5000;

/** Stands in for a bot's wait of five seconds or more. What watches over a run keeps its pace on a busy machine too. */
export function longPause(asked: number, ms: number, ...signals: Signals): Promise<void> {
  return asked === ROUND_MS ? rest(ms, ...signals) : pause(ms, ...signals);
}

/**
 * Ends when this process has had nothing to do for that long in all. A test that waits for the bot's next round gets
 * it as soon as after a pause. One that computes, or waits for a busy core, does not pay for rounds that find nothing.
 */
function rest(ms: number, ...signals: Signals): Promise<void> {
  const restedAt = performance.nodeTiming.idleTime + ms;
  const latest = performance.now() + LONGEST_REST_MS;
  const msLeft = () => Math.min(restedAt - performance.nodeTiming.idleTime, latest - performance.now());
  return pauseWhile(ms, msLeft, signals);
}

function pauseWhile(firstMs: number, msLeft: () => number, signals: Signals): Promise<void> {
  return new Promise((resolve) => {
    if (signals.some((signal) => signal?.aborted)) return resolve();
    const end = () => {
      clearTimeout(timer);
      for (const signal of signals) signal?.removeEventListener('abort', end);
      resolve();
    };
    const endOrGoOn = () => {
      const left = msLeft();
      if (left < SHORTEST_TIMER_MS) end();
      else timer = setTimeout(endOrGoOn, Math.ceil(left));
    };
    let timer = setTimeout(endOrGoOn, firstMs);
    for (const signal of signals) signal?.addEventListener('abort', end);
  });
}
