import { expect, test } from 'vitest';
import {
  nameStorages,
  readGuestBackups,
  readNeededBackups,
} from '../../../../handlers/backup/inventory/guest-backups.ts';
import {
  lastBackupFact,
  readKnownBackups,
  readKnownGuestBackups,
} from '../../../../handlers/backup/inventory/known-backups.ts';
import {
  clusterForNotes,
  confirmOwner,
  damagedBackupDangers,
  incompleteBackupDangers,
  otherOwnerDangers,
  withoutOtherClusters,
} from '../../../../handlers/backup/inventory/owners.ts';
import type { Backup, BackupListSource } from '../../../../src/core/backups/backups.ts';
import type { ClusterReader } from '../../../../src/core/cluster/cluster.ts';
import { answerOf } from '../../../support/commands/call-command.ts';
import { backup, type FakeWorld, fakeView, fourNodes, NOW } from '../../../support/commands/fake-cluster-reader.ts';
import { has, lacks, orRefusal, refused } from '../../../support/commands/outcomes.ts';

const GUEST = { vmid: 117, node: 'ovh2' };
const OURS = backup(117, 5, { size: 0 });
const THEIRS = backup(117, 2, { owner: 'another-cluster' });
const UNCLEAR = backup(117, 1, { owner: 'unknown' });
const BLIND = { permissions: { '/': ['VM.Audit'] } };
const STORAGES = fourNodes().storages['ovh2']!;
const LOCAL_DOWN = { storages: { ovh2: STORAGES.map((one) => ({ ...one, active: one.id !== 'local' })) } };
const readerOf = (given: Partial<FakeWorld>) => fakeView({ ...fourNodes(), backups: [], ...given });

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

// biome-ignore format: this is a table
test.each<[string, Backup[], string | undefined, object]>([
  ['takes a backup from another', [THEIRS, OURS], undefined, { backups: [THEIRS, OURS] }],
  ['takes a named backup from another', [OURS], OURS.volid, { backups: [OURS] }],
  ['refuses if no other has one of ours', [THEIRS], undefined, refused('unavailable', 'no other storage')],
  ['refuses a named backup on it', [OURS], 'local:backup/vzdump-lxc-117.tar', { kind: 'unavailable', why: lacks('no other storage') }],
])('while a storage is down, a restore %s', async (_, backups, volid, expected) => {
  const reader = readerOf({ ...LOCAL_DOWN, backups });
  expect(await orRefusal(() => readNeededBackups(reader, GUEST, volid, 'Not restored'))).toMatchObject(expected);
});

test.each<[string, Backup[], string]>([
  ['waits for a slow storage that it needs', [], ''],
  ['does not wait for a slow storage that it can do without', [OURS], 'local'],
])('a restore %s', async (_, backups, stillUnread) => {
  const world: FakeWorld = { ...fourNodes(), ...LOCAL_DOWN, backups };
  const storages: ClusterReader['storages'] = async (_node, needed) => {
    expect(needed).toEqual(['local']);
    world.storages = { ovh2: STORAGES };
    return STORAGES;
  };
  const read = await readNeededBackups({ ...fakeView(world), storages }, GUEST, undefined, 'Not restored');
  expect(nameStorages(read.unread)).toBe(stillUnread);
});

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

test.each<[Partial<Backup>, object[]]>([
  [{ verified: 'ok' }, []],
  [{ verified: 'failed' }, [{ code: 'damaged-backup' }]],
  [{ skipped: ['mail.db'] }, [{ code: 'damaged-backup', says: has('mail.db') }]],
  [{ owner: 'unknown' }, [{ code: 'backup-owner', says: has('may belong') }]],
  [{ owner: 'another-cluster' }, [{ code: 'backup-owner', says: has('belongs') }]],
])('the dangers of restoring a backup with %j', (marks, risks) => {
  const one = backup(117, 1, marks);
  expect([...damagedBackupDangers(one), ...incompleteBackupDangers(one), ...otherOwnerDangers(one)]).toMatchObject(
    risks,
  );
});
