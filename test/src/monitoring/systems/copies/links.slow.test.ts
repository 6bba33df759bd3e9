import { expect, test } from 'vitest';
import { known, titles } from './copies-driver.ts';

test('a copy stays known when all the snapshots that showed it are pruned', () => {
  const site = known();
  expect(titles(site.stalls(24 * 20)).at(-1)).toBe('goes-on: Copies STALLED to ovh3: 1 guest, for over 20 d');
});

test('a copy on the guest’s own node is none', () => {
  const site = known([101], 'ovh1');
  expect(site.standing).toBeUndefined();
  expect(site.report.copies?.guests[101]?.disks[0]?.isCopiedBeside).toBe(true);
});
