import { expect, test } from 'vitest';
import { ct, proposed, siteOf } from './surveyed-sites.ts';

test('a house rule is proposed only if every guest follows it', () => {
  const guests = [1, 1, 0].map((protection, n) => ct(100 + n, 'ip=dhcp', 'a', { onboot: 1, protection }));
  expect(proposed(siteOf(guests))['rules']).toBe('onboot');
});
