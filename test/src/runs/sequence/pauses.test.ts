import { expect, test } from 'vitest';
import { lastStepHasWaited, secondsSinceLastStep } from '../../../../src/runs/sequence/pauses.ts';
import { row } from '../scripted.ts';

test.each([
  [[], undefined, false],
  [
    [
      { startedAt: 0, endedAt: 1000 },
      { startedAt: 80_000, endedAt: 90_000 },
    ],
    10,
    false,
  ],
  [[{ startedAt: 79_999, endedAt: 99_000 }], 1, true],
  [[{ startedAt: 50_000 }], 50, true],
  [[{ startedAt: 200_000 }], 0, false],
])('at 100 s, a run with the steps %j has stood for %s s, and has waited: %s', (times, seconds, hasWaited) => {
  const rows = times.map((more, n) => row(n, more));
  expect([secondsSinceLastStep(rows, 100_000), lastStepHasWaited(rows, 100_000)]).toEqual([seconds, hasWaited]);
});
