import { expect, test } from 'vitest';
import { headOf } from '../notifying-titles.ts';
import { RecordedPool } from './recorded-pool.ts';
import { BY_ID, disks, driver, FAULTED, pool, resilver } from './sample-answers.ts';

test('the alert names serial number and bay, and once the time of the resilver; the report keeps up', () => {
  const zfs = driver();
  expect(zfs.minutes(3, pool('DEGRADED', FAULTED)).at(-1)).toContain(
    'Disk wwn-0x5000b is FAULTED: serial ZC11, bay 4.',
  );
  expect(zfs.minutes(2, pool('DEGRADED', FAULTED, resilver('25.10% done, 02:05:11 to go')))).toMatchInlineSnapshot(`
    [
      "error: ZFS pool DEGRADED: tank on ovh1, wwn-0x5000b failed
    The pool works, but is less protected if another disk fails.
    Disk wwn-0x5000b is FAULTED: serial ZC11, bay 4.
    Resilver: 25 % done, about 2 h 5 min left. That was on Wed 18 Nov 11:10 UTC.
    Next: wait for the resilver, and pull no other disk until it ends.",
    ]
  `);
  expect(zfs.minutes(1, pool('DEGRADED', FAULTED, resilver('90.00% done, 00:12:00 to go')))).toEqual([]);
  expect(zfs.report?.troubles[0]?.means.at(-1)).toBe('Resilver: 90 % done, about 12 min left.');
  zfs.minutes(1, pool('ONLINE', {}, 'resilvered 4T in 03:00:00 with 0 errors on Wed Nov 18 12:57:56 2026'));
  expect(zfs.report?.table?.rows).toEqual([['ovh1 tank', 'ONLINE', '9 d ago, OK']]);
  expect(zfs.replayed()).toEqual(['zfs-degraded zfs/ovh1/tank', 'zfs-ok zfs/ovh1/tank']);
});

test('a disk that has vanished keeps its serial number, but not a bay that holds another', () => {
  const gone = pool('DEGRADED', { name: '8812', state: 'UNAVAIL', msg: `was ${BY_ID}` });
  expect(driver().minutes(1, { ...gone, 'ssh:ovh1/disks': { disks: [] } })[1]).toContain('serial ZC11, bay 4.');
  expect(driver().minutes(1, { ...gone, ...disks('wwn-0x5000c', 'NEW') })[1]).toContain('serial ZC11.');
});

test('a name such as sdb gives a serial number only while the disk is there and the list is fresh', () => {
  const said = (disk: object, zfs = driver()) => zfs.minutes(1, pool('DEGRADED', { name: '/dev/sdb1', ...disk }))[1];
  expect(said(FAULTED)).toContain('ZC11');
  expect(said({ state: 'REMOVED' })).not.toContain('ZC11');
  expect(said({ ...FAULTED, name: '8812', msg: 'was /dev/sdb1' })).not.toContain('ZC11');
  const old = driver();
  old.minutes(11, { 'ssh:ovh1/disks': 504 });
  expect(said(FAULTED, old)).not.toContain('ZC11');
});

test('without SSH Proxmox gives the serial number: daily, and sooner while a pool is not well', () => {
  const list = '/nodes/ovh1/disks/list?skipsmart=1';
  const zfs = driver({ [list]: [{ devpath: '/dev/sdb', wwn: '0x5000b', serial: 'ZC11' }] });
  expect(zfs.asked([])[list]).toBe(86_400);
  expect(zfs.minutes(1, pool('DEGRADED', FAULTED))[1]).toContain('serial ZC11.');
  expect(zfs.asked([])).toMatchObject({ [list]: 300, '/nodes/ovh1/disks/zfs/tank': 120 });
});

test('a pulled disk is named by its serial number, and its alert ends when the new one has its place', () => {
  const node = new RecordedPool();
  const names = ['disks.answer', 'data-errors-gone', 'zed-pulled', 'disks-after-pull.answer', 'disk-pulled'];
  const news = [...names, 'zed-replace', 'replaced'].flatMap((name) => node.shows(name));
  expect(news.map(headOf)).toMatchInlineSnapshot(`
      [
        "opens error: ZFS disk REMOVED: disk8 in pool pl on ovh2",
        "goes-on error: ZFS pool DEGRADED: pl on ovh2, disk8 failed",
        "ends info: ZFS pool pl on ovh2 is ONLINE again",
      ]
    `);
  expect(news[0]!.text).toContain('serial LAB0008');
  expect(news[1]!.parts).toEqual(news[0]!.parts);
  expect(news[1]!.text.split('\n').at(-1)).toBe(news[0]!.text.split('\n').at(-1));
});
