import { afterEach, beforeEach, expect, TestRunner } from 'vitest';
import { caught, cpuMs, decided, passesWith } from '../conditions/dropper.ts';
import { note } from '../conditions/notes.ts';

/**
 * For `npm run conditions`: after a quick test has passed, it runs again in the same process, without each condition
 * that decided in it. Only in this folder does a setup file surely run for each file of tests (fresh-setup.ts).
 */

const QUICK_MS = 150;
/** A mistake gets this long in each test file but that of its own code, so that large files of loose tests stay cheap. */
const MS_PER_MISTAKE = 100;

const hasWholeBot = () => process.getActiveResourcesInfo().includes('TCPServerWrap');
const isTestOf = (mistake: string, testFile: string) => testFile.startsWith(`test/${mistake.split('.ts:')[0]}.`);

// Golden files do not count, since `vitest -u` would accept the mistake.
const accept = () => ({ pass: true, message: () => '' });
expect.extend({ toMatchFileSnapshot: accept, toMatchSnapshot: accept, toMatchInlineSnapshot: accept });

const spentMs = new Map<string, number>();
let beganMs = 0;

beforeEach(() => {
  decided.clear();
  beganMs = cpuMs();
});

afterEach(async ({ task }) => {
  if (task.result?.state === 'fail') return note('failing', `${task.file.name}: ${task.name}`);
  const runTest = TestRunner.getTestFn(task);
  const hasTimeLeft = (mistake: string) =>
    isTestOf(mistake, task.file.name) || (spentMs.get(mistake) ?? 0) < MS_PER_MISTAKE;
  const mistakes = [...decided].filter((mistake) => !caught.has(mistake) && hasTimeLeft(mistake));

  let canRepeat = cpuMs() - beganMs < QUICK_MS && !hasWholeBot();
  for (const mistake of mistakes) {
    const fromMs = cpuMs();
    const fails = canRepeat && !(await passesWith(mistake, runTest));
    // A test that fails again without the mistake has used up something that it shares with others.
    if (fails) canRepeat = await passesWith(undefined, runTest);
    spentMs.set(mistake, (spentMs.get(mistake) ?? 0) + cpuMs() - fromMs);

    if (!canRepeat) note('not-repeated', mistake);
    else note(fails ? 'caught' : 'missed', mistake);
    if (canRepeat && fails) caught.add(mistake);
  }
});
