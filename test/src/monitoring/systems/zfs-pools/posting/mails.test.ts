import { describe, expect, test } from 'vitest';
import { DetectorDriver, gistOf } from '../../../detector-driver.ts';
import { saidOf } from '../../../recorded-cases.ts';
import { NOW } from '../../../sample-resources.ts';
import { headOf } from '../../notifying-titles.ts';
import { diskFaultMail } from '../../sample-mails.ts';
import { RecordedPool, story } from '../recorded-pool.ts';
import { listsPool } from '../sample-answers.ts';

test('of a recorded disk the channel says once that it failed, of twenty mails', () => {
  expect(saidOf('09')).toEqual([
    'error opens zfs-degraded: ZFS disk FAULTED: ata-WDC_WD4003 in pool tank on pve3\nUnless it is a cache, ' +
      'log or spare disk, the pool is less protected now.\nNext: check cable and SMART values, and replace what is broken.',
  ]);
});

describe('a ZFS pool', () => {
  test('whose disk failed by mail is over when polls find it well again, not when they are behind', () => {
    const watch = new DetectorDriver();
    listsPool(watch, 'ONLINE', NOW - 60);
    // ZED may know the pool by its number alone.
    expect(gistOf(watch.sees('/hooks/pve/off', diskFaultMail('0x0600B76D', 'ata-ST4000'), NOW))).toEqual([
      'zfs-degraded error opens',
    ]);
    expect(watch.news[0]).toMatchObject({ incident: 'zfs/ovh2/data', facts: { disks: ['ata-ST4000'] } });
    expect(watch.sees('/hooks/pve/off', diskFaultMail('data', 'ata-ST4000', 'REMOVED'), NOW + 20)).toEqual([]);
    expect(gistOf(watch.sees('/hooks/pve/off', diskFaultMail('data', 'ata-ST5000'), NOW + 30))).toEqual([
      'zfs-degraded error goes-on',
    ]);
    expect(listsPool(watch, 'ONLINE', NOW + 60)).toEqual([]);
    expect(listsPool(watch, 'DEGRADED', NOW + 900)).toEqual([]);
    expect(listsPool(watch, 'ONLINE', NOW + 1800)).toEqual(['zfs-ok info ends']);
  });

  test('that a poll saw fail is over with the next good poll, whatever mail came in between', () => {
    const watch = new DetectorDriver();
    expect(listsPool(watch, 'DEGRADED', NOW)).toEqual(['zfs-degraded error opens']);
    watch.sees('/hooks/pve/off', diskFaultMail('data', 'ata-ST4000'), NOW + 20);
    expect(listsPool(watch, 'ONLINE', NOW + 900)).toEqual(['zfs-ok info ends']);
  });
});

test('a failed cache disk is one card of mail and polls, and open for as long as it is failed', () => {
  const hours = Array(8).fill('cache-faulted-2');
  expect(story('healthy-scrubbed', 'zed-cache-faulted', ...hours, 'healthy-scrubbed')).toMatchInlineSnapshot(`
      [
        "opens warning: ZFS cache disk FAULTED: disk7 in pool pl on ovh2",
        "ends info: ZFS pool pl on ovh2 has no failed disk and counts no disk errors any more",
      ]
    `);
});

test('checksum errors and then damage are posted once each, by mail or poll, and end one by one', () => {
  const errors = ['healthy-scrubbed', 'zed-checksum', 'checksum-errors-2', 'zed-data', 'data-errors'];
  expect(story(...errors, 'zed-scrub-after-damaged-file-deleted', 'data-errors-gone')).toMatchInlineSnapshot(`
      [
        "opens warning: Disk ERRORS on ovh2: disk8 in ZFS pool pl",
        "goes-on warning: Disk ERRORS on ovh2: disk4, disk8 in ZFS pool pl",
        "opens critical: ZFS data DAMAGED: pl on ovh2, 4 errors",
        "ends info: ZFS pool pl on ovh2 has no known data errors any more",
        "ends info: ZFS pool pl on ovh2 has no failed disk and counts no disk errors any more",
      ]
    `);
});

test('damage that only a mail told of is taken back when the pool turns out to be suspended', () => {
  const node = new RecordedPool();
  const mail = { title: 'ZFS data error for pl on ovh2', message: ' error: 5', fields: { type: 'system-mail' } };
  expect(node.watch.sees('/hooks/pve/off', mail, node.at)).toMatchObject([{ phase: 'opens' }]);
  expect(node.shows('suspended').map(headOf)).toEqual([
    'opens critical: ZFS pool SUSPENDED: pl on ovh2',
    'unseen info: data errors of ZFS pool pl on ovh2, which mean nothing while it is suspended',
  ]);
  expect(node.watch.sees('/hooks/pve/off', mail, node.at)).toEqual([]);
  expect(node.report.state).toBe('1 of 1 SUSPENDED');
});
