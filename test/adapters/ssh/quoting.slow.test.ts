import { test } from 'vitest';
import { sweepSize } from '../../setup/extent.ts';
import { expectThrough } from '../../support/fakes/hostile-arguments.ts';

test('many hostile vectors go through sh and arrive as they were sent', () => {
  expectThrough(sweepSize(100_000));
});
