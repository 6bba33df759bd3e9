import { DateTime } from 'luxon';
import { describe, expect, test } from 'vitest';
import { splitOffTimeLimit } from '../../../handlers/options/read-time-limit.ts';

const zone = 'Europe/Paris';
/** Wednesday. */
const now = DateTime.fromISO('2026-12-23T10:00', { zone }).toMillis();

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
