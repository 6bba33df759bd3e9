import { expect, test } from 'vitest';
import { describeCoverage } from '../../../../src/core/alerts/exception-text.ts';

test.each([
  [true, 'typed', 'alerts about guest 117', /open now and gets worse, and whatever is still wrong at the end$/],
  [false, 'typed', 'alerts about guest 117', /^all other problems, and anything worse than now$/],
  [false, 'once', 'this alert, until the problem ends', /worse than now, and the same problem if it comes back$/],
  [true, 'regular', 'this alert, also when it happens again', /worse than now, a much longer absence, and .* the end$/],
] as const)(
  'the plan of a silence (with an end: %s, %s) says what is no longer posted, and what still is',
  (hasEnd, declared, hidden, posted) => {
    expect(describeCoverage({ vmid: 117 }, hasEnd, declared)).toEqual({
      hidden,
      posted: expect.stringMatching(posted),
    });
  },
);
