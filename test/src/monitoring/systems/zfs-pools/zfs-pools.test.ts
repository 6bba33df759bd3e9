import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { describeScanProgress } from '../../../../../src/monitoring/systems/zfs-pools/status.ts';
import { DetectorDriver, gistOf } from '../../detector-driver.ts';
import { NOW } from '../../sample-resources.ts';
import { StorageDriver } from '../storage-driver.ts';

/** Made from pve-storage's API2/Disks/ZFS.pm and the texts of OpenZFS's zpool status; scrubs are recorded ones. */

const recordings = new URL('../../../../fixtures/recordings/programs/zfs/', import.meta.url);

const SCRUBBED = 'scrub repaired 0B in 1 days 00:41:07 with 0 errors on Mon Nov  9 01:05:07 2026';
const resilver = (rest: string) =>
  `resilver in progress since Wed Nov 18 09:57:56 2026 2T / 4T scanned at 1G/s, 1T / 4T issued 1T resilvered, ${rest}`;
const BY_ID = '/dev/disk/by-id/wwn-0x5000b-part1';
const pool = (state: string, disk = {}, scan = SCRUBBED, errors = 'No known data errors') => ({
  '/nodes/ovh1/disks/zfs': [{ name: 'tank', health: state }],
  '/nodes/ovh1/disks/zfs/tank': {
    ...{ state, scan, errors },
    children: [{ name: 'mirror-0', state, children: [{ name: BY_ID, state: 'ONLINE', ...disk }] }],
  },
});
const disks = (id: string, serial: string) => ({
  'ssh:ovh1/disks': { disks: [{ ids: [id], places: ['sdb'], serial, bay: '4' }] },
});
const driver = (labels: object = disks('wwn-0x5000b', 'ZC11')) =>
  new StorageDriver('ZFS', { ...labels, ...pool('ONLINE') });
const FAULTED = { state: 'FAULTED' };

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
  expect(zfs.asked([])).toMatchObject({ [list]: 300, '/nodes/ovh1/disks/zfs/tank': 300 });
});

test.each([
  ['3.00% done, 1 days 02:00:00 to go', 'Resilver: 3 % done, about 1 d 2 h left.'],
  ['0.00% done, no estimated completion time', 'Resilver: 0 % done, time left unknown.'],
  ['in other words', 'Resilver: time left unknown.'],
])('a resilver "%s" is read as far as it goes', (rest, words) =>
  expect(describeScanProgress(resilver(rest))).toBe(words),
);

test.each([
  ['scrub', 'OK, 1 pool', []],
  ['pool-checksum-errors-mirror', '1 of 1 with ERRORS', ['repaired 7K, and left 0 errors']],
  ['pool-permanent-errors', '1 of 1 DAMAGED', ['repaired 29.0M, and left 123 errors']],
])('the recording %s shows what the scrub found', (file, state, lines) => {
  const text = readFileSync(new URL(`${file}.txt`, recordings), 'utf8');
  const [scan, errors, cksum] = [/scan: (.*)/, /errors: (.*)/, /(\d+)\n\nerrors/].map((one) => one.exec(text)![1]);
  const { report } = new StorageDriver('ZFS', pool('ONLINE', { cksum }, scan, errors));
  expect(report).toMatchObject({ state, lines: lines.map((line) => expect.stringContaining(line)) });
});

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

test('the alerts of a destroyed pool end without calling it well, and not by a list that cannot be read', () => {
  const zfs = driver();
  zfs.minutes(1, pool('DEGRADED', FAULTED, SCRUBBED, '2 data errors'));
  const lists = (said: unknown) => zfs.titles(2, { '/nodes/ovh1/disks/zfs': said, '/nodes/ovh1/disks/zfs/tank': 500 });
  expect([596, null, [{ name: 'tank' }]].flatMap(lists)).toEqual([]);
  expect(lists([])).toEqual(
    Array(2).fill('info: ZFS pool tank on ovh1, which was destroyed, exported or not imported'),
  );
});

test('a ZFS pool is told when it degrades, gets worse, and is well', () => {
  const watch = new DetectorDriver();
  const health = (is: string) =>
    gistOf(
      watch.sees(
        '/nodes/ovh1/disks/zfs',
        [
          { name: 'rpool', health: is },
          { name: 'tank', health: 'ONLINE' },
        ],
        NOW,
      ),
    );
  expect(['ONLINE', 'DEGRADED', 'DEGRADED', 'FAULTED', 'ONLINE', 'ONLINE'].map((is) => health(is).join())).toEqual([
    '',
    'zfs-degraded error opens',
    '',
    'zfs-degraded critical goes-on',
    'zfs-ok info ends',
    '',
  ]);
});
