import fc from 'fast-check';
import { expect, test } from 'vitest';
import { plainOrder } from '../../src/core/text/order.ts';

test('plain names have the same order without the collator as with it', () => {
  const { compare } = new Intl.Collator('en', { numeric: true });
  const part = fc.string({ unit: fc.constantFrom(...'-.0019abz'), maxLength: 6 });
  fc.assert(
    fc.property(part, part, part, (start, one, other) => {
      expect(plainOrder(start + one, start + other)).toBe(compare(start + one, start + other));
    }),
    { numRuns: 3000 },
  );
});
