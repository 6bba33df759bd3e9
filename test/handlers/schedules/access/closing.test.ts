import { expect, test } from 'vitest';
import {
  isPauseOver,
  nextPause,
  requestClosing,
  whyClosingFailed,
} from '../../../../handlers/schedules/access/closing.ts';
import type { ScheduleContext } from '../../../../src/core/commands/schedule.ts';

const [SECOND, MINUTE, DAY] = [1000, 60_000, 86_400_000];
const LAST = 100 * DAY;

test.each([
  ['lasts half a minute after the first try', 0, 30 * SECOND],
  ['lasts as long as all tries have taken', 8 * MINUTE, 8 * MINUTE],
  ['lasts a day at most', 9 * DAY, DAY],
])('the pause between closings %s', (_, triedFor, length) => {
  const pause = nextPause(nextPause(undefined, LAST - triedFor), LAST);
  expect(isPauseOver(pause, LAST + length - 1)).toBe(false);
  expect(isPauseOver(pause, LAST + length)).toBe(true);
});

// biome-ignore format: one case on each line
test.each<[string, Parameters<typeof requestClosing>[1], object, boolean]>([
  ['leaves the account open, and waits for no approval', { locks: false }, {}, true],
  ['locks the account where that is wanted', { locks: true }, { account: 'keep' }, true],
  ['may wait for an approval where that is allowed', { locks: false, nowOrNever: false }, {}, false],
])('a closing %s', async (_, terms, more, nowOrNever) => {
  const context = { requestCommand: async (...asked: unknown[]) => asked } as unknown as ScheduleContext;
  const asked = await requestClosing({ person: 'alice', vmid: 103 }, terms, context);
  expect(asked).toEqual(['ssh revoke', { person: 'alice', vmid: '103', ...more }, { nowOrNever }]);
});

test.each([
  ['has failed if its request has', 'r1', 'failed', 'the note'],
  ['has failed if its request has expired', 'r1', 'expired', 'the note'],
  ['has not failed if its request is done', 'r1', 'done', undefined],
  ['has not failed if another request has', 'r2', 'failed', undefined],
])('a closing %s', async (_, id, state, why) => {
  const context = { endedRequests: async () => [{ id, state, note: 'the note' }] } as unknown as ScheduleContext;
  expect(await whyClosingFailed(['r1'], 0, context)).toBe(why);
});
