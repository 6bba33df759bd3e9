import { expect, test } from 'vitest';
import { container, SpaceDriver, storage } from './space-driver.ts';

test('steady growth that will fill a disk is posted half a day ahead with its curve, until space is freed', () => {
  const watch = new SpaceDriver();
  watch.hours(5, () => container(101, 40));
  expect(watch.hours(4, (hour) => container(101, 40 + 5 * hour))).toEqual([
    'opens warning: Disk full in about 11 hours: 101 ct101, 53 GiB of 100 GiB',
  ]);
  expect(watch.last.picture?.alt).toMatch(/53 GiB of 100 GiB used.* full in about 11 hours\.$/);
  expect(watch.last.picture?.charts[0]?.curves[1]).toMatchObject({ isForecast: true });
  expect(watch.lists(container(101, 40))[0]).toMatch(/^ends.* has space again/);
});

test('a storage that fills fast is told ahead, and is over when it has stopped growing', () => {
  const told = new SpaceDriver().hours(9, (hour) => storage('tank', 500 + 40 * Math.min(hour, 4), 1000));
  expect(told[0]).toBe('opens warning: Storage full in about 10 hours: tank on pve1, 620 GiB of 1000 GiB');
  expect(told.at(-1)).toBe('ends info: Storage tank on pve1 no longer grows fast: 66 % full, 660 GiB of 1000 GiB');
});

test('slow growth under nightly dumps is told days ahead', () => {
  const told = new SpaceDriver().hours(80, (hour) => container(101, 40 + hour / 6 + (hour % 24 < 2 ? 20 : 0)));
  expect(told).toEqual([expect.stringMatching(/^opens warning: Disk full in about 7 days/)]);
});

test.each([
  ['one big copy', 12, (hour: number) => container(101, 30 + 22 * Math.min(Math.max(hour - 4, 0), 2))],
  ['a dump every night', 75, (hour: number) => container(101, 50 + (hour % 24 < 6 ? 30 * Math.min(hour % 24, 1) : 0))],
  ['a log that is rotated at midnight', 75, (hour: number) => container(101, 55 + (hour % 24))],
  [
    'five hours of backups every night',
    75,
    (hour: number) => storage('nas', 55 + (hour % 24 < 6 ? 6 * Math.min(hour % 24, 5) : 0), 100, { content: 'backup' }),
  ],
])('%s does not count as steady growth', (_, hours, row) => {
  expect(new SpaceDriver().hours(hours, row)).toEqual([]);
});
