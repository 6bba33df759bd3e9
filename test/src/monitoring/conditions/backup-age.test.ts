import { describe, expect, test } from 'vitest';
import { longestGapBetweenRuns } from '../../../../src/core/pve/backup-jobs.ts';
import { DetectorDriver, gistOf } from '../detector-driver.ts';
import { saidOf } from '../recorded-cases.ts';
import { T0, Timeline } from '../timeline.ts';

const NOW = 1_795_000_000;
const HOUR = 3600;
const DAY = 24 * HOUR;
const guests = [
  { type: 'lxc', vmid: 210, node: 'ovh1', name: 'shop', status: 'running' },
  { type: 'qemu', vmid: 211, node: 'ovh1', name: 'erp', status: 'running' },
];
const job = (id: string, storage: string, more = {}) => ({
  id,
  storage,
  vmid: '210,211',
  enabled: 1,
  schedule: '02:00',
  ...more,
});
const looks = (watch: DetectorDriver, at: number, jobs: object[]) => {
  watch.sees('/cluster/resources', guests, at);
  watch.sees('/cluster/backup', jobs, at);
};
const lists = (
  watch: DetectorDriver,
  storage: string,
  at: number,
  archives: [vmid: number, ctime: number, notes?: string][],
) =>
  watch.sees(
    `/nodes/ovh1/storage/${storage}/content?content=backup`,
    archives.map(([vmid, ctime, notes]) => ({ volid: `${storage}:backup/${vmid}/${ctime}`, vmid, ctime, notes })),
    at,
  );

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

test('a dead job to another site does not hide behind the local one', () => {
  const watch = new DetectorDriver();
  looks(watch, NOW, [job('a', 'local'), job('b', 'offsite')]);
  lists(watch, 'local', NOW, [
    [210, NOW - HOUR],
    [211, NOW - HOUR],
  ]);
  lists(watch, 'offsite', NOW, [
    [210, NOW - 9 * DAY],
    [211, NOW - HOUR],
  ]);
  const [told, ...more] = watch.waits(NOW + 60);
  expect(more).toEqual([]);
  expect(told!.text).toBe(
    'Backup TOO OLD: 210 shop\n210 shop: last successful backup on offsite Mon 9 Nov 11:06 UTC\nNext: check the backup job in Proxmox, Datacenter → Backup.',
  );
  lists(watch, 'offsite', NOW + HOUR, [
    [210, NOW + HOUR],
    [211, NOW - HOUR],
  ]);
  expect(gistOf(watch.waits(NOW + HOUR + 60))).toEqual(['backup-recent info ends']);
});

test('of a guest in a daily and a weekly job to one storage, three days without a backup are too many', () => {
  const watch = new DetectorDriver();
  looks(watch, NOW, [job('a', 'local', { vmid: '210' }), job('b', 'local', { schedule: 'sun 02:00' })]);
  lists(watch, 'local', NOW, [
    [210, NOW - 3 * DAY],
    [211, NOW - 3 * DAY],
  ]);
  expect(watch.waits(NOW + 60).map(({ text }) => text.split('\n')[0])).toEqual(['Backup TOO OLD: 210 shop']);
});

test('while a node is down, nobody is told to look after the backups of its guests', () => {
  const watch = new DetectorDriver();
  const line = new Timeline().guest(210, 'shop', 'ovh2').guest(211, 'erp', 'ovh1').until(60);
  line.node('ovh2', { up: false, state: 'unknown' }).until(240);
  for (const { endpoint, data, at, ...more } of line.observations) watch.sees(endpoint, data, at, more);
  watch.sees('/cluster/backup', [job('a', 'local')], T0 + 240);
  lists(watch, 'local', T0 + 240, [
    [210, T0 - 9 * DAY],
    [211, T0 - 9 * DAY],
  ]);
  const told = watch.waits(T0 + 300).filter(({ kind }) => kind === 'backup-too-old');
  expect(told.map(({ text }) => text.split('\n')[0])).toEqual(['Backup TOO OLD: 211 erp']);
});

test('a look for one guest that finds nothing does not make the whole storage empty', () => {
  const watch = new DetectorDriver();
  for (const at of [NOW, NOW + 2 * DAY]) {
    looks(watch, at, [job('a', 'local')]);
    watch.sees('/nodes/ovh1/storage/local/content?content=backup&vmid=211', [], at);
    expect(watch.waits(at + 60)).toEqual([]);
  }
});

test('a job that is new gets its time', () => {
  const watch = new DetectorDriver();
  const local = (at: number) =>
    lists(watch, 'local', at, [
      [210, at - HOUR],
      [211, at - HOUR],
    ]);
  looks(watch, NOW, [job('a', 'local')]);
  local(NOW);
  const later = NOW + 20 * DAY;
  looks(watch, later, [job('a', 'local'), job('b', 'tape')]);
  for (const hours of [0, 5, 10, 15, 20, 25]) {
    local(later + hours * HOUR);
    lists(watch, 'tape', later + hours * HOUR, []);
    expect(watch.waits(later + hours * HOUR + 60)).toEqual([]);
  }
  local(later + 30 * HOUR);
  lists(watch, 'tape', later + 30 * HOUR, []);
  expect(watch.waits(later + 30 * HOUR + 60)[0]!.text).toContain('No backup FOUND: 210 shop, 211 erp');
});

test('a guest that was renamed, or whose backup has a note by hand, still has its backups', () => {
  const watch = new DetectorDriver();
  looks(watch, NOW, [job('a', 'local')]);
  lists(watch, 'local', NOW, [
    [210, NOW - 2 * DAY, 'shop'],
    [210, NOW - HOUR, 'before the update'],
    [211, NOW - HOUR, 'old-name'],
  ]);
  expect(watch.waits(NOW + 60)).toEqual([]);
});

test.each([
  ['sat *-1..7 15:00', 35],
  ['mon *-1 02:00', 427],
  ['*-1 02:00', 31],
  ['sun 02:00', 7],
])('%s leaves at most %i days between two backups', (schedule, days) => {
  expect(longestGapBetweenRuns(schedule) / DAY).toBe(days);
});

test('of a night whose run Proxmox skips, since the clocks skip its hour, nothing is told until the next one is missed', () => {
  const watch = new DetectorDriver();
  const skips = NOW + 2 * DAY;
  const good = (at: number, made: number) =>
    lists(watch, 'local', at, [
      [210, made],
      [211, made],
    ]);
  const hours = (from: number, to: number, nextRun: number, made: number) => {
    for (let at = from; at < to; at += HOUR) {
      looks(watch, at, [job('a', 'local', { 'next-run': nextRun })]);
      good(at, made);
      watch.waits(at + 60);
    }
    return gistOf(watch.news);
  };
  hours(NOW, NOW + DAY, NOW + DAY, NOW + 300);
  // The run after this one would be due at `skips`.
  expect(hours(NOW + DAY, skips + DAY - HOUR, skips + DAY - HOUR, NOW + DAY + 300)).toEqual([]);
  expect(hours(skips + DAY - HOUR, skips + DAY + 4 * HOUR, skips + 2 * DAY - HOUR, NOW + DAY + 300)).toEqual([
    'backup-too-old warning opens',
  ]);
});
