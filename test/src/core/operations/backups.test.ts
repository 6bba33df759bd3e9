import { expect, test } from 'vitest';
import { safetyBackupStep } from '../../../../src/core/operations/backups.ts';
import {
  api,
  apiFails,
  byTask,
  CT,
  config,
  expectProbeAnswer,
  FAILED,
  gone,
  is,
  KILLED,
  OK,
  OUR_MARK,
  type Row,
  RUNS,
  task,
  UNANSWERED,
} from './probe-answers.ts';

const VOLID = 'backups:backup/a.tar.zst';
const CONTENT = '/nodes/ovh1/storage/backups/content';
const stored = (notes?: string) => api(CONTENT, [{ volid: 'backups:backup/b.tar.zst' }, { volid: VOLID, notes }]);
const ours = stored(`robotoff ${OUR_MARK}`);
const protectedOne = api(CONTENT, [{ volid: VOLID, notes: OUR_MARK, protected: 1 }]);
const made = { kind: 'backup-made', ...CT, storage: 'backups' } as const;
const holding = (...holds: string[]) => ({ ...made, holds });
const archived = api(
  '/nodes/ovh1/vzdump/extractconfig',
  'rootfs: a:subvol-103-disk-0\nmp0: a:subvol-103-disk-1,mp=/a\n',
);
const backupLock = config(103, { lock: 'backup' });

// biome-ignore format: this is a table
test.each<Row>([
  ['is done by the mark of this run', made, is('done', VOLID), ours],
  ['is absent with the mark of another', made, is('absent'), stored(`${OUR_MARK}2`)],
  ['is done by a task that ended well', made, byTask('done'), task('vzdump', 'WARNINGS: 1')],
  ['waits for its task', made, byTask('running'), task('vzdump', RUNS), ours],
  ['is absent after a failure, whoever holds the lock', made, byTask('absent', FAILED), task('vzdump', FAILED), backupLock],
  ['is partial where a kill has left the lock', made, byTask('partial'), task('vzdump', KILLED), backupLock],
  ['is absent where the guest is gone after a kill', made, byTask('absent'), task('vzdump', KILLED), gone(103)],
  ['is absent under another lock after a kill', made, byTask('absent'), task('vzdump', KILLED), config(103, { lock: 'disk' })],
  ['is absent where it has left none', made, byTask('absent'), task('vzdump', KILLED)],
  ['does not take an unread storage for an empty one', made, UNANSWERED, apiFails(CONTENT)],
  ['names a backup that holds the disks', holding('rootfs'), is('done', '', { result: VOLID }), protectedOne, archived],
  ['says that it is not protected yet', holding('rootfs'), is('done', '', { result: { volid: VOLID, trouble: 'unprotected' } }), ours, archived],
  ['says so too of a job’s protected backup', { ...made, staysProtected: true }, is('done', '', { result: { volid: VOLID, trouble: 'unprotected' } }), ours],
  ['is absent where a disk is left out, or missing', holding('rootfs', 'mp0', 'mp1'), is('absent', 'hold mp0, mp1'), ours, archived],
  ['does not take a task as proof of the disks', holding('rootfs'), byTask('absent'), task('vzdump', OK)],
])('the probe backup-made %s', (_name, probe, answer, ...given) =>
  expectProbeAnswer(probe, answer, stored(), ...given),
);

const deleted = { kind: 'backup-gone', node: 'ovh1', vmid: 103, storage: 'backups', volid: VOLID } as const;

test.each<Row>([
  ['is absent while the backup is listed', deleted, is('absent'), stored()],
  ['is done once only others are', { ...deleted, volid: 'backups:backup/c' }, is('done'), stored()],
  ['does not take an unread storage for an empty one', deleted, UNANSWERED, apiFails(CONTENT)],
])('the probe backup-gone %s', (_name, ...row) => expectProbeAnswer(...row));

test('the backup before an overwrite prunes nothing, is protected and marked, and is named afterwards', () => {
  const { call, stays } = safetyBackupStep({ ...CT, name: 'robotoff' }, { storage: 'backups', compress: 'zstd' }, []);
  expect(call.params).toMatchObject({ remove: 0, protected: 1, stdexcludes: 0 });
  expect(call.params['notes-template']).toBe('{{guestname}} safety-backup bascule:{run}');
  expect(stays).toContain('safety backup {made}');
});
