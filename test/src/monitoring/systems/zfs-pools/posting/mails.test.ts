import { describe, expect, test } from 'vitest';
import { DetectorDriver, gistOf } from '../../../detector-driver.ts';
import { saidOf } from '../../../recorded-cases.ts';
import { NOW } from '../../../sample-resources.ts';
import { diskFaultMail } from '../../sample-mails.ts';

describe('of a recorded disk the channel says', () => {
  test('once that it failed, of twenty mails', () => {
    expect(saidOf('09')).toEqual([
      'error opens zfs-degraded: ZFS disk FAULTED: ata-WDC_WD4003 in pool tank on pve3\nUnless it is a cache, ' +
        'log or spare disk, the pool is less protected now.\nNext: check cable and SMART values, and replace what is broken.',
    ]);
  });
});

describe('a ZFS pool', () => {
  const listsPool = (watch: DetectorDriver, health: string, at: number) =>
    gistOf(watch.sees('/nodes/ovh2/disks/zfs', [{ name: 'data', health }], at));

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
