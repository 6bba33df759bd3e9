import { expect, test } from 'vitest';
import { lastBackupNights } from '../../../../src/core/backups/backup-calendar.ts';
import { advanceToNight, backupNightOf, withNightResults } from '../../../../src/core/backups/backup-nights.ts';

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

const YEAR_END = '2026-12-31';

test.each([
  ['11:59', '2026-12-01'],
  ['12:00', '2026-12-02'],
])('%s on 1 December is in the night of %s', (time, night) => {
  expect(backupNightOf(Date.parse(`2026-12-01T${time}+09:00`), 'Asia/Tokyo')).toBe(night);
});

test.each([
  ['a success after a failure is a warning', 'x', YEAR_END, 'f', 'w'],
  ['two failures stay a failure', 'x', YEAR_END, 'x', 'x'],
  ['a late backup fills a gap', '-', YEAR_END, 'f', 'f'],
  ['a gap does not hide a failure', 'x', YEAR_END, '-', 'x'],
  ['the 31st night back is kept', 'f', '2026-12-01', 'x', `x${' '.repeat(29)}f`],
  ['the 32nd night back is left out', 'f', '2026-11-30', 'x', 'f'],
  ['a coming night is left out', 'f', '2027-01-01', 'x', 'f'],
] as const)('%s', (_, before, night, result, after) => {
  const { guests } = withNightResults({ last: YEAR_END, guests: { 100: before.padStart(31) } }, [
    { vmid: 100, night, result },
  ]);
  expect(guests[100]).toBe(after.padStart(31));
});

test('an empty record begins with the present night', () => {
  expect(advanceToNight({ last: '', guests: {} }, YEAR_END)).toEqual({ last: YEAR_END, guests: {} });
});

test('a clock that is set back shifts no night', () => {
  const nights = { last: YEAR_END, guests: { 100: 'fx' } };
  expect(advanceToNight(nights, '2026-12-30')).toEqual(nights);
});
