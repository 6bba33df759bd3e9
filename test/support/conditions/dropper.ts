import { registerHooks } from 'node:module';
import { SWITCH, type Switch } from './instrument.ts';
import { readSources } from './notes.ts';

/** Loads the rewritten code in place of the files on disk, and drops one of its conditions on demand. */

const HANG_MS = 3000;
/** Only tests that are much quicker than this are repeated. */
const ENDLESS_CPU_MS = 500;
/** Reading the CPU time costs more than a condition does. */
const CALLS_PER_READING = 100;

export const cpuMs = (): number => process.threadCpuUsage().user / 1000;

/** The mistakes that would have changed a condition since this was last cleared. */
export const decided = new Set<string>();
let trial: { readonly mistake: string | undefined; readonly untilMs: number; isEndless?: true } | undefined;
let calls = 0;

/** No timer fires in an endless loop, so any condition that it passes has to end it. */
function stopEndlessLoop(): void {
  if (trial && ++calls % CALLS_PER_READING === 0 && cpuMs() > trial.untilMs) trial.isEndless = true;
  if (trial?.isEndless) throw new Error('The test is in an endless loop');
}

const decide: Switch = (mistake, forced, value) => {
  stopEndlessLoop();
  if (Boolean(value) === forced) return value;
  decided.add(mistake);
  return mistake === trial?.mistake ? forced : value;
};
Reflect.set(globalThis, SWITCH, decide);

const sources = readSources();
registerHooks({
  load(url, context, next) {
    const loaded = next(url, context);
    const source = sources[url];
    return source === undefined ? loaded : { ...loaded, source };
  },
});

/** Whether a test passes with this mistake, or with none. One that hangs has failed. */
export async function passesWith(mistake: string | undefined, runTest: () => unknown): Promise<boolean> {
  trial = { mistake, untilMs: cpuMs() + ENDLESS_CPU_MS };
  const hang = new Promise((_, reject) => AbortSignal.timeout(HANG_MS).addEventListener('abort', reject));
  const [{ status }] = await Promise.allSettled([Promise.race([Promise.try(runTest), hang])]);
  trial = undefined;
  return status === 'fulfilled';
}

/** The mistakes that a test of this process has caught. They are not tried again. */
export const caught = new Set<string>();
