import fc from 'fast-check';
import { DateTime } from 'luxon';
import { describe, expect, test } from 'vitest';
import { readTypedSchedule } from '../../../handlers/options/read-schedule.ts';
import { readTime } from '../../../handlers/options/read-time.ts';
import { splitOffTimeLimit } from '../../../handlers/options/read-time-limit.ts';
import { isThanks, stripCommandSurroundings } from '../../../src/core/text/command-surroundings.ts';
import { readDuration } from '../../../src/core/text/read-duration.ts';
import { readSize } from '../../../src/core/text/read-size.ts';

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

test.each([
  ['90s', 90],
  ['2h30', 9000],
  ['2 h 30 min', 9000],
  ['2 hours and 30 minutes', 9000],
  ['1,5h', 5400],
  ['an hour', 3600],
  ['1w', 604_800],
  ['2h 103', undefined],
  ['2h 2h', undefined],
  ['30m 2h', undefined],
  ['90', undefined],
  ['h', undefined],
  ['', undefined],
])('"%s" lasts %s seconds', (text, seconds) => expect(readDuration(text)).toBe(seconds));

test.each([
  ['0.5T', 'GiB', 512],
  ['8192M', 'GiB', 8],
  ['20 Go', 'GiB', 20],
  ['1.5G', 'MiB', 1536],
  ['512', 'MiB', 512],
] as const)('%s is so many %s: %i', (text, unit, value) => expect(readSize(text, unit)).toEqual({ value }));

test.each(['8.5G', '8,5G', '100M', '5k', '-1', 'lots'])('%s is no number of GiB', (text) => {
  expect(readSize(text, 'GiB')).toHaveProperty('problem');
});

test.each([
  ['every 20 min', '*/20'],
  ['every 60 minutes', 'hourly'],
  ['every 6 hours', '0/6:00'],
])('%s is the schedule %s', (text, value) => expect(readTypedSchedule(text)).toEqual({ value }));

test.each(['every 45 min', '45m', 'every 5 hours'])('%s is refused: it would leave one short gap', (text) => {
  expect(readTypedSchedule(text)).toEqual({ problem: expect.stringContaining('evenly') });
});

test.each(['thanks <@U1>!', 'Thank you @bascule', 'ok, thanks', 'great job <@U1>'])('"%s" wants no answer', (text) => {
  expect(isThanks(text)).toBe(true);
});

test.each(['quorum', '<@U1> ct stop 103 reason:thanks', 'hey <@U1> quorum'])('"%s" does', (text) => {
  expect(isThanks(text)).toBe(false);
});

test.each([
  ['/usr/sbin/pct list', '/usr/sbin/pct list'],
  ['/ct list', 'ct list'],
  ['/pvecm status', 'pvecm status'],
  ['```\npct list\n```', 'pct list'],
  ['hey @bascule, `$ pct list`', 'pct list'],
  ['ssh who @oscar', 'ssh who @oscar'],
])('of %j remains %j', (text, rest) => expect(stripCommandSurroundings(text, '/pve ')).toBe(rest));

describe('an end at the end of a reason', () => {
  const ends = (text: string) => {
    const read = splitOffTimeLimit(text, { zone, now });
    if ('problem' in read) return read.problem;
    return [read.text, ...(read.end ? [DateTime.fromMillis(read.end, { zone }).toFormat('yyyy-MM-dd HH:mm')] : [])];
  };

  test.each([
    ['maintenance until 18:00', ['maintenance', '2026-12-23 18:00']],
    ['maintenance, until tomorrow 8:00', ['maintenance', '2026-12-24 08:00']],
    ['broken disk on ovh2 for 2 hours', ['broken disk on ovh2', '2026-12-23 12:00']],
    ['wait for the disk until 2026-12-24 08:00', ['wait for the disk', '2026-12-24 08:00']],
    ['until 8pm', ['', '2026-12-23 20:00']],
  ])('"%s" is read', (text, meant) => expect(ends(text)).toEqual(meant));

  test.each([
    'broken disk',
    'until Oscar is back',
    'preparing for the upgrade',
    'nothing works until 5 disks are replaced',
  ])('"%s" is all text', (text) => expect(ends(text)).toEqual([text]));

  test('one that cannot be is a problem in words, since its writer counts on it', () => {
    expect(ends('maintenance until 2027-02-30 18:00')).toContain('there is no such day');
    expect(ends('maintenance until 25:00')).toContain('is not a time');
    expect(ends('maintenance until tomorrow 8')).toContain('names no time of day');
  });
});
