import { expect, test } from 'vitest';
import { newsOfCase, worst } from '../../recorded-cases.ts';

test.each([{}, { bak1: 'vault9' }])('a node that stops its guests and leaves was shut down cleanly', (names) => {
  const news = newsOfCase('25', names, (all) => [...all]);
  // It stays off with its guest, which is posted once the time for a reboot has passed.
  expect(new Set(worst(news).map(({ title }) => title))).toEqual(
    new Set([`Node NOT BACK after its shutdown: ${news[0]!.node}`]),
  );
  expect(news.map(({ kind }) => kind)).toContain('node-shutdown');
  expect(news[0]!.text).toMatch(/^Node shut down cleanly: (bak1|vault9)/);
});
