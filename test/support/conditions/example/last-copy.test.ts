import { expect, test } from 'vitest';
import { mayDelete } from './last-copy.ts';

test.each([true, false])('a backup may be deleted only beside a sound one: %s', (isSound) => {
  expect(mayDelete([{ isSound }], false)).toBe(isSound);
});
