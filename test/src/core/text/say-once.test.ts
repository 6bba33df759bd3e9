import { expect, test } from 'vitest';
import { sayOnce } from '../../../../src/core/text/say-once.ts';

test('sentences that differ only in the number of their guest are said once', () => {
  const texts = [100, 101].map((vmid) => ({
    guest: { vmid, name: 'web' },
    says: `Another cluster uses the number ${vmid}.`,
  }));
  expect(sayOnce(texts, 3)).toEqual(['100 web, 101 web: Another cluster uses the same number.']);
  expect(sayOnce(texts.slice(1), 3)).toEqual(['101 web: Another cluster uses the number 101.']);
});
