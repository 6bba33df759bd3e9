import { describe, expect, test } from 'vitest';
import type { PruneRule, Pruning } from '../../../../handlers/backup/losses/lost-backups.ts';
import {
  describeBackupOwner,
  describePrunedBackups,
  prunedBackupFacts,
  summarizePruning,
} from '../../../../handlers/checks/backups/pruning-text.ts';
import type { PlanChange } from '../../../../src/core/changes/change.ts';
import type { CheckContext } from '../../../../src/core/changes/check.ts';
import type { Backup, Guest } from '../../../../src/core/cluster/cluster.ts';
import { GIB } from '../../../support/commands/fake-cluster-reader.ts';
import { create, restore, start } from '../sample-changes.ts';

/** The backups are those of January 2024, which began on a Monday. Each is of 02:30 and has 1 GiB. */

const backups = (from: number, to: number, owner?: Backup['owner']) =>
  Array.from(
    { length: to - from + 1 },
    (_, index) => ({ at: Date.UTC(2024, 0, from + index, 2, 30, 15) / 1000, size: GIB, owner }) as Backup,
  );
const MONTH = backups(1, 31);
const days = (...numbers: number[]) => numbers.map((day) => MONTH[day - 1]!);
const rule = (job: string, more: object = {}) => ({ job, keep: { last: 1 }, ...more }) as unknown as PruneRule;
const guest = (vmid: number) => ({ vmid }) as Guest;

const loss = (parts: Partial<Pruning> = {}): Pruning => ({
  ...{ guest: guest(103), storage: 'pbs', rules: [rule('nightly')], others: [], ofServer: [], all: MONTH },
  ...{ first: days(1), later: [], onlyRotates: false, leavesOnlyDamaged: false },
  ...parts,
});

const contextOf = (changes: PlanChange[] = [], name = '') =>
  ({
    changes,
    zone: 'UTC',
    sees: () => true,
    label: ({ vmid }: Guest) => `CT ${vmid}${name}`,
  }) as unknown as CheckContext;
const context = contextOf();
const listOf = (parts: Partial<Pruning>, label = '') =>
  prunedBackupFacts(label, loss(parts), context).map(({ value }) => value);

describe('the list of deleted backups', () => {
  test('says which go with the next run, and which later', () => {
    expect(listOf({ first: days(1, 2), later: days(3) })).toEqual([
      'With its next run: Mon 1 Jan 2024 (1 GiB), Tue 2 Jan 2024 (1 GiB). Over the following runs: Wed 3 Jan 2024 (1 GiB).',
    ]);
    expect(listOf({ first: [], later: days(3) })).toEqual([
      'Not with its next run, but with later ones: Wed 3 Jan 2024 (1 GiB).',
    ]);
  });

  test('names ten one by one, and eleven as a stretch', () => {
    expect(listOf({ first: MONTH.slice(0, 10) })).toEqual([expect.stringMatching(/: (?:[^,]+\(1 GiB\)[,.]){10}$/)]);
    expect(listOf({ first: MONTH.slice(0, 11) })).toEqual([
      'With its next run: all 11 from Mon 1 Jan 2024 02:30 to Thu 11 Jan 2024 02:30 (11 GiB).',
    ]);
  });

  test('is one fact below 600 characters with its label, and else facts of six backups', () => {
    const seven = { first: MONTH.slice(0, 7) };
    const room = 599 - String(listOf(seven)[0]).length;
    expect(listOf(seven, 'a'.repeat(room))).toHaveLength(1);
    const label = 'a'.repeat(room + 1);
    expect(prunedBackupFacts(label, loss(seven), context)).toEqual([
      { label, value: expect.stringMatching(/^With its next run: Mon 1 .*\), Sat 6 Jan 2024 \(1 GiB\)\.$/) },
      { label, value: 'With its next run: Sun 7 Jan 2024 (1 GiB).' },
    ]);
  });
});

describe('the summary of deleted backups', () => {
  const foreign = (count: number) => backups(1, count, 'another-cluster');

  // biome-ignore format: this is a table
  test.each<[string, Partial<Pruning>, RegExp]>([
    ['names no other cluster for our own', {}, /^Backup job nightly \(keeps .+\) will delete 1 backup of CT 103 on pbs\.$/],
    ['does not shout of a rotation', { onlyRotates: true }, /\) will eventually delete 1 backup of CT 103 on pbs/],
    ['counts one of another cluster', { first: foreign(1), later: days(9) }, /pbs\. Of these, 1 belongs to .*another cluster\.$/],
    ['counts two', { first: foreign(2) }, /pbs\. Of these, 2 belong to .*another cluster\.$/],
    ['counts those of an unknown owner apart', { first: backups(1, 2, 'unknown'), later: days(9) }, /pbs\. Of these, 2 may be/],
    ['says both', { first: foreign(1), later: backups(1, 2, 'unknown') }, /1 belongs to .*another cluster\. Of these, 2 may be/],
  ])('%s', (_, parts, text) => expect(summarizePruning(loss(parts), context)).toMatch(text));
});

describe('the danger of deleted backups', () => {
  const withLongName = (...losses: Pruning[]) => describePrunedBackups(losses, contextOf([], ` ${'x'.repeat(600)}`));

  test('holds the list up to 600 characters, and leaves a longer one to the facts', () => {
    const { says } = describePrunedBackups([loss()], context);
    expect(says).toMatch(/on pbs\. With its next run: Mon 1 Jan 2024 \(1 GiB\)\. To keep one/);
    const factsAt = (length: number) =>
      describePrunedBackups([loss()], contextOf([], 'x'.repeat(length - says.length))).facts.length;
    expect([600, 601].map(factsAt)).toEqual([0, 1]);
  });

  test('names a guest that loses backups on two storages, each job once, and the oldest backup', () => {
    const second = { storage: 'nas', ofServer: [rule('p', { onlyPrunes: true })], first: days(2, 3), later: days(4) };
    const { says, facts } = withLongName(loss({ first: days(5), onlyRotates: true }), loss(second));
    expect(says).toMatch(
      /^Backup job nightly \([^)]+\) with the Backup Server's job p \([^)]+\) will delete 4 backups/,
    );
    expect(says).toMatch(/of CT 103 x+, 3 of them with its next run\. The oldest is from Tue 2 Jan 2024\. To keep/);
    expect(facts.map(({ label }) => label.slice(0, 17))).toEqual(Array(3).fill('Deleted of CT 103'));
  });

  test('counts two guests, and the backups of another cluster among theirs', () => {
    const other = loss({ guest: guest(110), first: backups(1, 2, 'another-cluster') });
    expect(withLongName(loss(), other).says).toMatch(/3 backups of 2 guests, 3 of them.* Of these, 2 belong to/);
  });
});

test.each([
  ['is new', [start(), create()], 'the earlier guest 150'],
  ['is restored from the backup of another', [restore()], 'the earlier guest 150'],
  ['is restored from one of them', [restore({ backup: 'pbs:backup/ct/150/2024' })], 'CT 150'],
  ['is only started', [start({ vmid: 150 })], 'CT 150'],
  ['stands beside a new one', [create({ vmid: 151 })], 'CT 150'],
])('the owner of the backups is named rightly where the guest with their number %s', (_, changes, owner) => {
  expect(describeBackupOwner(guest(150), contextOf(changes))).toBe(owner);
});

test('notes without the guest’s name are quoted, except those of another of the bot’s clusters', () => {
  const first = [
    { notes: 'mailserver' },
    { notes: 'tools, by hand' },
    {},
    { notes: 'payroll', owner: 'another-cluster' },
  ].map((more) => ({ ...MONTH[0], ...more }) as Backup);
  const lost = loss({ guest: { vmid: 103, name: 'tools' } as Guest, first });
  for (const name of ['', 'x'.repeat(600)])
    expect(describePrunedBackups([lost], contextOf([], name)).says).toContain(
      '1 may belong to another guest: “mailserver”.',
    );
});

test('a backup that shares its day is named with its time', () => {
  const noon = { ...MONTH[0]!, volid: 'noon', at: Date.UTC(2024, 0, 1, 12) / 1000 };
  expect(listOf({ all: [...MONTH, noon] })).toEqual(['With its next run: Mon 1 Jan 2024 02:30 (1 GiB).']);
});
