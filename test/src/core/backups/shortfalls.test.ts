import { expect, test } from 'vitest';
import { matchArchive } from '../../../../src/core/backups/backup-owner.ts';
import type { Backup } from '../../../../src/core/backups/backups.ts';
import { backupShortfalls } from '../../../../src/core/backups/shortfalls.ts';
import { parseCopiedConfig } from '../../../../src/core/pve/archived-guest.ts';
import { hostnameAndMacIn, parseGuestSetup } from '../../../../src/core/pve/guest-config.ts';
import { backup } from '../../../support/commands/fake-cluster-reader.ts';
import { has } from '../../../support/commands/outcomes.ts';

test.each<[Partial<Backup>, object[]]>([
  [{}, []],
  [{ verified: 'ok' }, []],
  [{ verified: 'failed' }, [{ code: 'damaged-backup', says: has('found this backup damaged') }]],
  [{ failedToUnpack: true }, [{ code: 'damaged-backup', says: has('unpack') }]],
  [{ isUnproven: true }, [{ code: 'damaged-backup', says: has('may be damaged') }]],
  [{ skipped: ['mail.db'] }, [{ code: 'damaged-backup', says: has('mail.db'), lacks: ['mail.db'] }]],
  [{ owner: 'unknown' }, [{ code: 'backup-owner', says: has('may belong') }]],
  [{ owner: 'another-cluster' }, [{ code: 'backup-owner', says: has('belongs') }]],
  [{ owner: 'earlier-guest' }, [{ code: 'backup-owner', says: has('earlier') }]],
])('a backup with %j falls short by what is known of it', (marks, shortfalls) => {
  expect(backupShortfalls(backup(117, 1, marks))).toMatchObject(shortfalls);
});

type Config = Record<string, string>;
const UNTICKED = { mp0: 'tank:subvol-117-disk-1,mp=/srv' };
const TICKED = { mp0: `${UNTICKED.mp0},backup=1` };
const DISK = 'tank:vm-117-disk-0';

test.each<[string, Config | undefined, Config, string[]]>([
  ['holds a disk that was ticked then', TICKED, TICKED, []],
  ['holds a disk that was unticked since', TICKED, UNTICKED, []],
  ['lacks a disk that was ticked since', UNTICKED, TICKED, ['mp0 /srv']],
  ['lacks a disk that was added since', {}, TICKED, ['mp0 /srv']],
  ['lacks another disk under the same key', TICKED, { mp0: 'tank:subvol-117-disk-2,mp=/db,backup=1' }, ['mp0 /db']],
  ['lacks a disk in the place of a CD', { ide2: 'none,media=cdrom' }, { ide2: DISK }, [`ide2 ${DISK}`]],
  [
    'lacks the second of three disks',
    { scsi0: DISK, scsi2: `${DISK}2` },
    { scsi0: DISK, scsi1: `${DISK}1`, scsi2: `${DISK}2` },
    [`scsi1 ${DISK}1`],
  ],
  ['holds a disk that was moved', { scsi0: 'old:vm-117-disk-3' }, { scsi0: DISK }, []],
  ['holds a disk that is on another bus now', { sata0: DISK }, { scsi0: DISK }, []],
  ['needs no CD', {}, { ide2: 'local:iso/debian.iso,media=cdrom' }, []],
  ['needs no cloud-init drive', {}, { ide0: 'tank:vm-117-cloudinit,media=cdrom' }, []],
  ['needs no bind mount', {}, { mp0: '/mnt/nas,mp=/nas' }, []],
  ['that was not opened holds what is ticked', undefined, TICKED, []],
  ['that was not opened lacks what is not', undefined, UNTICKED, ['mp0 /srv']],
])('a backup %s', (_name, then, now, lacks) => {
  const found = backupShortfalls(backup(117, 1), parseGuestSetup(now).volumes, then && parseCopiedConfig(then));
  expect(found).toMatchObject(lacks.length > 0 ? [{ code: 'not-in-backup', lacks }] : []);
});

const GUEST = { name: 'wiki', mac: 'AA', uuid: 'u1', pveIdentity: { uid: 'ours' } };

test.each([
  ['its identity alone', 'same', { name: 'x', mac: 'BB', setup: { pveIdentity: { uid: 'ours' } } }],
  ['all but its identity', 'other', { ...GUEST, setup: { pveIdentity: { uid: 'theirs' } } }],
  ['its MAC address and another name', 'same', { name: 'x', mac: 'aa', setup: {} }],
  ['its name and another MAC address', 'name-only', { name: 'wiki', mac: 'BB', setup: {} }],
  ['its UUID and another MAC address', 'name-only', { name: 'x', mac: 'BB', setup: { uuid: 'u1' } }],
  ['another UUID, name and MAC address', 'other', { name: 'x', mac: 'BB', setup: { uuid: 'u2' } }],
  ['its UUID and another identity', 'other', { mac: 'BB', setup: { uuid: 'u1', pveIdentity: { uid: 'theirs' } } }],
  ['another name and MAC address', 'other', { name: 'x', mac: 'BB', setup: {} }],
  ['its name and no network', 'likely', { name: 'wiki', setup: {} }],
  ['its UUID and no network', 'likely', { name: 'x', setup: { uuid: 'u1' } }],
  ['another name and no network', 'other', { name: 'x', setup: {} }],
])('to a guest, an archive with %s is %s', (_name, match, archived) => {
  expect(matchArchive(archived, GUEST)).toBe(match);
});

test('a file restore also knows the backup of a retired VM by its UUID', () => {
  const owner = hostnameAndMacIn('name: old\nnet0: virtio=BC:24:11:00:00:01,bridge=vmbr0\nsmbios1: uuid=u1\n');
  expect(matchArchive({ ...owner, setup: owner }, { name: 'retired', uuid: 'u1' })).toBe('name-only');
});
