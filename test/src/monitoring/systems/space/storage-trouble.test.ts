import { expect, test } from 'vitest';
import { notifying } from '../notifying-titles.ts';
import { POOLS, pool, SpaceDriver, storage } from './space-driver.ts';

test('a pool that fills notifies with a new headline each time, and not when room is made', () => {
  const watch = new SpaceDriver();
  const fills = (used: number) => {
    watch.at += 240;
    watch.lists(storage('tank', used, 1000));
    watch.sees(POOLS, [pool('tank', used, 1030)]);
  };
  for (let n = 0; n < 40; n++) fills(Math.min(800 + 8 * n, 1000));
  fills(700);
  expect(notifying(watch.news).map((title) => title.split(':')[0])).toEqual([
    'Storage 90 % full',
    'Storage full within an hour',
    'Storage 99 % full',
    'Storage FULL',
  ]);
  expect(watch.last.phase).toBe('ends');
});

test('a full pool does not call its storage nearly empty', () => {
  const watch = new SpaceDriver();
  watch.lists(storage('tank', 3, 73));
  watch.sees(POOLS, [pool('tank', 930, 1000)]);
  expect(watch.last.text).toContain('Storage tank on pve1 shares this space: 70 GiB free.');
});
