import { expect, test } from 'vitest';
import { DAY } from '../../../../../src/core/basics/time-units.ts';
import { headOf } from '../notifying-titles.ts';
import { StorageDriver } from '../storage-driver.ts';
import { RECORDED, RecordedPool } from './recorded-pool.ts';
import { driver, pool, SCRUBBED } from './sample-answers.ts';

test('a scrub that is overdue or never ran is advice; words that are not known are not', () => {
  const advice = (scan: string) => new StorageDriver('ZFS', pool('ONLINE', {}, scan)).report?.advice?.length;
  expect([SCRUBBED, SCRUBBED.replace('Nov', 'Sep'), '', 'nettoyé hier'].map(advice)).toEqual([0, 1, 1, 0]);
});

test.each([596, null, [{ name: 'tank' }]])('the answer %j is unknown; a destroyed pool leaves the report', (said) => {
  const zfs = driver();
  zfs.minutes(1, { '/nodes/ovh1/disks/zfs': said, '/nodes/ovh1/disks/zfs/tank': said });
  expect([zfs.report?.state, zfs.report?.unknown?.length]).toEqual(['partly unknown', 2]);
  zfs.minutes(1, { '/nodes/ovh1/disks/zfs': [] });
  expect(zfs.report).toBeUndefined();
});

test('the alert of a node that has left the cluster ends as no longer seen', () => {
  const node = new RecordedPool();
  node.shows('disk-pulled');
  node.watch.sees('/cluster/status', [{ type: 'node', name: 'ovh1', online: 1, local: 1 }], node.at);
  expect(node.watch.waits(node.at + 10).map(headOf)).toEqual([
    'unseen info: ZFS pool pl on ovh2, whose node has left the cluster',
  ]);
});

test.each(['replaced', 'scrub-paused', 'scrub-canceled', 'after-resilver'])(
  'a scrub is advised 45 days after %s, though none was ever seen',
  (name) => {
    const node = new RecordedPool();
    const advised = (days: number) => {
      node.at = RECORDED + days * DAY;
      node.shows(name);
      return node.report.advice?.length;
    };
    expect([0, 44, 46].map(advised)).toEqual([0, 0, 1]);
  },
);
