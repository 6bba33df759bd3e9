import { expect, test } from 'vitest';
import { readGrantsAndLocks } from '../../../../handlers/ssh/grants/grants-and-locks.ts';
import { granted } from '../../../support/commands/fake-access.ts';
import { scheduleOf } from '../scenario.ts';

test.each([
  ['approved', true],
  ['running', true],
  ['undoing', true],
  ['in-doubt', true],
  ['done', false],
] as const)('a guest whose request is %s is busy: %s', async (state, expected) => {
  const request = { plan: { cluster: 'off', locks: ['guest/off/103'] } };
  const { isBusy, grants } = await readGrantsAndLocks({
    ...scheduleOf({ grants: [{}, { cluster: 'other' }] }),
    requests: async (states) => (states?.includes(state) ? [request as never] : []),
  });
  expect([isBusy(103), isBusy(117)]).toEqual([expected, false]);
  expect([...grants]).toEqual([[103, [granted()]]]);
});
