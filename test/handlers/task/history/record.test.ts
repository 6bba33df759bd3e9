import { expect, test } from 'vitest';
import {
  HISTORY_LIMITS,
  recordsWithinLimits,
  recordWithReading,
  type SettingsRecord,
  type SettingsRecords,
  settingsHistorySchema,
} from '../../../../handlers/task/history/record.ts';

const [HOUR, DAY] = [3_600_000, 86_400_000];
const card = (end: number) => `virtio=BC:24:11:00:00:0${end},bridge=a`;
const uid = (letter: string) => `uid=${letter.repeat(20)}`;
const FIRST = { name: 'web', net0: card(1), cores: '2' };

function read(record: SettingsRecord | undefined, lines: Record<string, string>, at: number) {
  const settings = new Map(Object.entries(lines).map(([key, now]) => [key, { now }]));
  return recordWithReading(record, { settings, type: 'qemu', at })!;
}

test.each<[string, Record<string, string>, Record<string, string>, boolean, boolean]>([
  ['a new name', {}, { name: 'db' }, false, false],
  ['a new card', {}, { net0: card(2) }, false, false],
  ['a new name and card', {}, { name: 'db', net0: card(2) }, false, true],
  ['a new card after an absence', {}, { net0: card(2) }, true, true],
  ['the same card after an absence', {}, {}, true, false],
  ['another uid', { meta: uid('a') }, { meta: uid('b') }, false, true],
  ['its uid with a new name and card', { meta: uid('a') }, { meta: uid('a'), name: 'db', net0: card(2) }, true, false],
  ['a first uid', {}, { meta: uid('a') }, false, false],
  ['another time of creation', { meta: 'ctime=1' }, { meta: 'ctime=2' }, false, true],
])('whether %s begins a new history', (_, before, after, wasMissing, isNew) => {
  const old = { ...read(undefined, { ...FIRST, ...before }, 1), missingSince: wasMissing ? 2 : undefined };
  const { since, changes } = read(old, { ...FIRST, ...after, cores: '4' }, 3);
  expect([since, changes.length > 0]).toEqual(isNew ? [3, false] : [1, true]);
});

test('a guest that is half written is not compared, so its next change has a longer span', () => {
  const locked = read(read(undefined, FIRST, 1), { lock: 'rollback', name: 'web' }, 2);
  expect(read(locked, { ...FIRST, cores: '4' }, 3).changes).toEqual([
    { key: 'cores', from: '2', to: '4', after: 1, before: 3 },
  ]);
});

test('a pending value is recorded when it is set, and not again at the restart', () => {
  const settings = new Map([['cores', { now: '2', next: '4' }]]);
  const set = recordWithReading(read(undefined, { cores: '2' }, 1), { settings, type: 'qemu', at: 2 });
  expect(read(set, { cores: '4' }, 3).changes).toMatchObject([{ to: '4', before: 2 }]);
});

test('a guest is forgotten a day after it has gone, and a change after 90 days', () => {
  const records = { 100: read(read(undefined, FIRST, 0), { ...FIRST, cores: '4' }, HOUR) };
  const missed = recordsWithinLimits(records, new Set(), 5 * DAY);
  expect(recordsWithinLimits(missed, new Set(), 6 * DAY)).toHaveProperty('100');
  expect(recordsWithinLimits(missed, new Set(), 6 * DAY + 1)).toEqual({});
  expect(recordsWithinLimits(records, new Set([100]), 90 * DAY)[100]?.changes).toHaveLength(1);
  expect(recordsWithinLimits(records, new Set([100]), 91 * DAY)[100]).toMatchObject({ since: DAY, changes: [] });
});

function afterHourlyChanges(guests: number, hours: number): SettingsRecords {
  const listed = new Set(Array.from({ length: guests }, (_, n) => 100 + n));
  let records: SettingsRecords = {};
  for (let hour = 0; hour <= hours; hour++) {
    const next = [...listed].map((vmid) => [vmid, read(records[vmid], { memory: `${512 + hour}` }, hour * HOUR)]);
    records = recordsWithinLimits(Object.fromEntries(next), listed, hour * HOUR);
  }
  return settingsHistorySchema.parse(JSON.parse(JSON.stringify({ guests: records }))).guests;
}

test('after a year of hourly changes, a guest has its newest 50, and the record says since when it knows', () => {
  const records = afterHourlyChanges(2, 365 * 24);
  expect(records[100]?.changes).toHaveLength(HISTORY_LIMITS.changesOfGuest);
  expect(records[100]?.since).toBe((365 * 24 - 50) * HOUR);
  expect(JSON.stringify(records).length).toBeLessThan(10_000);
});

test('a cluster keeps its newest 5,000 changes', () => {
  const changes = Object.values(afterHourlyChanges(200, 30)).flatMap((record) => record.changes);
  expect(changes).toHaveLength(HISTORY_LIMITS.changesOfCluster);
  expect(Math.min(...changes.map(({ before }) => before))).toBe(6 * HOUR);
});
