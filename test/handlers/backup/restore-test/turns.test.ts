import { expect, test } from 'vitest';
import { earliestBegin, guestsToTest } from '../../../../handlers/backup/restore-test/turns.ts';
import type { TestRecord } from '../../../../src/core/backups/restore-tests/records.ts';

const DAY = 86_400_000;
const NOW = 1000 * DAY;
const tested = (daysAgo: number, failures = 0): Partial<TestRecord> => {
  const at = NOW - daysAgo * DAY;
  return {
    testedAt: at,
    failure: failures ? { at, count: failures, lacks: 'booted', why: '', backupAt: 0 } : undefined,
  };
};

// biome-ignore format: this is a table
test.each<[string, (Partial<TestRecord> | undefined)[], number[]]>([
  ['the longest untested come first', [tested(22), undefined, tested(25)], [1, 2, 0]],
  ['a guest rests for 21 days', [tested(20.9), tested(21)], [1]],
  ['a first failure is tried again before all others', [undefined, tested(1, 1)], [1, 0]],
  ['but not in the same night', [tested(0, 1)], []],
  ['a second failure waits for its turn', [tested(1, 2), tested(21, 2)], [1]],
  ['a small site has one test a night', [tested(0), undefined], []],
  ['a second try that fails is not that one', [tested(0, 2), undefined], [1]],
  ['a guest that is late comes all the same', [tested(0), tested(27), tested(28)], [2]],
  ['a guest that a whole night was too short for rests', [{ unfinished: { at: NOW - DAY, why: '', cutOff: 'first' } }], []],
  ['for one round', [{ unfinished: { at: NOW - 21 * DAY, why: '', cutOff: 'first' } }], [0]],
  ['one that another test left too little time goes first', [undefined, tested(1, 1), { unfinished: { at: NOW - DAY, why: '', cutOff: 'later' } }], [2, 1, 0]],
  ['a test without a verdict lets the others go first', [{ unfinished: { at: NOW - DAY, why: '' } }, tested(22)], [1, 0]],
])('%s', (_, known, tonight) => {
  const records = new Map(known.flatMap((one, vmid) => (one ? [[vmid, { vmid, name: '', mac: '', ...one }] as const] : [])));
  const turns = guestsToTest(known.map((_one, vmid) => ({ vmid })), records, { now: NOW, nightBeganAt: NOW, since: NOW });
  expect(turns.filter(({ isForTonight }) => isForTonight).map(({ guest }) => guest.vmid)).toEqual(tonight);
});

test.each([1, 28, 29, 57, 90])('with three tests a night, none of %i guests waits for more than 31 days', (count) => {
  const guests = Array.from({ length: count }, (_, vmid) => ({ vmid }));
  const records = new Map<number, TestRecord>();
  const waitOf = (vmid: number, now: number) => (now - (records.get(vmid)?.testedAt ?? NOW)) / DAY;
  for (let now = NOW; now < NOW + 100 * DAY; now += DAY) {
    expect(Math.max(...guests.map(({ vmid }) => waitOf(vmid, now)))).toBeLessThanOrEqual(30);
    for (let budget = 3; budget > 0; budget--) {
      const next = guestsToTest(guests, records, { now, nightBeganAt: now, since: NOW }).find(
        (one) => one.isForTonight,
      );
      if (next) records.set(next.guest.vmid, { ...next.guest, name: '', mac: '', testedAt: now });
    }
  }
});

// biome-ignore format: this is a table
test.each([
  ['an hourly job has cut off after 15 minutes begins after that job', 15, 'first', 25],
  ['a late job has cut off begins with the night, since less time is left after it', 75, 'first', 0],
  ['the end of the night has cut off begins with the night', 140, 'first', 0],
  ['another test has left too little time begins with the night', 15, 'later', 0],
] as const)('a test that %s', (_, minutes, cutOff, begins) => {
  const unfinished = { at: NOW - 21 * DAY + minutes * 60_000, why: '', cutOff };
  const night = { beganAt: NOW, endsAt: NOW + 140 * 60_000 };
  expect(earliestBegin({ vmid: 100, name: '', mac: '', unfinished }, night)).toBe(NOW + begins * 60_000);
});
