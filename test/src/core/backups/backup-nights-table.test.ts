import { expect, test } from 'vitest';
import { backupCalendarPicture, lastBackupNights } from '../../../../src/core/backups/backup-calendar.ts';
import { advanceToNight, backupNightOf, withNightResults } from '../../../../src/core/backups/backup-nights.ts';

const last = '2026-12-31';

test.each([
  ['11:59', '2026-12-01'],
  ['12:00', '2026-12-02'],
])('%s on 1 December is in the night of %s', (time, night) => {
  expect(backupNightOf(Date.parse(`2026-12-01T${time}+09:00`), 'Asia/Tokyo')).toBe(night);
});

test.each([
  ['a success after a failure is a warning', 'x', last, 'f', 'w'],
  ['two failures stay a failure', 'x', last, 'x', 'x'],
  ['a late backup fills a gap', '-', last, 'f', 'f'],
  ['a gap does not hide a failure', 'x', last, '-', 'x'],
  ['the 31st night back is kept', 'f', '2026-12-01', 'x', `x${' '.repeat(29)}f`],
  ['the 32nd night back is left out', 'f', '2026-11-30', 'x', 'f'],
  ['a coming night is left out', 'f', '2027-01-01', 'x', 'f'],
] as const)('%s', (_, before, night, result, after) => {
  const { guests } = withNightResults({ last, guests: { 100: before.padStart(31) } }, [{ vmid: 100, night, result }]);
  expect(guests[100]).toBe(after.padStart(31));
});

test.each([
  ['good nights', ' ff ', 'Fine as far as known: 1 guest.'],
  ['unknown nights', '  ', 'Not known: 1 guest.'],
  ['the worst trouble first', 'w-xx', 'web: FAILED 30 Dec to 31 Dec; no backup 29 Dec; warnings 28 Dec.'],
  ['a failure after good nights', 'ffx', 'web: FAILED 31 Dec.'],
  ['three failures', 'xfxfx', 'web: FAILED 27 Dec, 29 Dec, 31 Dec.'],
  ['the last three of five failures', 'xfxfxfxfx', 'web: FAILED 27 Dec, 29 Dec, 31 Dec, 2 times before.'],
])('the calendar describes %s', (_, nights, text) => {
  const { alt } = backupCalendarPicture({ last, guests: [{ vmid: 100, name: 'web', nights }] });
  expect(alt).toBe(`Backups of 1 guest, 2 Dec to 31 Dec. ${text}`);
});

test('an empty record begins with the present night', () => {
  expect(advanceToNight({ last: '', guests: {} }, last)).toEqual({ last, guests: {} });
});

test('a clock that is set back shifts no night', () => {
  const nights = { last, guests: { 100: 'fx' } };
  expect(advanceToNight(nights, '2026-12-30')).toEqual(nights);
});

test.each([
  ['a recent failure before an older one', 'xf', 'fx', [101, 100]],
  ['a failure before a gap', '-', 'x', [101, 100]],
  ['a gap before a warning', 'w', '-', [101, 100]],
  ['a failure in the oldest night before none', 'f', 'x'.padEnd(30, 'f'), [101, 100]],
  ['equals by vmid', 'x', 'x', [100, 101]],
])('the calendar lists %s', (_, of100, of101, order) => {
  const { guests } = lastBackupNights({ last, guests: { 100: of100, 101: of101 } }, [{ vmid: 101 }, { vmid: 100 }]);
  expect(guests.map(({ vmid }) => vmid)).toEqual(order);
});

test('the calendar shows 30 nights, and a guest without a name by its vmid', () => {
  const picture = backupCalendarPicture(
    lastBackupNights({ last, guests: { 100: 'x'.padEnd(31, 'f') } }, [{ vmid: 100 }]),
  );
  expect(picture).toMatchObject({ kind: 'backup-calendar', rows: [{ name: '100', nights: 'f'.repeat(30) }] });
});

test.each([
  [8, false],
  [9, true],
])('whether the description of %i troubled guests leaves some out: %s', (length, expected) => {
  const guests = Array.from({ length }, (_, vmid) => ({ vmid, name: 'web', nights: 'x' }));
  expect(backupCalendarPicture({ last, guests }).alt.includes('more guest')).toBe(expected);
});
