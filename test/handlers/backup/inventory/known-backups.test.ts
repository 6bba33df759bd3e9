import { expect, test } from 'vitest';
import {
  lastBackupFact,
  readKnownBackups,
  readKnownGuestBackups,
} from '../../../../handlers/backup/inventory/known-backups.ts';
import type { Backup, BackupListSource } from '../../../../src/core/backups/backups.ts';
import type { ClusterReader } from '../../../../src/core/cluster/cluster.ts';
import { backup, type FakeWorld, NOW } from '../../../support/commands/fake-cluster-reader.ts';
import { has, lacks, orRefusal, refused } from '../../../support/commands/outcomes.ts';
import { BLIND, LOCAL_DOWN, OURS, readerOf, STORAGES, THEIRS, UNCLEAR } from './sample-backups.ts';

const FOUND = '5 h ago on backups';
const unread = [{ id: 'pbs' }];

// biome-ignore format: this is a table
test.each<[string, Backup[], { unread?: typeof unread; onlyLogged?: string[] }, unknown]>([
  ['several of its own', [backup(117, 9), OURS, backup(117, 7)], {}, FOUND],
  ['a known size', [backup(117, 5)], {}, has(`${FOUND}, 2`)],
  ['only a log of it', [OURS], { onlyLogged: ['backups'] }, `${FOUND}, by its task log`],
  ['an unread storage beside it', [OURS], { unread }, `${FOUND}; pbs could not be read`],
  ['a newer one of another cluster', [THEIRS, OURS], {}, FOUND],
  ['newer ones of unknown owner', [{ ...THEIRS, owner: 'unknown' }, { ...UNCLEAR, storage: 'pbs' }, OURS], {}, has(`${FOUND}; the newest on pbs`)],
  ['an equally old one of unknown owner', [{ ...UNCLEAR, at: OURS.at }, OURS], {}, FOUND],
  ['a damaged one of unknown owner', [{ ...UNCLEAR, verified: 'failed' }, OURS], {}, FOUND],
  ['only one of unknown owner', [UNCLEAR], {}, has('unknown: the newest')],
  ['only an unread storage', [], { unread }, has('unknown: pbs')],
  ['only empty logs', [], { onlyLogged: ['pbs'] }, has('unknown: none in')],
  ['only a damaged one of its own', [THEIRS, { ...OURS, verified: 'failed' }], {}, 'only damaged ones'],
  ['a newer one that is unproven', [backup(117, 1, { isUnproven: true }), OURS], {}, `${FOUND}; a newer one may be damaged`],
  ['a damaged and an unproven one', [backup(117, 1, { verified: 'failed' }), { ...OURS, isUnproven: true }], {}, has('none verified since')],
  ['only unproven ones of others', [{ ...THEIRS, isUnproven: true }, { ...OURS, owner: 'earlier-guest' }], {}, has('only those of an earlier guest')],
  ['only one without a time', [{ ...OURS, at: 0 }], {}, lacks('ago')],
  ['only one of another cluster', [THEIRS], {}, 'none found'],
])('the last backup of a guest with %s', (_, backups, more, value) => {
  expect(lastBackupFact('Backup', { value: { backups, unread: [], ...more } }, NOW / 1000).value).toEqual(value);
});

test('a card claims a usable backup only if it has read one', () => {
  const { claims } = lastBackupFact('Backup', { value: { backups: [THEIRS, OURS], unread: [] } }, NOW / 1000);
  expect(claims).toEqual([{ kind: 'usable-backup', vmid: 117, at: OURS.at, storage: 'backups' }]);
  expect(lastBackupFact('Backup', { failed: 'timeout' }, NOW / 1000)).toEqual({
    label: 'Backup',
    value: has('timeout'),
  });
});

test.each<[string, Partial<FakeWorld>, object]>([
  ['an empty list is believed', {}, { source: 'storage', backups: [] }],
  ['an empty list is refused if the token may not see backups', BLIND, refused('no-privilege', 'token')],
  ['listed backups count whatever the rights say', { ...BLIND, backups: [OURS] }, { backups: [OURS] }],
])('on a storage, %s', async (_, given, expected) => {
  expect(await orRefusal(() => readKnownBackups(readerOf(given), 'ovh2', 'backups'))).toMatchObject(expected);
});

const listedBy = (source: BackupListSource): Partial<ClusterReader> => ({
  knownBackups: async (_, storage) => ({ source, backups: storage === 'backups' ? [backup(103, 1), OURS] : [] }),
});

// biome-ignore format: this is a table
test.each<[string, Partial<FakeWorld>, Partial<ClusterReader>, object]>([
  ['Proxmox shows that there are none', {}, listedBy('logs'), {}],
  ['only the node shows them', BLIND, listedBy('node'), { backups: [OURS] }],
  ['only logs show them', BLIND, listedBy('logs'), { backups: [OURS], onlyLogged: ['local', 'backups'] }],
  ['nothing shows them', BLIND, {}, { unread: [{ id: 'local' }, { id: 'backups' }] }],
  ['Proxmox shows one storage', { ...BLIND, backups: [OURS] }, listedBy('logs'), { backups: [OURS], onlyLogged: ['local'] }],
  ['a storage is down', { ...BLIND, ...LOCAL_DOWN }, listedBy('logs'), { backups: [OURS], unread: [{ id: 'local' }], onlyLogged: ['backups'] }],
  ['the storages are disabled', { ...BLIND, storages: { ovh2: STORAGES.map((one) => ({ ...one, active: false, disabled: true as const })) } }, listedBy('logs'), {}],
])('the backups of a guest when %s', async (_, given, source, expected) => {
  const reader = readerOf(given);
  const known = await readKnownGuestBackups({ ...reader, ...source }, await reader.findGuest('117'));
  expect(known).toEqual({ backups: [], unread: [], onlyLogged: [], ...expected });
});
