import { expect, test } from 'vitest';
import { MAX_GUESTS_PER_REQUEST } from '../../../../../src/core/commands/guest-selection.ts';
import { setAsideOffers } from '../../../../../src/monitoring/conditions/twins/offers.ts';

test.each([
  [0, []],
  [2, [2]],
  [MAX_GUESTS_PER_REQUEST + 1, [MAX_GUESTS_PER_REQUEST]],
])('for %i copies, a button names at least one, and no more than a request takes', (count, named) => {
  const offers = setAsideOffers(
    Array.from({ length: count }, (_, index) => 100 + index),
    'Set aside',
    'prod',
  );
  expect(offers.map(({ options }) => String(options['vmid']).split(',').length)).toEqual(named);
});
