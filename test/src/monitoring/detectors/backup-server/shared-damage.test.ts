import { expect, test } from 'vitest';
import { DAY } from '../../../../../src/core/basics/time-units.ts';
import { damagedBackupsIn, lostBackupsIn } from '../../../../../src/monitoring/known-backups/lost-chunks.ts';
import { taskOfLog, VAULT } from './recorded-answers.ts';
import { answeringServer, NOW, task } from './task-lists.ts';

test('a failed verification outlives its backup, until a later garbage collection misses no chunk', () => {
  const pbs = answeringServer();
  pbs.answers('/status/datastore-usage', [{ store: 'backups' }, { store: 'other' }]);
  pbs.ran(task('verificationjob', 'backups:v-1', 'verification failed - please check the log for details'));
  pbs.logs('Failed to verify the following snapshots/groups:', '\tvm/101/2026-12-01T01:00:00Z');
  expect(pbs.answers('/admin/datastore/backups/snapshots', [])[0]).toMatch(/^unseen/);
  // The first ran beside the verification, before that had set the chunk aside.
  pbs.ran(task('garbage_collection', 'backups', 'OK', NOW - 500));
  pbs.ran(
    task('garbage_collection', 'other', 'OK', NOW + DAY),
    task('garbage_collection', 'backups', 'WARNINGS: 1', NOW + DAY),
  );
  expect(damagedBackupsIn(pbs.watch.memory)).toMatchObject([
    { name: 'vm/101/2026-12-01T01:00:00Z', foundAt: NOW - 600 },
  ]);
  pbs.ran(task('garbage_collection', 'backups', 'OK', NOW + 2 * DAY));
  expect(damagedBackupsIn(pbs.watch.memory)).toEqual([]);
});

test.each([
  ['is on S3', [{ store: 'backups', 'backend-type': 's3' }]],
  ['has not been listed yet', []],
])('a garbage collection proves nothing about a datastore that %s', (_, usage) => {
  const pbs = answeringServer();
  pbs.answers('/status/datastore-usage', usage);
  pbs.ran(task('verificationjob', 'backups:v-1', 'verification failed - please check the log for details'));
  pbs.logs('Failed to verify the following snapshots/groups:', '\tvm/101/2026-12-01T01:00:00Z');
  pbs.answers('/admin/datastore/backups/snapshots', []);
  pbs.ran(task('garbage_collection', 'backups', 'OK', NOW + DAY));
  expect(damagedBackupsIn(pbs.watch.memory)).toMatchObject([{ name: 'vm/101/2026-12-01T01:00:00Z' }]);
});

test('a reinstalled server inherits no lost chunks, unless it has kept its datastore', () => {
  const { watch, upid, at, see } = taskOfLog('log-gc-missing-chunk', 'WARNINGS: 1');
  see();
  const lists = (...rows: object[]) => watch.sees('/admin/gc', rows, at + 600, VAULT);
  expect([...lists(), ...lists({ store: 'main', upid }, { store: 'other', upid: null })]).toEqual([]);
  expect(lostBackupsIn(watch.memory)).toHaveLength(1);
  expect(lists({ store: 'main', upid: null })).toMatchObject([{ phase: 'ends', unseen: true, severity: 'info' }]);
  expect(lostBackupsIn(watch.memory)).toEqual([]);
});

const FRAGMENT = 'vm/101/2026-12-01T01:00:00Z';
const NO_MANIFEST = `verify backups:${FRAGMENT} - manifest load error: unable to load blob`;
const BAD_CHUNKS = `verify backups:${FRAGMENT}/drive-scsi0.img.fidx failed: chunks could not be verified`;

test.each([
  ['the log says that it has no manifest', [NO_MANIFEST], 'index.json.blob', false],
  ['only the list shows that', [], 'qemu-server.conf.blob', false],
  ['nothing shows that', [], 'index.json.blob', true],
  ['a copy of the same name has bad chunks', [NO_MANIFEST, BAD_CHUNKS], 'index.json.blob', true],
])('whether a failed backup casts doubt on others, if %s', (_, lines, filename, castsDoubt) => {
  const pbs = answeringServer();
  pbs.ran(task('verificationjob', 'backups:v-1', 'verification failed - please check the log for details'));
  pbs.logs(...lines, 'Failed to verify the following snapshots/groups:', `\t${FRAGMENT}`);
  const row = { 'backup-type': 'vm', 'backup-id': '101', 'backup-time': Date.parse('2026-12-01T01:00:00Z') / 1000 };
  pbs.answers('/admin/datastore/backups/snapshots', [{ ...row, files: [{ filename }] }]);
  expect(damagedBackupsIn(pbs.watch.memory)[0]?.name).toBe(FRAGMENT);
  expect(damagedBackupsIn(pbs.watch.memory).some(({ lacksManifest }) => !lacksManifest)).toBe(castsDoubt);
});
