import { test } from 'vitest';
import { expectThrough } from '../../support/fakes/hostile-arguments.ts';
import { sweepSize } from '../../support/setup/extent.ts';

test('many hostile vectors go through sh and arrive as they were sent', () => {
  expectThrough(sweepSize(100_000));
});
