import { expect, test } from 'vitest';
import {
  type ForeignGuest,
  guestTypeOfBackup,
  judgeBackupOwners,
  type OwnGuest,
  possibleTwins,
  writesNamelessNotes,
} from '../../../../src/core/backups/backup-owner.ts';
import { DAY, MINUTE } from '../../../../src/core/basics/time-units.ts';

const OURS = { name: 'web', cluster: 'home' };
const backup = (notes: string | undefined, at = DAY) => ({
  volid: 'pbs:backup/ct/100/2026-12-01T02:00:00Z',
  notes,
  at,
});

test.each<[string, string, string, Partial<ForeignGuest>]>([
  ['our name', 'ours', 'web', { name: 'mail' }],
  ['their name', 'another-cluster', 'mail', { name: 'mail' }],
  ['a shared name', 'unknown', 'web', {}],
  ['a shared name and our cluster', 'ours', 'home web', {}],
  ['a shared name and their cluster', 'another-cluster', 'office web', {}],
  ['a name shared with a standby site', 'ours', 'web', { isOnlyReading: true }],
  ['no name, beside a standby site', 'unknown', '', { isOnlyReading: true }],
  ['a name shared with a VM', 'ours', 'web', { type: 'qemu' }],
])('the backup of a container with %s counts as %s', (_, expected, notes, twin) => {
  const judged = judgeBackupOwners([backup(notes)], OURS, [
    { vmid: 100, type: 'lxc', name: 'web', cluster: 'office', ...twin },
  ]);
  expect(judged.map(({ owner }) => owner ?? 'ours')).toEqual([expected]);
});

test.each([
  ['a minute', 'ours', MINUTE],
  ['a day and 30 minutes', 'unknown', DAY + 30 * MINUTE],
  ['a day and 31 minutes', 'ours', DAY + 31 * MINUTE],
  ['a week', 'unknown', 7 * DAY],
  ['eight days', 'ours', 8 * DAY],
])('later backups with another name that are %s apart count as %s', (_, expected, gap) => {
  const judged = judgeBackupOwners([backup('web'), backup('mail', 2 * DAY), backup('mail', 2 * DAY + gap)], OURS, []);
  expect(judged.map(({ owner }) => owner ?? 'ours')).toEqual(['ours', expected, expected]);
});

test.each<[string, string, string | undefined, number[]]>([
  ['another name before ours', 'ours', 'mail', [8, 9, 10]],
  ['another name before and after ours', 'unknown', 'mail', [9, 11]],
  ['our name and more', 'ours', 'web nightly', [11, 12]],
  ['blank notes', 'ours', ' ', [11, 12]],
  ['no notes', 'ours', undefined, [11, 12]],
  ['another name, of which the third newest was on schedule', 'unknown', 'mail', [11, 12, 13.2, 14.4]],
  ['another name, of which the newest three were not on schedule', 'ours', 'mail', [11, 12, 13.2, 14.4, 15.6]],
])('beside our backup of day 10, those with %s count as %s', (_, expected, notes, days) => {
  const judged = judgeBackupOwners([backup('web', 10 * DAY), ...days.map((day) => backup(notes, day * DAY))], OURS, []);
  expect(judged.map(({ owner }) => owner ?? 'ours')).toEqual(['ours', ...days.map(() => expected)]);
});

test.each([
  ['the name of one of them', 'another-cluster', 'mail', OURS],
  ['a name shared with the one that writes', 'unknown', 'web', OURS],
  ['no name, when our guest is gone', 'unknown', '', undefined],
])('beside two other clusters, a backup with %s counts as %s', (_, owner, notes, ours) => {
  const standby = { vmid: 100, type: 'lxc', name: 'mail', isOnlyReading: true } as const;
  expect(judgeBackupOwners([backup(notes)], ours, [standby, ...possibleTwins(100, 'web')])).toMatchObject([{ owner }]);
});

test.each(['pbs:backup/vm/100/2026-12-01T02:00:00Z', 'nfs:backup/vzdump-qemu-100.vma'])(
  '%s is of a VM, which a cluster that was never seen may own',
  (volid) => {
    expect(guestTypeOfBackup(volid)).toBe('qemu');
    expect(judgeBackupOwners([{ volid, at: DAY }], OURS, possibleTwins(100))).toMatchObject([{ owner: 'unknown' }]);
  },
);

test.each([
  [undefined, false],
  ['{{cluster}}, {{guestname}}', false],
  ['{{vmid}}-{{guestname}}', true],
  ['nightly', true],
])('whether the template %s writes notes without the name: %s', (template, expected) => {
  expect(writesNamelessNotes(template)).toBe(expected);
});

test('beside a job of our own whose notes name no guest, other notes prove nothing', () => {
  const backups = [backup('web'), backup('nightly', 2 * DAY), backup('nightly', 3 * DAY)];
  const ownersOf = (ours: OwnGuest) => judgeBackupOwners(backups, ours, []).map(({ owner }) => owner ?? 'ours');
  expect(ownersOf(OURS)).toEqual(['ours', 'unknown', 'unknown']);
  expect(ownersOf({ ...OURS, hasNamelessNotes: true })).toEqual(['ours', 'ours', 'ours']);
});

test('a VM of another cluster casts no doubt on the backups of our container that have no notes', () => {
  const backups = [backup(undefined), { volid: 'pbs:backup/vm/100/2026-12-01T02:00:00Z', at: DAY }];
  const judged = judgeBackupOwners(backups, OURS, [{ vmid: 100, type: 'qemu' }]);
  expect(judged.map(({ owner }) => owner ?? 'ours')).toEqual(['ours', 'unknown']);
});
