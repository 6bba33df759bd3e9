import { expect, test } from 'vitest';
import { backupCalendarPicture, lastBackupNights } from '../../../../src/core/backups/backup-calendar.ts';
import { advanceToNight, backupNightOf, withNightResults } from '../../../../src/core/backups/backup-nights.ts';

/** Nights of backups, as the calendar shows them. */

const last = '2026-12-23';
const nothing = { last, guests: {} };
const at = (time: string) => Date.parse(`${time}+01:00`);

test('a night lasts from noon to noon by the clock of the cluster, and is called after its morning', () => {
  const zone = 'Europe/Paris';
  expect(backupNightOf(at('2026-12-22T12:00'), zone)).toBe('2026-12-23');
  expect(backupNightOf(at('2026-12-23T02:00'), zone)).toBe('2026-12-23');
  expect(backupNightOf(at('2026-12-23T11:59'), zone)).toBe('2026-12-23');
  expect(backupNightOf(at('2026-12-23T12:00'), zone)).toBe('2026-12-24');
});

test('what failed and was made again, or failed on one of two storages, is there with a warning', () => {
  const night = (...results: ('f' | 'w' | 'x' | '-')[]) =>
    withNightResults(
      nothing,
      results.map((result) => ({ vmid: 103, night: last, result })),
    ).guests[103]?.at(-1);
  expect(night('x', 'f')).toBe('w');
  expect(night('f', 'x')).toBe('w');
  expect(night('x', 'x')).toBe('x');
  expect(night('-', 'f')).toBe('f');
  expect(night('f', '-')).toBe('f');
});

test('a night moves to the left each day and is forgotten after a month', () => {
  const one = withNightResults(nothing, [{ vmid: 103, night: last, result: 'x' }]);
  const shown = (day: string) => lastBackupNights(advanceToNight(one, day), [{ vmid: 103 }]).guests[0]!.nights;
  expect(shown('2026-12-24')).toBe(`${' '.repeat(29)}x`);
  expect(shown('2026-12-25')).toBe(`${' '.repeat(28)}x `);
  expect(shown('2027-01-22')).toBe(`x${' '.repeat(29)}`);
  expect(advanceToNight(one, '2027-01-23').guests).toEqual({});
  expect(withNightResults(nothing, [{ vmid: 103, night: '2026-11-01', result: 'f' }]).guests).toEqual({});
});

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
