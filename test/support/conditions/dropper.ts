import { registerHooks } from 'node:module';
import { SWITCH, type Switch } from './instrument.ts';
import { readSources } from './notes.ts';

/** Loads the rewritten code in place of the files on disk, and drops one of its conditions on demand. */

const HANG_MS = 3000;
const MOST_CALLS = 100_000;

/** The mistakes that would have changed a condition since this was last cleared. */
export const decided = new Set<string>();
let active: string | undefined;
let calls = 0;

const decide: Switch = (mistake, forced, value) => {
  if (Boolean(value) === forced) return value;
  if (mistake !== active) {
    decided.add(mistake);
    return value;
  }
  if (++calls > MOST_CALLS) throw new Error('The test is in an endless loop');
  return forced;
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
  active = mistake;
  calls = 0;
  const hang = new Promise((_, reject) => AbortSignal.timeout(HANG_MS).addEventListener('abort', reject));
  const [{ status }] = await Promise.allSettled([Promise.race([Promise.try(runTest), hang])]);
  active = undefined;
  return status === 'fulfilled';
}

/** The mistakes that a test of this process has caught. They are not tried again. */
export const caught = new Set<string>();
