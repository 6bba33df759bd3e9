import { describe, expect, test } from 'vitest';
import type { ArchiveGap } from '../../../src/core/backups/archive-source.ts';
import { GIB, job, prunable } from '../../support/commands/fake-cluster-reader.ts';
import { fileVersion } from '../../support/commands/fake-files.ts';
import { among, failing, has, lacks, refused, silent, without } from '../../support/commands/outcomes.ts';
import {
  BOUND,
  expectFileOutcome,
  hoursAgo,
  LIVE,
  listingOf,
  mounted,
  ON_LVM,
  old,
  onServer,
  PATH,
  pbsName,
  type Row,
  restore,
  type Scenario,
  storage,
  unopened,
  VZDUMP,
  VZDUMP_NAME,
} from './scenario.ts';

const REPLACE = { overwrite: 'yes' };
const FOLDER = { type: 'directory' };
const STAMP = '20261115T130211Z';

describe('a restore from a snapshot', () => {
  const folders = { versions: [{ ...LIVE, ...FOLDER, links: 3 }, old({ ...FOLDER, identity: LIVE.identity })] };
  const staysReadable = {
    intent: { rootOnly: false, keeps: has('Owner, mode') },
    preview: { details: expect.not.arrayContaining([has('Only root')]) },
  };
  const checksRecordOnly = { step: { restore: { byHand: [has('/restores/')] } } };
  const troubles = (real?: string) => ({
    versions: [LIVE],
    listing: {
      troubles: [
        { from: 'other', why: 'unread' },
        { from: 'old', why: 'a link', real },
      ],
    },
  });
  test.each<Row>([
    [
      'saves a copy that only root can read',
      {},
      {
        title: has('Save a copy'),
        guards: [`snapshot:old@${old().guid}`, 'target-as-seen'],
        target: { identity: 'BC:24:11:00:01:03' },
        intent: { guid: old().guid, rootOnly: true, owner: 'mode 0644' },
        call: { verb: 'file.restore', node: 'ovh1' },
        step: { restore: { byHand: [has('/restores/'), expect.stringMatching(/pct exec 103 -- ls -la \/srv\/app$/)] } },
        observations: [
          { label: 'Version', value: has('09:02 CET, 5 h old') },
          { label: 'Type', value: has('file, 5') },
          { label: 'Owner', value: 'uid 0, gid 0, mode 0644' },
          { value: has('file, 3') },
          { label: 'Container', value: 'running' },
        ],
        preview: {
          lines: [has('saved beside'), has('overwrite:yes'), has('Version')],
          details: [has('give it mode 0644'), has('24 hours'), has('content and time')],
          dangers: undefined,
        },
        result: {
          title: has('Copy saved'),
          tone: 'good',
          offers: [{ label: 'Undo', command: 'file undo', options: { id: 'r-2' } }],
          lines: [
            has(`${PATH}.restored-${STAMP}`),
            has('Only root'),
            expect.stringMatching(/2026-11-16 13:02 UTC.*id:r-2/),
            has('overwrite:yes'),
          ],
        },
      },
    ],
    [
      'replaces on request, and keeps the current version',
      { typed: REPLACE },
      {
        title: has('Replace '),
        warns: [lacks('folder')],
        guards: among('target-as-seen'),
        intent: without('owner'),
        preview: {
          lines: [has('undo'), has('Version')],
          details: [
            has('is kept as'),
            has('Restart'),
            has('version that is kept'),
            has('24 hours'),
            has('Owner, mode'),
          ],
        },
        result: {
          title: has('Replaced'),
          lines: [lacks('.restored'), has(`.before-restore-${STAMP}`), has('Only root'), has('undo'), has('Restart')],
        },
      },
    ],
    [
      'puts a deleted file back while its place is free',
      { versions: [old()] },
      {
        title: has('Restore '),
        guards: among('target-free'),
        fact: { 'Current version': 'none' },
        result: { title: has('Restored'), lines: [has(PATH), has('undo')] },
      },
    ],
    [
      'needs no free place for a copy',
      { versions: [old()], typed: { overwrite: 'no' } },
      { guards: among('target-as-seen') },
    ],
    [
      'suggests the folder of a deleted file',
      { versions: [old()], nodes: { dryRun: failing('not-found') } },
      refused('not-found', 'no answer', 'path:/srv/app'),
    ],
    [
      'does not replace a file by itself',
      { versions: [LIVE, old({ identity: LIVE.identity })], typed: REPLACE },
      refused('conflict', 'not changed'),
    ],
    [
      'replaces a folder, whose contents may have changed',
      { ...folders, typed: REPLACE },
      {
        warns: [has('whole folder')],
        intent: { rootOnly: true },
        fact: { Type: has('folder, 12 names, 4'), 'Current version': has('folder, changed') },
      },
    ],
    ['keeps the owners inside the copy of a folder', folders, { intent: { keeps: has('Owner, mode') } }],
    [
      'says when a folder is too large to count',
      { ...folders, nodes: { stat: async () => ({ ...old(), path: PATH, links: 1, entries: 9, complete: false }) } },
      { fact: { Type: has('more than 9') } },
    ],
    ['names the user that a copy loses', { versions: [LIVE, old({ uid: 33 })] }, { intent: { owner: has('uid 33') } }],
    ['names the group that it loses', { versions: [LIVE, old({ gid: 33 })] }, { intent: { owner: has('gid 33') } }],
    [
      'cannot close a link',
      { versions: [LIVE, old({ type: 'symlink' })] },
      { ...staysReadable, fact: { Type: 'symlink' } },
    ],
    [
      'does not close a file with other names',
      { versions: [{ ...LIVE, links: 2 }, old()], typed: REPLACE },
      staysReadable,
    ],
    ['closes nothing under an old program', { nodes: { restrictsCopiesToRoot: async () => false } }, staysReadable],
    ['warns of old passwords', { typed: { path: '/etc/shadow' } }, { risks: ['protected-data'] }],
    [
      'warns that a bind mount belongs to the node',
      { listing: { bind: { key: 'mp0', dataset: 'tank', path: '/tank/conf' } } },
      { preview: { dangers: [{ code: 'changes-node', says: has('/tank/conf') }] } },
    ],
    [
      'works in a stopped container on ZFS',
      { guest: { status: 'stopped' } },
      { ...checksRecordOnly, fact: { Container: has('stopped: copied') } },
    ],
    [
      'needs a running one elsewhere',
      { listing: { stopped: true } },
      { ...refused('conflict', 'stopped', 'ct start vmid:103'), offers: [{ options: { vmid: '103' } }] },
    ],
    ['is refused under a lock', { guest: { lock: 'backup' } }, refused('conflict', 'locked')],
    [
      'needs a newer program for LVM',
      { ...mounted(ON_LVM), nodes: { opensAnyStorage: async () => false } },
      refused('conflict', 'files on lvm'),
    ],
    ['suggests no command that a shell would misread', { typed: { path: '/a;b/c' } }, checksRecordOnly],
    [
      'offers no undo for a run that has not ended',
      { run: { endedAt: undefined } },
      { result: { offers: [], lines: [has('overwrite:yes')] } },
    ],
    ['nor for one that was not approved', { run: { approvedAt: undefined } }, { result: { offers: [] } }],
    [
      'gives the end of the undo in the zone of the cluster',
      { run: { zone: 'Asia/Tokyo' } },
      { result: { lines: among(has('2026-11-16 22:02')) } },
    ],
    ['needs a version', { typed: { from: undefined } }, refused('bad-input', 'No version')],
    ...['current', 'live', 'NOW'].map(
      (from): Row => [
        `takes ${from} for the current version`,
        { typed: { from } },
        refused('bad-input', 'current version'),
      ],
    ),
    [
      'takes the own node before the name, in any case',
      { typed: { from: 'OVH1:old' } },
      { call: { args: { from: 'old' } }, intent: without('chosen') },
    ],
    [
      'takes a colon that follows no node for part of the name',
      { typed: { from: 'at:ovh3:00' }, versions: [old({ from: 'at:ovh3:00' })] },
      { call: { args: { from: 'at:ovh3:00' } } },
    ],
    [
      'opens a snapshot that must be mounted',
      { versions: [LIVE], listing: { unopened: [unopened('other', 1), unopened('old', 5)] } },
      { intent: { from: 'old' } },
    ],
    ['names where a link leads', troubles('/real'), refused('bad-input', 'a link', 'path:/real')],
    ['says so where that is unknown', troubles(), refused('bad-input', 'a link', 'inside the container')],
    [
      'suggests three names that begin alike',
      {
        typed: { from: 'LIVx' },
        versions: [LIVE, old(), old({ from: 'Liv1' })],
        listing: { unopened: ['liv2', 'liv3', 'liv4'].map((name) => unopened(name, 1)) },
      },
      refused('not-found', 'LIVx', 'mean from:Liv1 or from:liv2 or from:liv3?'),
    ],
    [
      'does not suggest the snapshot that lacks the file',
      {
        versions: [LIVE],
        listing: { unopened: [unopened('old', 5)] },
        nodes: { openVersion: async () => listingOf([LIVE], { unopened: [unopened('old', 5)] }) },
      },
      refused('not-found', 'old', 'lists what there is'),
    ],
    ['notices a version that came after the list', { listing: { versions: [LIVE] } }, refused('changed', 'just now')],
    [
      'keeps the version that latest meant at the approval',
      {
        typed: { from: 'latest' },
        versions: [LIVE, fileVersion('newer', 1, 'x'), old()],
        approvedIn: { versions: [LIVE, old()] },
      },
      { intent: { from: 'old', chosen: 'old' }, fact: without('Not checked for a newer version') },
    ],
    [
      'says where a newer version may be',
      { typed: { from: 'latest' }, noSsh: ['ovh3'] },
      { preview: { lines: among(has('newer version: ovh3')) } },
    ],
  ])('%s', (_name, ...row) => expectFileOutcome(restore, ...row));
});

describe('a restore from a replica', () => {
  const theirs = old({ guid: '1' });
  const lost = {
    typed: { from: 'ovh3:live' },
    replica: [theirs, LIVE],
    world: {
      jobs: [
        job('103-0', 'ovh1', 'ovh3', { disabled: true }),
        job('103-1', 'ovh1', 'ovh4'),
        job('117-0', 'ovh2', 'ovh3'),
      ],
    },
  };
  test.each<Row>([
    [
      'travels as an archive, whose hash is approved',
      mounted({}),
      {
        guards: among('archive:packed'),
        call: {
          verb: 'file.unpack',
          args: { from: 'ovh3:old', bytes: 2048 },
          archive: { kind: 'node', args: { guid: '1', path: '/app/conf', volume: 'local-zfs:subvol-103-disk-1' } },
        },
        fact: { 'Comes from': has('ovh3'), Container: has('unpacked') },
        preview: { lines: among(has('content and time')) },
      },
    ],
    ['uses the same snapshot on the own node', { replica: [old()] }, { call: { verb: 'file.restore' } }],
    [
      'does not take two versions without a guid for the same',
      { replica: [old({ guid: '' })] },
      { call: { args: { from: 'ovh3:old' } } },
    ],
    [
      'opens no snapshot of that name on the own node',
      { listing: { unopened: [unopened('old', 5)] }, nodes: { openVersion: silent } },
      { call: { verb: 'file.unpack' } },
    ],
    ['needs the file there', { replica: [LIVE] }, refused('not-found', 'has no old')],
    [
      'weighs a folder',
      { replica: [{ ...theirs, ...FOLDER }] },
      { fact: { Type: has('12 names') }, intent: { keeps: lacks('socket') } },
    ],
    [
      'names a socket that stays behind',
      { typed: REPLACE, nodes: { measureArchive: async () => ({ bytes: 1, sha256: 'x', sockets: 1 }) } },
      { intent: { keeps: has('1 socket') } },
    ],
    ['needs a replicated volume', mounted({ replicate: false }), refused('bad-input', 'mp0 is not replicated')],
    ['needs ZFS', mounted(ON_LVM), refused('bad-input', 'not on a ZFS')],
    [
      'fetches changes that a failover left behind',
      lost,
      { fact: { Version: has('as it is on ovh3,') }, call: { archive: { args: without('guid') } } },
    ],
    [
      'does not while a job would overwrite them',
      { ...lost, world: {} },
      refused('conflict', 'overwrites', 'job:103-0'),
    ],
    ['says if they lack the file', { ...lost, replica: [theirs] }, refused('not-found', 'not on ovh3')],
    [
      'says how an old program can give them',
      { ...lost, nodes: { measureArchive: failing('bad-input') } },
      refused('conflict', 'earlier release', 'rpool/103@keep'),
    ],
    ['passes other refusals on', { ...lost, nodes: { measureArchive: silent } }, refused('unavailable', 'no answer')],
  ])('%s', (_name, scenario, expected) =>
    expectFileOutcome(restore, scenario, expected, { typed: { from: 'ovh3:old' }, replica: [LIVE, theirs] }),
  );
});

describe('a restore from a backup', () => {
  const { volid } = onServer(24);
  const accepted = { risks: [], intent: { from: pbsName(24) } };
  const ownerless = { world: { fileOwner: undefined } };
  const gets = (file: object) => ({ call: { archive: { file } } });
  const ofGuest = (name?: string, mac?: string): Scenario => ({ reader: { backupOwner: async () => ({ name, mac }) } });
  const doubtful = { backups: [onServer(24, { owner: 'unknown' })] };
  const skipped = { backups: [onServer(24, { skipped: ['"a"'] })] };
  const weighing = (bytes: number): Scenario => ({
    reader: {
      summarizeBackupArchive: async () => ({ bytes, sha256: 'x', entries: 3, owner: { uid: 1, gid: 2, mode: 0o750 } }),
    },
  });
  const gap = (kind: ArchiveGap['kind'], path = 'a'): Scenario => ({
    inBackup: FOLDER,
    world: { archiveGap: { kind, path } },
  });
  const snapshots = { listing: { unopened: [unopened('new', 1), unopened('near', 25), unopened('far', 90)] } };
  const vzdump = { backups: [VZDUMP], typed: { from: VZDUMP_NAME } };
  test.each<Row>([
    [
      'gives a file its owner, mode and time',
      { typed: REPLACE },
      {
        ...gets({ size: 5, mtime: 7, uid: 33, gid: 34, mode: 0o640 }),
        intent: { keeps: has('Owner, mode and time') },
        fact: { Owner: has('0640'), Type: has('file, 5') },
        observations: among(expect.objectContaining({ claims: [expect.objectContaining({ at: hoursAgo(24) })] })),
        result: { tone: 'good' },
      },
    ],
    [
      'warns of a damaged backup, and does not claim it as usable',
      { backups: [onServer(24, { verified: 'failed' })] },
      {
        risks: ['damaged-backup'],
        observations: expect.not.arrayContaining([expect.objectContaining({ claims: expect.anything() })]),
      },
    ],
    [
      'borrows an unread owner from the current file, with a warning',
      { ...ownerless, ...snapshots, typed: REPLACE },
      {
        ...gets({ mode: 0o644 }),
        intent: { keeps: has('time is') },
        preview: { dangers: [{ code: 'caution', says: has('the current one') }] },
        result: { tone: 'warning' },
      },
    ],
    [
      'or else from the snapshot nearest in time',
      { ...ownerless, ...snapshots, versions: [old(FOLDER)] },
      { intent: { guessedOwner: has('as in near') } },
    ],
    [
      'opens no snapshot while a listed one has the file',
      {
        ...ownerless,
        ...snapshots,
        versions: [{ ...LIVE, ...FOLDER }, old()],
        nodes: { openVersion: async () => listingOf([]) },
      },
      { intent: { guessedOwner: has('as in old') } },
    ],
    [
      'gives the file to root if that snapshot does not open',
      { ...ownerless, ...snapshots, versions: [], nodes: { openVersion: silent } },
      gets({ uid: 0, gid: 0, mode: 0o600 }),
    ],
    [
      'keeps the approved owner when it cannot be read again',
      { ...ownerless, approvedIn: { world: {} } },
      { ...gets({ uid: 33 }), intent: without('guessedOwner') },
    ],
    [
      'keeps an approved guess too',
      { approvedIn: ownerless },
      { ...gets({ uid: 0 }), intent: { guessedOwner: has('current') } },
    ],
    ['takes no owner from a plan without an archive', { approvedIn: { typed: {} } }, gets({ uid: 33 })],
    ['nor from that of a folder', { approvedIn: { inBackup: FOLDER } }, gets({ uid: 33 })],
    ['refuses a hard link', { inBackup: { size: null } }, refused('conflict', 'hard link')],
    ['refuses a symbolic link', { inBackup: { type: 'symlink' } }, refused('conflict', 'a symlink')],
    ['takes a file of 1 GiB', { inBackup: { size: GIB } }, accepted],
    ['refuses a byte more', { inBackup: { size: GIB + 1 } }, refused('conflict', 'has 1', 'storage pbs')],
    [
      'takes a folder of 1 GiB, and counts what is in it',
      { inBackup: FOLDER, ...weighing(GIB) },
      { fact: { Type: has('folder, 2 names'), Owner: 'uid 1, gid 2, mode 0750' }, intent: { keeps: has('sockets') } },
    ],
    ['refuses a larger folder', { inBackup: FOLDER, ...weighing(GIB + 1) }, refused('conflict', 'more than')],
    ['refuses a folder that was cut off', gap('cut', ''), refused('unavailable', `packed ${PATH},`)],
    [
      'refuses one with a hard link',
      gap('hard-link'),
      refused('conflict', `${PATH}/a is a hard link`, `vmid:103 from:${volid}`),
    ],
    [
      'saves a folder that may lack files with a warning',
      { ...skipped, inBackup: FOLDER },
      {
        preview: { lines: expect.not.arrayContaining([has('overwrite:yes')]), dangers: [{ says: has('incomplete') }] },
        result: { tone: 'warning', lines: expect.not.arrayContaining([has('overwrite:yes')]) },
      },
    ],
    [
      'replaces nothing by such a folder',
      { ...skipped, inBackup: FOLDER, typed: REPLACE },
      refused('conflict', 'incomplete'),
    ],
    ['does not doubt a single file for that', skipped, { result: { tone: 'good' } }],
    ['needs SSH', { noSsh: ['ovh1'] }, refused('unavailable', 'no SSH', 'pct push 103')],
    ['needs the file in the backup', { typed: { path: '/srv/app/none' } }, refused('not-found', 'does not hold')],
    ['finds no root folder there', { typed: { path: '/' } }, refused('not-found', 'does not hold')],
    [
      'names the newest backup if that one is missing',
      { backups: [onServer(50), VZDUMP, prunable(103, 70)] },
      refused('not-found', 'no such backup', VZDUMP_NAME),
    ],
    [
      'names a storage that was not read',
      { backups: [], storages: [storage('pbs', 'pbs', { active: false })] },
      refused('not-found', 'Not checked: backups on pbs'),
    ],
    [
      'asks which of two servers is meant',
      {
        backups: [onServer(24), onServer(24, { storage: 'far' })],
        storages: [storage('pbs', 'pbs'), storage('far', 'pbs')],
      },
      refused('conflict', 'pbs and far', `from:${volid} or from:far:`),
    ],
    ['knows a renamed guest by its MAC address', ofGuest('former', 'BC:24:11:00:01:03'), accepted],
    [
      'refuses the backup of an earlier guest, even by its id',
      { ...ofGuest('former', 'other'), typed: { from: volid } },
      refused('changed', 'another container, former', 'File Restore'),
    ],
    [
      'does not take two missing addresses for the same',
      { ...ofGuest(), guest: { mac: undefined } },
      refused('changed', 'without a name'),
    ],
    ['refuses a backup that may be of another cluster', doubtful, refused('changed', 'another cluster', volid)],
    ['takes it by its id, with a warning', { ...doubtful, typed: { from: volid } }, { risks: ['backup-owner'] }],
    [
      'has the node open a vzdump file',
      vzdump,
      { intent: { from: VZDUMP_NAME }, call: { verb: 'file.restore', args: { from: VZDUMP.volid } } },
    ],
    ['checks whose that is', { ...vzdump, ...ofGuest('former') }, refused('changed', 'former', 'Backups, Restore')],
    ['needs SSH for it', { ...vzdump, noSsh: ['ovh1'] }, refused('conflict', 'no SSH')],
    [
      'needs a newer program for it',
      { ...vzdump, nodes: { opensAnyStorage: async () => false } },
      refused('conflict', 'too old'),
    ],
  ])('%s', (_name, scenario, expected) =>
    expectFileOutcome(restore, scenario, expected, { backups: [onServer(24)], typed: { from: pbsName(24) } }),
  );
});

describe('a restore into a bind mount', () => {
  const oldProgram = { nodes: { opensBindMounts: async () => false } };
  const accepted = { steps: ['restore'] };
  test.each<Row>([
    ['takes a snapshot', {}, accepted],
    ['takes one that is named with its node', { typed: { from: 'ovh1:old' } }, accepted],
    ['takes no replica', { typed: { from: 'ovh3:old' } }, refused('unavailable', 'No replica or backup')],
    ['takes no backup', { typed: { from: pbsName(24) } }, refused('unavailable', 'No replica or backup')],
    ['needs SSH', { noSsh: ['ovh1'] }, refused('unavailable', 'no SSH')],
    ['needs a newer program', oldProgram, refused('unavailable', 'too old')],
    [
      'cannot look into a raw mount',
      { guest: { rawLines: [{ key: 'lxc.mount.entry', value: '/tank srv none bind' }] } },
      refused('unavailable', 'raw mounts'),
    ],
    [
      'does not take a device for one',
      { ...oldProgram, ...mounted({ ...BOUND, volid: '/dev/sdb' }, { mountpoint: undefined }) },
      accepted,
    ],
    [
      'ignores one that a later mount covers',
      { ...oldProgram, ...mounted({ ...BOUND, mountpoint: '/srv/app' }, {}, { mountpoint: '/opt' }) },
      accepted,
    ],
    [
      'sees one inside an earlier mount',
      { ...oldProgram, ...mounted({}, { ...BOUND, mountpoint: '/srv/app' }, { mountpoint: '/sr' }) },
      refused('unavailable', '(mp1)'),
    ],
  ])('%s', (_name, scenario, expected) => expectFileOutcome(restore, scenario, expected, mounted(BOUND)));
});
