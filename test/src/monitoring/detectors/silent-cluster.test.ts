import { expect, test } from 'vitest';
import { newsOfCase, worst } from '../recorded-cases.ts';

test('an HA manager that starts on no node is told as HA that does not work', () => {
  expect(worst(newsOfCase('16')).map(({ text }) => text.split('\n')[0])).toEqual([
    expect.stringMatching(/^HA state UNKNOWN on cluster home/),
  ]);
});
