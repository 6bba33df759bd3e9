import { expect, test } from 'vitest';
import { findDestroyTime, type NumberHistory } from '../../../../handlers/storage/usage/destroyed.ts';

const task = (type: string, start: number, exit = 'OK') => ({ type, start, exit });

test.each<[string, Partial<NumberHistory>, number | undefined]>([
  ['nothing shows no destroy', {}, undefined],
  ['a task shows one', { tasks: [task('vzcreate', 1), task('vzdestroy', 5)] }, 5],
  ['so does a request', { destroyedByBot: [5] }, 5],
  ['a task that failed does not', { tasks: [task('qmdestroy', 5, 'locked')] }, undefined],
  ['nor a destroy before the next guest', { tasks: [task('qmdestroy', 5), task('qmrestore', 6)] }, undefined],
  ['nor one before an alert that misses the guest', { destroyedByBot: [5], seenAt: [6] }, undefined],
])('%s', (_, history, at) => {
  expect(findDestroyTime({ tasks: [], destroyedByBot: [], seenAt: [], ...history })).toBe(at);
});
