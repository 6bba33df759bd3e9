import { expect, test } from 'vitest';
import { readGuestBackups } from '../../../../handlers/backup/inventory/guest-backups.ts';
import {
  clusterForNotes,
  confirmOwner,
  hasLostChunks,
  withoutOtherClusters,
} from '../../../../handlers/backup/inventory/owners.ts';
import type { Backup } from '../../../../src/core/backups/backups.ts';
import { answerOf } from '../../../support/commands/call-command.ts';
import { backup, type FakeWorld, fourNodes } from '../../../support/commands/fake-cluster-reader.ts';
import { GUEST, OURS, readerOf, THEIRS, UNCLEAR } from './sample-backups.ts';

test.each<[string, string, Backup, Partial<FakeWorld>]>([
  ['the MAC of our guest', 'ours', UNCLEAR, {}],
  ['that MAC and the notes of another cluster', 'another-cluster', THEIRS, {}],
  ['another MAC', 'unknown', UNCLEAR, { archived: { [UNCLEAR.volid]: { mac: 'BC:24:11:00:09:99' } } }],
  ['no MAC on either side', 'unknown', UNCLEAR, { guests: [{ ...GUEST, name: 'wiki' }] }],
  ['no guest to compare with', 'unknown', UNCLEAR, { guests: [] }],
  ['an unreadable configuration', 'unknown', UNCLEAR, { broken: { backupGuest: 'timeout' } }],
])('a backup with %s counts as %s', async (_, expected, one, given) => {
  const { volid, owner = 'ours' } = await confirmOwner(one, 'ovh2', readerOf({ backups: [one], ...given }));
  expect([volid, owner]).toEqual([one.volid, expected]);
});

test('only the newest six backups of unknown owner are opened', async () => {
  const unclear = Array.from({ length: 7 }, (_, index) => backup(117, 10 + index, { owner: 'unknown' }));
  const { backups } = await readGuestBackups(readerOf({ backups: [OURS, ...unclear] }), GUEST);
  expect(backups.filter(({ owner }) => owner)).toEqual(unclear.slice(6));
});

test('lists hide the backups of other clusters, but not those of unknown owner', () => {
  expect(withoutOtherClusters([UNCLEAR, THEIRS, OURS])).toEqual([UNCLEAR, OURS]);
});

test('the list of one guest marks a backup of unknown owner', async () => {
  const world = { ...fourNodes(), backups: [UNCLEAR], broken: { backupGuest: 'timeout' } };
  expect(JSON.stringify(await answerOf('backup list', { vmid: '117' }, world))).toContain('owner unknown');
});

test('notes name the cluster only where another one has the same vmid', async () => {
  const reader = readerOf({ vmidsOfOtherClusters: [117] });
  const { sharedVmids: _, ...alone } = reader;
  expect(await clusterForNotes(117, reader)).toBe('off');
  expect(await clusterForNotes(103, reader)).toBeUndefined();
  expect(await clusterForNotes(117, alone)).toBeUndefined();
});

// biome-ignore format: this is a table
test.each<[string, boolean, Partial<Backup>[], string[]]>([
  ['the newest is sound', false, [{}, { isUnproven: true }], ['other']],
  ['the newest is unproven', true, [{ isUnproven: true }, {}], []],
  ['the newest has failed, and the one before is sound', false, [{ verified: 'failed' }, {}], []],
  ['the newest has failed, and the one before is unproven', true, [{ verified: 'failed' }, { isUnproven: true }, {}], []],
  ['all have failed', true, [{ verified: 'failed' }, { verified: 'failed' }], []],
  ['only another storage has an unproven one', false, [{ storage: 'other', isUnproven: true }, {}], []],
  ['the guest has none, but the storage has lost chunks', true, [], ['backups']],
])('where %s, a new backup may take over damage: %s', async (_, mayTakeOver, marks, withLostChunks) => {
  const backups = marks.map((one, index) => backup(103, 24 * index, one)).toReversed();
  const reader = { storagesWithLostChunks: async () => withLostChunks };
  expect(await hasLostChunks('backups', backups, reader as never)).toBe(mayTakeOver);
});
