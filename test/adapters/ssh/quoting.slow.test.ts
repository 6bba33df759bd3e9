import { test } from 'vitest';
import { expectThrough } from '../../support/fakes/hostile-arguments.ts';

test('100,000 hostile vectors go through sh and arrive as they were sent', () => {
  expectThrough(100_000);
});
