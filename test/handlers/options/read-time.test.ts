import fc from 'fast-check';
import { DateTime } from 'luxon';
import { describe, expect, test } from 'vitest';
import { readTime } from '../../../handlers/options/read-time.ts';

const zone = 'Europe/Paris';
/** Wednesday. */
const now = DateTime.fromISO('2026-12-23T10:00', { zone }).toMillis();
const read = (text: string, side: 'past' | 'future') => {
  const time = readTime(text, { zone, now, side });
  return 'problem' in time ? time.problem : DateTime.fromMillis(time.value, { zone }).toFormat('yyyy-MM-dd HH:mm');
};

describe('times', () => {
  test.each([
    ['2026-12-18 14:00', '2026-12-18 14:00'],
    ['2026-12-18T14:00:30', '2026-12-18 14:00'],
    ['2026-12-18 14:00 CET', '2026-12-18 14:00'],
    ['2026-12-18T14:00Z', '2026-12-18 15:00'],
    ['Fri 18 Dec 14:00', '2026-12-18 14:00'],
    ['18.12.2026', '2026-12-18 00:00'],
    ['24 Dec', '2025-12-24 00:00'],
    ['yesterday', '2026-12-22 00:00'],
    ['yesterday 8pm', '2026-12-22 20:00'],
    ['14:00', '2026-12-22 14:00'],
    ['Tue 02:14', '2026-12-22 02:14'],
    ['Wed 11:00', '2026-12-16 11:00'],
    ['36h', '2026-12-21 22:00'],
    ['2 days ago', '2026-12-21 10:00'],
  ])('"%s" was %s', (text, at) => expect(read(text, 'past')).toBe(at));

  test.each([
    ['18:00', '2026-12-23 18:00'],
    ['9:00', '2026-12-24 09:00'],
    ['tomorrow 8:00', '2026-12-24 08:00'],
    // Past by now: a named day is no other day, and what needs an end refuses it.
    ['today 8:00', '2026-12-23 08:00'],
    ['tomorrow at 8am', '2026-12-24 08:00'],
    ['8pm', '2026-12-23 20:00'],
    ['12am', '2026-12-24 00:00'],
    ['Mon 7:30', '2026-12-28 07:30'],
    ['2027-01-10 18:00', '2027-01-10 18:00'],
    ['10 Jan 18:00', '2027-01-10 18:00'],
    ['2h', '2026-12-23 12:00'],
  ])('"%s" will be %s', (text, at) => expect(read(text, 'future')).toBe(at));

  test.each([
    ['2027-02-30 18:00', 'there is no such day'],
    ['2027-06-31 18:00', 'there is no such day'],
    ['2027-13-01 18:00', 'there is no such day'],
    ['03/04/2027 18:00', 'may be two dates'],
    ['2027-01-10 18:00 CEST', 'names another time zone'],
    ['2027-01-10', 'names no time of day'],
    ['25:00', 'is not a time'],
    ['13pm', 'is not a time'],
    ['soon', 'is not a time'],
  ])('"%s" is refused: it %s', (text, why) => expect(read(text, 'future')).toContain(why));

  test('whatever is typed, no time is ever NaN', () => {
    const part = fc.constantFrom(
      '2027',
      '02',
      '30',
      '31',
      '-',
      '.',
      ':',
      ' ',
      'T',
      '18',
      '60',
      'feb',
      'tue',
      'pm',
      'Z',
      '9999999',
    );
    const text = fc.array(part, { maxLength: 9 }).map((parts) => parts.join(''));
    fc.assert(
      fc.property(text, fc.constantFrom('past' as const, 'future' as const), (typed, side) => {
        const time = readTime(typed, { zone, now, side });
        expect('problem' in time || Number.isFinite(time.value)).toBe(true);
      }),
      { numRuns: 2000 },
    );
  });
});
