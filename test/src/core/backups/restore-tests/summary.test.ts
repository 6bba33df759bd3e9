import { expect, test } from 'vitest';
import { bootedGuestLines, type TestStanding } from '../../../../../src/core/backups/restore-tests/summary.ts';
import { DAY, toMs } from '../../../../../src/core/basics/time-units.ts';

const NOW = Date.UTC(2027, 0, 13);
const booted = (vmid: number, daysAgo: number, more = {}) =>
  ({ guest: { vmid, name: 'app' }, record: { bootedAt: NOW - toMs(daysAgo * DAY), ...more } }) as TestStanding;

test('the guests that count as booted are named, without those that have failed since or booted too long ago', () => {
  const others = [booted(102, 32), booted(103, 1, { failure: { why: 'it did not start' } })];
  expect(bootedGuestLines([booted(101, 31), ...others], NOW)).toEqual(['Booted from a backup: 101 app']);
  expect(bootedGuestLines(others, NOW)).toEqual([]);
});
