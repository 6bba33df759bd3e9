import { expect, test } from 'vitest';
import { backupCalendarPicture, lastBackupNights } from '../../../../src/core/backups/backup-calendar.ts';
import { advanceToNight, withNightResults } from '../../../../src/core/backups/backup-nights.ts';

const last = '2026-12-23';
const nothing = { last, guests: {} };

test('in the afternoon the picture ends with last night, and not with the one that begins', () => {
  const one = withNightResults(nothing, [{ vmid: 103, night: last, result: 'f' }]);
  expect(lastBackupNights(advanceToNight(one, '2026-12-24'), [{ vmid: 103 }]).last).toBe(last);
});

test('the worst come first, and the words tell the same as the picture', () => {
  const days = (result: 'f' | 'w' | 'x' | '-', vmid: number, ...nights: number[]) =>
    nights.map((day) => ({ vmid, night: `2026-12-${String(day).padStart(2, '0')}`, result }));
  const all = withNightResults(nothing, [
    ...days('f', 101, 21, 22, 23),
    ...days('w', 102, 2),
    ...days('f', 102, 21, 22, 23),
    ...days('x', 103, 2, 21, 22, 23),
    ...days('-', 104, 22, 23),
  ]);
  const guests = [101, 102, 103, 104, 105].map((vmid) => ({ vmid, name: `ct${vmid}` }));
  const { alt, left, rows } = backupCalendarPicture(lastBackupNights(all, guests));
  expect(rows.map(({ name }) => name)).toEqual(['103 ct103', '104 ct104', '102 ct102', '101 ct101', '105 ct105']);
  expect(left).toBe(0);
  expect(alt).toBe(
    'Backups of 5 guests, 24 Nov to 23 Dec. 103 ct103: FAILED 2 Dec, 21 Dec to 23 Dec. ' +
      '104 ct104: no backup 22 Dec to 23 Dec. 102 ct102: warnings 2 Dec. Fine as far as known: 1 guest. Not known: 1 guest.',
  );
});

test('of 2,500 guests the picture shows the worst and says how many it leaves out, in words that platforms take', () => {
  const guests = Array.from({ length: 2500 }, (_, n) => ({ vmid: 100 + n, name: `guest-${n}.openfoodfacts.org` }));
  const nights = Array.from({ length: 15 }, (_, n) => `2026-12-${String(23 - n).padStart(2, '0')}`);
  const results = guests.flatMap(({ vmid }) =>
    nights.map((night, n) => ({ vmid, night, result: vmid >= 2580 && n % 2 === 0 ? ('x' as const) : ('f' as const) })),
  );
  const { alt, left, rows } = backupCalendarPicture(lastBackupNights(withNightResults(nothing, results), guests));
  expect(rows).toHaveLength(20);
  expect(rows.every(({ nights: shown }) => shown.includes('x'))).toBe(true);
  expect(left).toBe(2480);
  expect(alt.length).toBeLessThan(1024);
  expect(alt).toContain('12 more guests not fine every night.');
});

const YEAR_END = '2026-12-31';

test.each([
  ['good nights', ' ff ', 'Fine as far as known: 1 guest.'],
  ['unknown nights', '  ', 'Not known: 1 guest.'],
  ['the worst trouble first', 'w-xx', 'web: FAILED 30 Dec to 31 Dec; no backup 29 Dec; warnings 28 Dec.'],
  ['a failure after good nights', 'ffx', 'web: FAILED 31 Dec.'],
  ['three failures', 'xfxfx', 'web: FAILED 27 Dec, 29 Dec, 31 Dec.'],
  ['the last three of five failures', 'xfxfxfxfx', 'web: FAILED 27 Dec, 29 Dec, 31 Dec, 2 times before.'],
])('the calendar describes %s', (_, nights, text) => {
  const { alt } = backupCalendarPicture({ last: YEAR_END, guests: [{ vmid: 100, name: 'web', nights }] });
  expect(alt).toBe(`Backups of 1 guest, 2 Dec to 31 Dec. ${text}`);
});

test.each([
  ['a recent failure before an older one', 'xf', 'fx', [101, 100]],
  ['a failure before a gap', '-', 'x', [101, 100]],
  ['a gap before a warning', 'w', '-', [101, 100]],
  ['a failure in the oldest night before none', 'f', 'x'.padEnd(30, 'f'), [101, 100]],
  ['equals by vmid', 'x', 'x', [100, 101]],
])('the calendar lists %s', (_, of100, of101, order) => {
  const { guests } = lastBackupNights({ last: YEAR_END, guests: { 100: of100, 101: of101 } }, [
    { vmid: 101 },
    { vmid: 100 },
  ]);
  expect(guests.map(({ vmid }) => vmid)).toEqual(order);
});

test('the calendar shows 30 nights, and a guest without a name by its vmid', () => {
  const picture = backupCalendarPicture(
    lastBackupNights({ last: YEAR_END, guests: { 100: 'x'.padEnd(31, 'f') } }, [{ vmid: 100 }]),
  );
  expect(picture).toMatchObject({ kind: 'backup-calendar', rows: [{ name: '100', nights: 'f'.repeat(30) }] });
});

test.each([
  [8, false],
  [9, true],
])('whether the description of %i troubled guests leaves some out: %s', (length, expected) => {
  const guests = Array.from({ length }, (_, vmid) => ({ vmid, name: 'web', nights: 'x' }));
  expect(backupCalendarPicture({ last: YEAR_END, guests }).alt.includes('more guest')).toBe(expected);
});
