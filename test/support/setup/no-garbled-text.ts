import { afterAll, beforeEach, expect } from 'vitest';
import { takeGarbled } from '../platforms/garbled-text.ts';

const check = () =>
  expect(
    takeGarbled(),
    'texts for people that hold [object Object], undefined, NaN, NO_TITLE or a placeholder',
  ).toEqual([]);

// These run after the test's own hooks, so what a bot says while it is closed is not held against the next test.
beforeEach(({ onTestFinished }) => onTestFinished(check));
afterAll(check);
