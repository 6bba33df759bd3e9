import { DateTime } from 'luxon';
import { describe, expect, test } from 'vitest';
import {
  planSnapshotUpkeep,
  type SnapshotRetention,
  scheduledClassOf,
  scheduledSnapshotName,
  snapshotKeptUntil,
  snapshotRetentionOf,
} from '../../../../handlers/snapshot/schedule/retention.ts';
import type { Snapshot } from '../../../../src/core/cluster/cluster.ts';
import { HOUR, PARIS, scheduledSnapshot } from './scheduled-guests.ts';

const DAY = 86_400;
const at = (text: string, zone = PARIS): number => DateTime.fromISO(text, { zone }).toSeconds();

/** What a schedule that runs at these times has made, each on the world the earlier ones left. */
function lived(
  times: readonly number[],
  keep: SnapshotRetention,
  zone = PARIS,
  before: readonly Snapshot[] = [],
): Snapshot[] {
  let all = [...before];
  for (const now of times) {
    const { make, remove } = planSnapshotUpkeep(all, keep, now, zone);
    all = [...all.filter((each) => !remove.includes(each)), ...make.map((kind) => scheduledSnapshot(kind, now))];
  }
  return all;
}

const hours = (from: string, count: number, zone = PARIS): number[] =>
  Array.from({ length: count }, (_, n) => at(from, zone) + n * HOUR);

describe('which are due', () => {
  const keep = { hourly: 36 * HOUR, daily: 5 * DAY, weekly: 28 * DAY, monthly: 60 * DAY };

  test('hourly, daily, weekly and monthly snapshots are each due once in their period', () => {
    const first = planSnapshotUpkeep([], keep, at('2026-11-18T05:07'), PARIS);
    expect(first).toEqual({ make: ['hourly', 'daily', 'weekly', 'monthly'], remove: [] });
    const all = first.make.map((kind) => scheduledSnapshot(kind, at('2026-11-18T05:07')));
    expect(planSnapshotUpkeep(all, keep, at('2026-11-18T05:59:59'), PARIS).make).toEqual([]);
    expect(planSnapshotUpkeep(all, keep, at('2026-11-18T06:00'), PARIS).make).toEqual(['hourly']);
    expect(planSnapshotUpkeep(all, keep, at('2026-11-19T00:00'), PARIS).make).toEqual(['hourly', 'daily']);
    expect(planSnapshotUpkeep(all, keep, at('2026-11-23T00:00'), PARIS).make).toEqual(['hourly', 'daily', 'weekly']);
    expect(planSnapshotUpkeep(all, keep, at('2026-12-01T00:00'), PARIS).make).toEqual([
      'hourly',
      'daily',
      'weekly',
      'monthly',
    ]);
  });

  test('days begin at midnight of the cluster, not of UTC', () => {
    const all = [scheduledSnapshot('daily', at('2026-11-18T12:07'))];
    expect(planSnapshotUpkeep(all, { daily: DAY }, at('2026-11-18T23:59'), PARIS).make).toEqual([]);
    expect(planSnapshotUpkeep(all, { daily: DAY }, at('2026-11-19T00:01'), PARIS).make).toEqual(['daily']);
    expect(planSnapshotUpkeep(all, { daily: DAY }, at('2026-11-19T00:01'), 'Pacific/Honolulu').make).toEqual([]);
  });

  test('clocks forward: the hour that is not there is not made up for', () => {
    // 2027-03-28: 02:00 becomes 03:00.
    const all = lived(hours('2027-03-28T00:07', 5), { hourly: 36 * HOUR, daily: 5 * DAY });
    const local = all.map(
      ({ at: time, name }) => `${name.split('-')[1]} ${DateTime.fromSeconds(time, { zone: PARIS }).toFormat('HH:mm')}`,
    );
    expect(local).toEqual([
      'hourly 00:07',
      'daily 00:07',
      'hourly 01:07',
      'hourly 03:07',
      'hourly 04:07',
      'hourly 05:07',
    ]);
  });

  test('clocks back: both hours of that name have one, and every name is another', () => {
    // 2026-10-25: 03:00 becomes 02:00.
    const all = lived(hours('2026-10-25T00:07', 6), { hourly: 36 * HOUR, daily: 5 * DAY });
    const local = all
      .filter(({ name }) => name.includes('hourly'))
      .map(({ at: time }) => DateTime.fromSeconds(time, { zone: PARIS }).toFormat('HH:mm ZZ'));
    expect(local).toEqual([
      '00:07 +02:00',
      '01:07 +02:00',
      '02:07 +02:00',
      '02:07 +01:00',
      '03:07 +01:00',
      '04:07 +01:00',
    ]);
    expect(new Set(all.map(({ name }) => name)).size).toBe(all.length);
    expect(all.filter(({ name }) => name.includes('daily'))).toHaveLength(1);
  });

  test('a day of 23 and one of 25 hours have one daily each, also where midnight itself is skipped', () => {
    for (const [from, zone] of [
      ['2027-03-27T12:07', PARIS],
      ['2026-10-24T12:07', PARIS],
      ['2027-04-29T12:07', 'Africa/Cairo'],
    ] as const) {
      const all = lived(hours(from, 72, zone), { daily: 30 * DAY }, zone);
      const days = all.map(({ at: time }) => DateTime.fromSeconds(time, { zone }).toISODate());
      expect(new Set(days).size).toBe(days.length);
      expect(days).toHaveLength(4);
    }
  });

  test('after a downtime one of each class is made, not one for every hour that was missed', () => {
    const before = lived(hours('2026-11-10T00:07', 4), keep);
    expect(planSnapshotUpkeep(before, keep, at('2026-11-18T05:07'), PARIS).make).toEqual(['hourly', 'daily', 'weekly']);
    const after = lived([at('2026-11-18T05:07')], keep, PARIS, before);
    expect(planSnapshotUpkeep(after, keep, at('2026-11-18T05:08'), PARIS).make).toEqual([]);
  });

  test('a clock set back a little makes nothing twice, and one that was far ahead does not stop the schedule', () => {
    const now = at('2026-11-18T05:07');
    expect(planSnapshotUpkeep([scheduledSnapshot('hourly', now + 1200)], keep, now, PARIS).make).not.toContain(
      'hourly',
    );
    const ahead = scheduledSnapshot('hourly', at('2030-01-01T00:07'));
    const { make, remove } = planSnapshotUpkeep([ahead], keep, now, PARIS);
    expect(make).toContain('hourly');
    expect(remove).toEqual([]);
  });

  test('one that is half made does not count, and is never deleted', () => {
    const now = at('2026-11-18T05:07');
    const half = scheduledSnapshot('hourly', now - 60 * DAY, { usable: false });
    const { make, remove } = planSnapshotUpkeep(
      [half, scheduledSnapshot('hourly', now - HOUR)],
      { hourly: DAY },
      now,
      PARIS,
    );
    expect({ make, remove }).toEqual({ make: ['hourly'], remove: [] });
  });
});

describe('which are past their time', () => {
  test('hourly snapshots are deleted at the age that keep gives', () => {
    const all = lived(hours('2026-11-15T00:07', 72), { hourly: 36 * HOUR });
    expect(all).toHaveLength(36);
    expect(all.at(-1)?.at).toBe(at('2026-11-15T00:07') + 71 * HOUR);
  });

  test('the newest of a class stays until another is there, however old it is', () => {
    const now = at('2026-11-18T05:07');
    const old = [scheduledSnapshot('daily', now - 20 * DAY), scheduledSnapshot('daily', now - 19 * DAY)];
    expect(planSnapshotUpkeep(old, { daily: 5 * DAY }, now, PARIS).remove).toEqual([old[0]]);
    const after = [...old.slice(1), scheduledSnapshot('daily', now)];
    expect(planSnapshotUpkeep(after, { daily: 5 * DAY }, now + 60, PARIS).remove).toEqual([old[1]]);
  });

  test('the schedule deletes only snapshots that it made itself: name, note, mark and class must all agree', () => {
    const now = at('2026-11-18T05:07');
    const past = now - 90 * DAY;
    const ours = scheduledSnapshot('hourly', past);
    const others: Snapshot[] = [
      scheduledSnapshot('hourly', past, { description: 'scheduled hourly' }),
      scheduledSnapshot('hourly', past, { description: 'before the upgrade\nbascule:r-1' }),
      scheduledSnapshot('hourly', past, { description: 'scheduled daily\nbascule:r-1' }),
      scheduledSnapshot('hourly', past, { name: 'before-upgrade' }),
      scheduledSnapshot('hourly', past, { name: 'bascule-hourly-yesterday' }),
      scheduledSnapshot('hourly', past, { name: 'bascule-yearly-20261118T0407' }),
      scheduledSnapshot('hourly', past, { name: 'autohourly261118020001' }),
      scheduledSnapshot('hourly', past, { description: 'scheduled hourly\nxbascule:r-1' }),
    ];
    const all = [...others, ours, scheduledSnapshot('hourly', now)];
    expect(others.map(scheduledClassOf)).toEqual(others.map(() => undefined));
    expect(planSnapshotUpkeep(all, { hourly: HOUR, daily: HOUR }, now, PARIS).remove).toEqual([ours]);
  });

  test('a class no rule keeps any more is left alone', () => {
    const now = at('2026-11-18T05:07');
    const weekly = [scheduledSnapshot('weekly', now - 90 * DAY), scheduledSnapshot('weekly', now - 80 * DAY)];
    expect(planSnapshotUpkeep(weekly, { hourly: HOUR }, now, PARIS).remove).toEqual([]);
    expect(snapshotKeptUntil(weekly[0]!, { hourly: HOUR })).toBeUndefined();
    expect(snapshotKeptUntil(weekly[0]!, { weekly: DAY })).toBe(now - 89 * DAY);
  });

  test('where Proxmox does not tell the time, the name does', () => {
    const now = at('2026-11-18T05:07');
    const nameless = scheduledSnapshot('hourly', now - 40 * HOUR, { at: 0 });
    expect(snapshotKeptUntil(nameless, { hourly: HOUR })).toBe(now - 39 * HOUR);
    expect(
      planSnapshotUpkeep([nameless, scheduledSnapshot('hourly', now)], { hourly: HOUR }, now, PARIS).remove,
    ).toEqual([nameless]);
  });
});

describe('rules', () => {
  const rules = [
    { vmids: [103], tags: [], keep: { hourly: 10 } },
    { vmids: [], tags: ['Prod'], keep: { hourly: 20, daily: 5 } },
  ];

  test('a guest gets scheduled snapshots by its tag or number, and the longest keep counts', () => {
    expect(snapshotRetentionOf({ vmid: 103, tags: [] }, rules)).toEqual({ hourly: 10 });
    expect(snapshotRetentionOf({ vmid: 103, tags: ['prod'] }, rules)).toEqual({ hourly: 20, daily: 5 });
    expect(snapshotRetentionOf({ vmid: 104, tags: ['test'] }, rules)).toBeUndefined();
  });

  test('names fit what Proxmox takes, in every class', () => {
    for (const kind of ['hourly', 'daily', 'weekly', 'monthly'] as const)
      expect(scheduledSnapshotName(kind, at('2026-11-21T06:00'))).toMatch(
        new RegExp(`^bascule-${kind}-20261121T0500$`),
      );
    expect(scheduledSnapshotName('monthly', 0).length).toBeLessThanOrEqual(40);
  });
});
