import { expect, test } from 'vitest';
import { daysUntilSunday, mayDelete } from './last-copy.ts';

test.each([true, false])('a backup may be deleted only beside a sound one: %s', (isSound) => {
  expect(mayDelete([{ isSound }], false)).toBe(isSound);
});

test('a loop that has lost its end counts as caught', () => {
  expect(daysUntilSunday(5)).toBe(2);
});
