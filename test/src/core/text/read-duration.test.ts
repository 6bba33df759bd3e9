import { describe, expect, test } from 'vitest';
import { readConfigDuration, readDuration } from '../../../../src/core/text/read-duration.ts';

type Seconds = number | undefined;
const NO = undefined;

// The values come from the two readers of release 0.2.0. In the marked rows, its config refused what commands took.
// biome-ignore format: this is a table
const AWKWARD: [text: string, inCommand: Seconds, inSetting: Seconds, inLongSetting: Seconds][] = [
  ['1,5h',                   5400,     5400,     5400], // new in the config
  ['2h 2h',                  NO,       14400,    14400],
  ['30m 2h',                 NO,       9000,     77767200],
  ['90',                     NO,       NO,       NO],
  ['2m',                     120,      120,      5184000],
  ['10M',                    600,      NO,       25920000],
  ['1y2m',                   31536120, 36720000, 36720000],
  ['2m 3m',                  NO,       300,      5184180],
  ['2h5',                    NO,       7500,     7500],
  ['2h30',                   9000,     9000,     9000],
  ['2h 60',                  NO,       NO,       NO],
  ['2h 103',                 NO,       NO,       NO],
  ['2 hours 30',             9000,     9000,     9000], // new in the config
  ['an hour',                3600,     NO,       NO],
  ['for 2h',                 7200,     NO,       NO],
  ['2 hours and 30 minutes', 9000,     NO,       NO],
  ['1d, 2h',                 93600,    NO,       NO],
  ['1 000 s',                1000,     NO,       NO],
  ['1,000d',                 86400,    NO,       NO],
  ['0h',                     0,        NO,       NO],
  ['0.001s',                 0,        NO,       NO],
  ['100000s',                100000,   100000,   100000], // new in the config
  [' 8H ',                   28800,    28800,    28800],
];

test.each(AWKWARD)('%j keeps its released meaning', (text, inCommand, inSetting, inLongSetting) => {
  expect(readDuration(text)).toBe(inCommand);
  expect(readConfigDuration(text, 'minutes')).toBe(inSetting);
  expect(readConfigDuration(text, 'months')).toBe(inLongSetting);
});

test('a number alone is seconds where the unit goes without saying', () => {
  expect(['90', '0', '2m', '1.5'].map((text) => readDuration(text, 's'))).toEqual([90, 0, 120, NO]);
});

const HOUR = 3600;
const MONTH = 30 * 24 * HOUR;

describe('durations are read as people write them', () => {
  test.each([
    ['90min', 1.5 * HOUR],
    ['90m', 1.5 * HOUR],
    ['2 hours', 2 * HOUR],
    ['1.5h', 1.5 * HOUR],
    ['1,5h', 1.5 * HOUR],
    ['2h30', 2.5 * HOUR],
    ['2h 30m', 2.5 * HOUR],
    ['8H', 8 * HOUR],
    ['1 Day', 24 * HOUR],
    ['2mo', 2 * MONTH],
    ['1y2m', 365 * 24 * HOUR + 2 * MONTH],
  ])('%s', (text, seconds) => {
    expect(readConfigDuration(text, 'minutes')).toBe(seconds);
  });

  test.each(['', '0h', '10', 'h', '2x', '1,000d', '-2h', '10M', 'NaNh', '99999999h', '2h and more'])(
    'and what is none is none: %j',
    (text) => {
      expect(readConfigDuration(text, 'minutes')).toBeUndefined();
    },
  );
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
