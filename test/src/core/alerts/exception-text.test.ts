import { expect, test } from 'vitest';
import { describeCoverage } from '../../../../src/core/alerts/exception-text.ts';

test.each([
  [true, 'all other problems, and whatever is still wrong at the end'],
  [false, 'all other problems, and any state that gets worse'],
])('the plan of a silence (with an end: %s) says what is no longer posted, and what still is', (hasEnd, posted) => {
  expect(describeCoverage({ vmid: 117 }, hasEnd)).toEqual({ hidden: 'alerts about guest 117', posted });
});
