import { describe, expect, test } from 'vitest';
import { DAY, HOUR } from '../../../../src/core/basics/time-units.ts';
import { failedBackupOffers } from '../../../../src/incidents/backups/failed-backups.ts';
import { assessBackupAges } from '../../../../src/monitoring/conditions/backup-age-alert.ts';
import { type Case, nightlyJobOf, PolledCluster } from '../alert-state.ts';
import { failed, guest, NOW as LISTED_AT, monitoring, old } from '../detectors/backups/listed-archives.ts';
import { saidOf } from '../recorded-cases.ts';
import { NOW } from '../sample-resources.ts';

test('a guest whose only backup is damaged is said to have no usable one', () => {
  expect(monitoring().sees([failed])).toMatch(/^No USABLE backup: 102 shop\n.*damaged/);
});

test('a flaw that several guests share is said once, and after a loss of chunks no retry is green', () => {
  const { memory, sees, world } = monitoring();
  const guests = [guest, { ...guest, vmid: 103, name: 'wiki' }];
  Object.assign(world.guests, { 103: guests[1] });
  Object.assign(memory.since, { 103: 0 });
  const text = sees([old, { ...old, volid: old.volid.replace('102', '103'), notes: 'wiki' }], {
    failedAt: { 102: LISTED_AT, 103: LISTED_AT },
  });
  expect(text?.split('\n').filter((line) => line.includes('not verified'))).toEqual([
    'The newest backup of these is not verified since the damage: 102 shop, 103 wiki',
  ]);
  const { troubles } = assessBackupAges(memory, guests as never, { at: LISTED_AT, world } as never);
  expect(failedBackupOffers(troubles as never).map(({ style }) => style)).toEqual([undefined, undefined, undefined]);
});

describe('of recorded backups the channel says', () => {
  test('that the guest of this cluster has none, though another cluster backs up the same number', () => {
    const said = saidOf('11');
    expect(said).toHaveLength(1);
    expect(said[0]).toMatch(
      /^warning opens backup-too-old: Backup TOO OLD: 500 dns\n500 dns: last successful backup \w{3} \d+ Dec \d\d:\d\d \w+\n/,
    );
  });

  test('nothing of weekly ones that were made', () => expect(saidOf('20')).toEqual([]));

  test('that a job never made any, or that the bot may not see them', () => {
    const said = saidOf('21');
    expect(said).toHaveLength(1);
    expect(said[0]).toMatch(/^warning opens backup-too-old: No backup FOUND: 104 unifi, 105 wiki\n/);
    expect(said[0]).toContain('Storage newnas lists no backup at all: none was made, or this bot may not see them.');
  });
});

describe('the backups of 201 and 202 are too old', () => {
  const archives = (cluster: PolledCluster, ...fresh: number[]) =>
    cluster.sees(
      '/nodes/ovh1/storage/nas/content?content=backup',
      [100, 201, 202].map((vmid) => {
        const ctime = vmid === 100 || fresh.includes(vmid) ? NOW - HOUR : NOW - 9 * DAY;
        return { volid: `nas:backup/${vmid}/${ctime}`, vmid, ctime };
      }),
    );

  test.each<Case>([
    ['both are backed up', (c) => archives(c, 201, 202), 'resolved'],
    ['one is backed up', (c) => archives(c, 201), 'stays open'],
    ['one is backed up, and the other destroyed', (c) => archives(c, 201).lists([{}], 2), 'no longer seen'],
    [
      'one is backed up, and the other leaves its job',
      (c) => archives(c, 201).sees('/cluster/backup', [nightlyJobOf('100,201')]),
      'no longer seen',
    ],
  ])('%s', (_, happens, alertState) => {
    const cluster = new PolledCluster()
      .lists([{}, { vmid: 202 }])
      .sees('/cluster/backup', [nightlyJobOf('100,201,202')]);
    archives(cluster).waits(60);
    happens(cluster);
    expect(cluster.waits(60).alertState('backup-age')).toBe(alertState);
    if (alertState !== 'stays open') expect(cluster.last('backup-age').kind).toBe('backup-recent');
    if (alertState === 'no longer seen') expect(cluster.last('backup-age').text).toMatch(/of 202.*no new backup/s);
  });
});

const job = { id: 'nightly', storage: 'nas', vmid: '100,201', enabled: 1, schedule: '02:00' };
const archive = (vmid: number, ctime: number) => ({ volid: `nas:backup/${vmid}/${ctime}`, vmid, ctime });

test.each([
  ['is removed', undefined, job, '201'],
  ['leaves its job', {}, { ...job, vmid: '100' }, '201 erp'],
  ['has its job disabled', {}, { ...job, enabled: 0 }, '201 erp'],
])('a backup that is too old of a guest that %s', (_, row, later, name) => {
  const erp = new PolledCluster().lists([{}]);
  erp.sees('/cluster/backup', [job]);
  erp.sees('/nodes/ovh1/storage/nas/content?content=backup', [archive(100, NOW - HOUR), archive(201, NOW - 9 * DAY)]);
  erp.lists([{}], 4);
  erp.sees('/cluster/backup', [later]);
  erp.lists(row ? [row] : [], 4);
  expect(erp.history('backup-age')).toEqual(['opens', `unseen: old backups of ${name}`]);
});

test.each([
  ['a stale twin gets a button to set it aside, and none to back it up', true, ['Set aside the stale copies']],
  ['the twin with the newer data is retried', false, ['Retry 102']],
])('with an old backup, %s', (_, isStaleHere, labels) => {
  const { memory, sees, world } = monitoring();
  sees([old]);
  const context = { at: LISTED_AT, world: { ...world, runningTwins: { 102: { isStaleHere } } } };
  const [trouble] = assessBackupAges(memory, [guest] as never, context as never).troubles;
  const offers = [...(trouble?.offers ?? []), ...failedBackupOffers([trouble as never])];
  expect(offers.map(({ label }) => label)).toEqual(labels);
});
