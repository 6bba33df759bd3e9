import { afterAll, beforeEach, expect, inject } from 'vitest';

/** Runs before each test file of `npm run mutate`. It turns mutants on and off, and notes which ones each test reaches. */

export interface Switches {
  /** The mutants whose places are noted. */
  readonly watched: readonly string[];
  /** These are on from the start of the process. */
  readonly always: readonly string[];
  /** By test file, the mutant that is on during the first try of each test. A second try without it is the control. */
  readonly firstTry: Readonly<Record<string, string>>;
}

declare module 'vitest' {
  interface ProvidedContext {
    switches: Switches;
  }
  interface TaskMeta {
    /** The watched mutants that a test has reached. On a file, those that were reached outside its tests. */
    reached?: string[];
  }
}

/** A mutant may make a loop endless, which no timer can stop. So the clock is read after so many switches or turns. */
const CALLS_PER_LOOK = 10_000;
/** Loading a file and its hooks have this long. */
const OUTSIDE_TESTS_MS = 300_000;
const now = performance.now.bind(performance);

const { watched, always, firstTry } = inject('switches');
const ownMutant = firstTry[expect.getState().testPath ?? ''];
const isWatched = new Set(watched);
const outsideTests = new Set<string>();
let reached = outsideTests;
let active = new Set(always);
let calls = 0;
let deadline = now() + OUTSIDE_TESTS_MS;

function stopEndlessLoop(): void {
  if (++calls % CALLS_PER_LOOK === 0 && now() > deadline) throw new Error('The test is in an endless loop');
}

// The instrumented code calls these. Stryker's own versions know only one active mutant at a time.
Object.assign(globalThis, {
  stopEndlessLoop,
  stryCov_9fa48: () => undefined,
  stryMutAct_9fa48(id: string): boolean {
    if (isWatched.has(id)) reached.add(id);
    stopEndlessLoop();
    return active.has(id);
  },
});

// Golden files do not count, since `vitest -u` would accept the mistake. This also keeps them from being written.
const accept = () => ({ pass: true, message: () => '' });
expect.extend({ toMatchFileSnapshot: accept, toMatchSnapshot: accept, toMatchInlineSnapshot: accept });

let hasFailed = false;

beforeEach(({ task, skip, onTestFailed, onTestFinished }) => {
  const isFirstTry = !task.result?.retryCount;
  if (hasFailed && isFirstTry && ownMutant) skip();
  reached = new Set(task.meta.reached);
  deadline = now() + task.timeout;
  if (ownMutant && isFirstTry) active = new Set([ownMutant]);
  onTestFailed(() => {
    hasFailed = true;
  });
  onTestFinished(() => {
    task.meta.reached = [...reached];
    reached = outsideTests;
    deadline = now() + OUTSIDE_TESTS_MS;
    active = new Set(always);
  });
});

// biome-ignore lint/correctness/noEmptyPattern: Vitest reads the names of fixtures from this pattern.
afterAll(({}, file) => {
  file.meta.reached = [...outsideTests];
});
