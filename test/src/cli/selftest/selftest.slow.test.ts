import { expect, test } from 'vitest';
import { runSelftest } from '../../../../src/cli/selftest/index.ts';
import { outputOf } from '../command-line.ts';

test('selftest --demo --dry-run shows the plan, and ends with 0', async () => {
  const { code, said } = await outputOf(runSelftest, {}, { demo: true, 'dry-run': true });
  expect([code, said]).toEqual([0, expect.stringMatching(/would do this:.*Nothing was changed/s)]);
});
