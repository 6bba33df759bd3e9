import { expect, test } from 'vitest';
import { DetectorDriver, gistOf } from '../../detector-driver.ts';
import { NOW, RESOURCES, storage, well } from '../../sample-resources.ts';
import { container, SpaceDriver } from './space-driver.ts';

test('a shared storage is posted once at 90 % full and at each worse level, and resolved only well below', () => {
  const watch = new DetectorDriver();
  const at = (used: number, when: number) =>
    gistOf(watch.sees(RESOURCES, [...well, storage('ovh1', `${used}`), storage('ovh2', used)], NOW + when));
  expect(at(899, 0)).toEqual([]);
  expect(at(905, 10)).toEqual(['storage-full warning opens']);
  expect(at(899, 20)).toEqual([]);
  expect(at(906, 30)).toEqual([]);
  expect(at(955, 40)).toEqual(['storage-full error goes-on']);
  expect(at(995, 50)).toEqual(['storage-full critical goes-on']);
  expect(at(880, 60)).toEqual([]);
  expect(at(860, 70)).toEqual(['storage-ok info ends']);
});

test('a night that looks like a runaway log, or passes the limit, is told the first time only', () => {
  const opened = (peak: number) =>
    new SpaceDriver()
      .hours(75, (hour) => container(101, hour % 24 <= 5 ? 50 + ((peak - 50) * (hour % 24)) / 5 : 50))
      .filter((line) => line.startsWith('opens'));
  expect(opened(80)).toHaveLength(1);
  expect(opened(93)).toHaveLength(1);
});
