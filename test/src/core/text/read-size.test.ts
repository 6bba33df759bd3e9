import { expect, test } from 'vitest';
import { readSize } from '../../../../src/core/text/read-size.ts';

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
