import { expect, test } from 'vitest';
import { judgeOpenRequest } from '../../../src/restart/request-verdict.ts';

// biome-ignore format: this is a table
test.each([
  [{ isGapLong: true }, 'goes-on'],
  [{ isProvenOlder: true }, 'closed'],
  [{ tasks: 'awaited' }, 'waits'],
  [{ tasks: 'given-up' }, 'closed'],
  [{ tasks: 'awaited', wouldRun: false }, 'goes-on'],
  [{ card: 'no-answer' }, 'goes-on'],
  [{ card: 'no-answer', isGapLong: true }, 'waits'],
  [{ card: 'no-answer', isProvenOlder: true }, 'waits'],
  [{ card: 'unreadable', isGapLong: true }, 'goes-on'],
  [{ card: 'unreadable', isGapLong: true, needsCard: true }, 'closed'],
  [{ card: 'unreadable', needsCard: true }, 'closed'],
] as const)('with %o an open request %s', (evidence, expected) => {
  const verdict = judgeOpenRequest({ isProvenOlder: false, isGapLong: false, wouldRun: true, needsCard: false, card: 'agrees', tasks: 'read', ...evidence });
  expect(typeof verdict === 'string' ? verdict : 'closed').toBe(expected);
});
