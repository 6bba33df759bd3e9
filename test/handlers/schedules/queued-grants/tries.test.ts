import { expect, test } from 'vitest';
import { isTryDue } from '../../../../handlers/schedules/queued-grants/tries.ts';
import type { QueuedAccess } from '../../../../handlers/ssh/grants/queue.ts';

const MINUTE = 60_000;
const LAST = 1000 * MINUTE;

test('a queued change that was never tried is due at once', () => {
  expect(isTryDue('grant', undefined, LAST)).toBe(true);
});

test.each<[string, QueuedAccess['kind'], number | undefined, number]>([
  ['a grant waits half an hour', 'grant', LAST, 30],
  ['a removal waits a minute after its first try', 'revoke', LAST, 1],
  ['a removal of old keys waits a minute too', 'keys', LAST, 1],
  ['a removal waits a minute if its first try is not known', 'revoke', undefined, 1],
  ['a removal waits as long as its tries have taken', 'revoke', LAST - 8 * MINUTE, 8],
  ['a removal waits half an hour at most', 'revoke', LAST - 90 * MINUTE, 30],
])('before it is tried again, %s', (_, kind, since, minutes) => {
  const tries = { run: 'r1', at: LAST, since };
  expect(isTryDue(kind, tries, LAST + minutes * MINUTE - 1)).toBe(false);
  expect(isTryDue(kind, tries, LAST + minutes * MINUTE)).toBe(true);
});
