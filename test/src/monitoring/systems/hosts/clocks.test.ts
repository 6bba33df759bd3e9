import { expect, test } from 'vitest';
import { CLOCK, HostsDriver, one } from './hosts-driver.ts';

test.each([
  [{ state: 'synchronised', offset: -0.08 }, 'WRONG on a\nThe clock is 80 ms off'],
  [{ state: 'unsynchronised' }, 'NOT synchronised'],
  [{ state: 'stopped' }, 'Chrony does not answer'],
])('a clock %o is posted after ten minutes, and is not called right when chrony is removed', (clock, words) => {
  const cluster = new HostsDriver();
  cluster.answers[CLOCK] = clock;
  expect(cluster.lives(10)).toEqual([]);
  expect(cluster.lives(5)).toEqual(one(words));
  cluster.answers[CLOCK] = 404;
  expect(cluster.lives(1)).toEqual(['unseen: The clock of a is no longer checked']);
});
