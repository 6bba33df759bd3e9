import { test } from 'vitest';
import type { BackupJob } from '../../../../../src/core/cluster/cluster.ts';
import { guest, off, unanswered, world } from '../../../../support/commands/scenario.ts';
import { backupJob, NOW } from '../../../../support/commands/fake-cluster-reader.ts';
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
  VM,
  waited,
} from '../probe-answers.ts';

const VOLID = 'backups:backup/a.tar.zst';
const CONTENT = '/nodes/ovh1/storage/backups/content';
const stored = (notes?: string) => api(CONTENT, [{ volid: 'backups:backup/b.tar.zst' }, { volid: VOLID, notes }]);
const ours = stored(`robotoff ${OUR_MARK}`);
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
  ['names a backup that holds the disks', holding('rootfs'), is('done', '', { result: VOLID }), ours, archived],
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

const nightly = (parts: Partial<BackupJob>) =>
  world({ backupJobs: [backupJob('other', [110]), backupJob('nightly', [103, 117], parts)] });
const marked = nightly({ comment: OUR_MARK });
const jobMade = { kind: 'backup-job-made', job: 'nightly', schedule: '', storage: '', keep: '', vmids: [] } as const;
const jobGone = { kind: 'backup-job-gone', job: 'nightly' } as const;
const runs = (schedule: string) => ({ kind: 'backup-job-runs', job: 'nightly', schedule }) as const;
const keeps = (keep: string) => ({ kind: 'backup-job-keeps', job: 'nightly', keep }) as const;
const takes = (want: boolean, ...vmids: number[]) =>
  ({ kind: 'backup-job-takes', job: 'nightly', vmids, want }) as const;
const noJob = world({ backupJobs: [backupJob('other', [110])] });

test.each<Row>([
  ['is done with our mark', jobMade, is('done'), marked],
  ['is the job of another without it', jobMade, is('already')],
  ['is absent without the job', jobMade, is('absent'), noJob],
])('the probe backup-job-made %s', (_name, ...row) => expectProbeAnswer(...row));

test.each<Row>([
  ['is done without the job', jobGone, is('done'), noJob],
  ['is absent while it is there', jobGone, is('absent')],
  ['is absent while it has the approved mark', { ...jobGone, marker: OUR_MARK }, is('absent'), marked],
  ['is unknown where a namesake lacks that', { ...jobGone, marker: OUR_MARK }, is('unknown')],
])('the probe backup-job-gone %s', (_name, ...row) => expectProbeAnswer(...row));

test.each<Row>([
  ['is so with that schedule', runs('02:30'), is('already')],
  ['is absent with another', runs('04:00'), is('absent', '02:30')],
  ['is unknown without the job', runs('02:30'), is('unknown'), noJob],
])('the probe backup-job-runs %s', (_name, ...row) => expectProbeAnswer(...row));

test.each<Row>([
  ['is so with that rule', keeps('keep-daily=7'), is('already'), nightly({ keep: { daily: 7 } })],
  ['is absent with another', keeps('keep-daily=7'), is('absent'), nightly({ keep: { daily: 8 } })],
  ['is so where the storage decides, as wanted', keeps(''), is('already', 'its storage')],
  ['is unknown without the job', keeps(''), is('unknown'), noJob],
])('the probe backup-job-keeps %s', (_name, ...row) => expectProbeAnswer(...row));

// biome-ignore format: this is a table
test.each<Row>([
  ['needs no list of guests for a job without a pool', takes(true, 103), is('already'), apiFails('/cluster/resources')],
  ['is so with all guests', takes(true, 103, 117), is('already')],
  ['is partial with some', takes(true, 103, 110), is('partial', /takes 103$/)],
  ['is absent with none', takes(true, 110), is('absent', 'none')],
  ['is so where none is wanted', takes(false, 110, 200), is('already')],
  ['is absent where all are still in it', takes(false, 103), is('absent')],
  ['goes by the pool of each guest', takes(true, 103, 110), is('partial', /takes 110$/), nightly({ pool: 'web' }), guest(110, { pool: 'web' })],
  ['is unknown without the job', takes(false, 103), is('unknown'), noJob],
])('the probe backup-job-takes %s', (_name, ...row) => expectProbeAnswer(...row));

const id = '103-0';
const JOB = `/cluster/replication/${id}`;
const there = (parts: object = {}) => api(JOB, { id, target: 'ovh3', ...parts });
const removing = there({ remove_job: 'full', comment: OUR_MARK });
const exists = { kind: 'replication-exists', id, target: 'ovh3' } as const;
const stays = { kind: 'replication-stays', id } as const;
const disabled = (want: boolean) => ({ kind: 'replication-disabled', id, want }) as const;

// biome-ignore format: this is a table
test.each<Row>([
  ['is done with our mark', exists, is('done'), there({ comment: OUR_MARK })],
  ['is the job of another without it', exists, is('already'), there()],
  ['is absent where it leads elsewhere', exists, is('absent', 'not to ovh3'), there({ target: 'ovh4', comment: OUR_MARK })],
  ['is absent where it is being removed', exists, is('absent'), removing],
  ['is absent without the job', exists, is('absent')],
])('the probe replication-exists %s', (_name, ...row) => expectProbeAnswer(...row));

test.each<Row>([
  ['is done once the job is marked', { kind: 'replication-gone', id }, is('done'), removing],
  ['is so without the job', { kind: 'replication-gone', id }, is('already')],
  ['is absent before', { kind: 'replication-gone', id }, is('absent'), there()],
  ['does not take a hidden job for none', { kind: 'replication-gone', id }, UNANSWERED, apiFails(JOB, 'no-privilege')],
])('the probe replication-gone %s', (_name, ...row) => expectProbeAnswer(...row));

test.each<Row>([
  ['is absent while the job is only marked', { kind: 'replication-removed', id }, is('absent'), removing],
  ['is done without it', { kind: 'replication-removed', id }, is('done')],
])('the probe replication-removed %s', (_name, ...row) => expectProbeAnswer(...row));

test.each<Row>([
  ['is so for a job without the mark for removal', stays, is('already'), there()],
  ['is absent with that mark', stays, is('absent'), removing],
  ['has nothing to keep where the job is gone', stays, is('already')],
  ['is absent then where it must lead to a node', { ...stays, target: 'ovh3' }, is('absent')],
  ['is so where it leads there', { ...stays, target: 'ovh3' }, is('already'), there()],
  ['is absent where it leads elsewhere', { ...stays, target: 'ovh4' }, is('absent'), there()],
])('the probe replication-stays %s', (_name, ...row) => expectProbeAnswer(...row));

test.each<Row>([
  ['is so for a disabled job', disabled(true), is('already', 'is disabled'), there({ disable: 1 })],
  ['is absent for an enabled one', disabled(true), is('absent', 'is enabled'), there()],
  ['is so for that one where it is to run', disabled(false), is('already'), there()],
  ['is unknown without the job', disabled(true), is('unknown')],
])('the probe replication-disabled %s', (_name, ...row) => expectProbeAnswer(...row));

/** The step began a minute ago, and five seconds are allowed for rounding. */
const SINCE = NOW / 1000 - 65;
const ran = { kind: 'replication-ran', node: 'ovh1', id } as const;
const state = (parts: object) =>
  api(`/nodes/ovh1/replication/${id}/status`, { id, last_sync: SINCE - 1, last_try: SINCE - 1, ...parts });
const underWay = { underWay: true };

// biome-ignore format: this is a table
test.each<Row>([
  ['is done by a copy from the beginning of the step', ran, is('done'), state({ last_sync: SINCE })],
  ['is absent with one a second older', ran, is('absent', 'has not run'), state({})],
  ['goes by the clock of the node', ran, is('absent'), state({ last_sync: SINCE }), world({ ahead: 1000 })],
  ['allows two minutes where that clock may not be read', ran, is('done'), state({ last_sync: SINCE - 115 }), apiFails('/nodes/ovh1/time', 'no-privilege')],
  ['allows no more than that', ran, is('absent'), state({ last_sync: SINCE - 116 }), apiFails('/nodes/ovh1/time', 'no-privilege')],
  ['does not guess the time of a node that is silent', ran, UNANSWERED, state({}), apiFails('/nodes/ovh1/time')],
  ['is under way while it copies', ran, is('unknown', 'copying', underWay), state({ pid: 7 })],
  ['says why a try since then failed', ran, is('absent', 'failed: no space', { gaveUp: true, taskError: 'no space' }), state({ last_try: SINCE, fail_count: 1, error: 'no space' })],
  ['does not take a copy from just before for the requested one', ran, is('unknown', 'waits', underWay), state({ last_sync: SINCE, last_try: 0 })],
  ['is absent once a requested run has not begun for three minutes, so that it no longer holds the guest', ran, is('absent', 'stays requested'), state({ last_try: 0 }), waited(180_001)],
  ['does not let such a copy hide a failure', ran, is('absent', 'failed', { gaveUp: true, taskError: 'no reason given' }), state({ last_sync: SINCE, last_try: SINCE + 60, fail_count: 1 })],
  ['does not blame an older failure', ran, is('absent', 'has not run'), state({ fail_count: 1 })],
  ['does not call a try without a failure failed', ran, is('absent', 'has not run'), state({ last_try: SINCE })],
  ['is under way until the scheduler tries', ran, is('unknown', 'scheduler', underWay), state({ last_try: 0 })],
  ['is unknown where the node has no such job', ran, is('unknown', 'has no')],
])('the probe replication-ran %s', (_name, ...row) => expectProbeAnswer(...row));

test('the probe replication-ran gives up without the log too, and says so', () =>
  expectProbeAnswer(
    ran,
    is('absent', 'could not be read', { gaveUp: true, taskError: 'no reason given (its log could not be read)' }),
    state({ last_try: SINCE, fail_count: 1 }),
    unanswered('replicationLog'),
  ));

const SNAPSHOTS = '/nodes/ovh1/lxc/103/snapshot';
const v1 = (parts: object = {}) =>
  api(SNAPSHOTS, [{ name: 'v0' }, { name: 'v1', snaptime: 100, description: OUR_MARK, ...parts }]);
const taken = { kind: 'snapshot-exists', ...CT, snapshot: 'v1' } as const;
const lock = (name: string) => config(103, { lock: name });

// biome-ignore format: this is a table
test.each<Row>([
  ['is done with our mark', taken, is('done'), v1()],
  ['is that of another without it', taken, is('already'), v1({ description: 'mine' })],
  ['waits for its task', taken, byTask('running'), task('vzsnapshot', RUNS), v1()],
  ['is done under the lock of a later snapshot', taken, byTask('done'), task('vzsnapshot', OK), v1(), lock('snapshot')],
  ['is unknown under that lock without a task', taken, is('unknown', 'under the lock'), v1(), lock('snapshot')],
  ['is partial under it after a kill', taken, byTask('partial'), task('vzsnapshot', KILLED), v1(), lock('snapshot')],
  ['is unknown under it after a failure', taken, byTask('unknown'), task('vzsnapshot', FAILED), v1(), lock('snapshot')],
  ['is done under another lock', taken, is('done'), v1(), lock('backup')],
  ['is absent without snapshot and task', taken, is('absent')],
  ['is unknown while it is half made', taken, byTask('unknown', 'half made (prepare)'), task('vzsnapshot', OK), v1({ snapstate: 'prepare' })],
  ['is absent after a failure', taken, byTask('absent'), task('vzsnapshot', FAILED)],
  ['is unknown where it was made and is gone', taken, byTask('unknown', 'deleted'), task('vzsnapshot', OK)],
  ['does not take the present state for a snapshot', { ...taken, snapshot: 'current' }, is('absent'), v1({ name: 'current' })],
  ['is unknown without the guest', taken, is('unknown'), gone(103)],
])('the probe snapshot-exists %s', (_name, ...row) => expectProbeAnswer(...row));

const dropped = { kind: 'snapshot-gone', ...CT, snapshot: 'v1', identity: 'at 100' } as const;
const undone = { ...dropped, identity: 'bascule:{run}' };

// biome-ignore format: this is a table
test.each<Row>([
  ['is done without it', dropped, is('done')],
  ['is absent while it is there', dropped, is('absent'), v1()],
  ['takes one from a second later for another', dropped, is('already'), v1({ snaptime: 101 })],
  ['is absent under another lock', dropped, is('absent'), v1({ snapstate: 'prepare' }), lock('backup')],
  ['knows ours by its mark', undone, is('absent'), v1()],
  ['takes one without that for another', undone, is('already'), v1({ description: '' })],
  ['is partial where our task has half deleted it', dropped, byTask('partial'), task('vzdelsnapshot', KILLED), v1({ snapstate: 'delete' })],
  ['is unknown under the lock of nobody known', dropped, is('unknown'), v1(), lock('snapshot-delete')],
  ['waits for its task', dropped, byTask('running'), task('vzdelsnapshot', RUNS)],
  ['does not take a guest that is gone for a deleted snapshot', dropped, is('unknown'), gone(103)],
  ['does not answer for a node that is off', dropped, UNANSWERED, off('ovh1')],
])('the probe snapshot-gone %s', (_name, ...row) => expectProbeAnswer(...row));

const rolledBack = { kind: 'snapshot-rolled-back', ...VM, snapshot: 'v1' } as const;

// biome-ignore format: this is a table
test.each<Row>([
  ['waits for its task', rolledBack, byTask('running'), task('qmrollback', RUNS)],
  ['is done by its task', rolledBack, byTask('done'), task('qmrollback', OK)],
  ['is absent after a failure', rolledBack, byTask('absent'), task('qmrollback', FAILED)],
  ['is unknown after a kill', rolledBack, byTask('unknown'), task('qmrollback', KILLED)],
  ['is partial under the lock that a failure has left', rolledBack, byTask('partial'), task('qmrollback', FAILED), config(200, { lock: 'rollback' })],
  ['is absent where the lock of a backup made it fail', rolledBack, byTask('absent'), task('qmrollback', FAILED), config(200, { lock: 'backup' })],
  ['is absent where the guest is gone after a failure', rolledBack, byTask('absent'), task('qmrollback', FAILED), gone(200)],
  ['does not count the task of a person', rolledBack, is('absent'), task('qmrollback', OK, { who: 'root@pam' })],
  ['counts a task from five seconds before the step', rolledBack, byTask('done'), task('qmrollback', OK, { secondsAgo: 65 })],
  ['counts none that is older', rolledBack, is('absent'), task('qmrollback', OK, { secondsAgo: 66 })],
])('the probe snapshot-rolled-back %s', (_name, ...row) => expectProbeAnswer(...row));

const removed = { kind: 'replication-removed', id } as const;
const logged = (line: string) =>
  world({ replicationLogs: { [id]: [line, 'end replication job with error: it is busy'] } });
const failedAt = (time: number) => state({ last_try: time, fail_count: 1, error: 'it is busy' });

// biome-ignore format: this is a table
test.each<Row>([
  ['gives up where the removal has failed', removed, is('absent', 'it is busy', { gaveUp: true, taskError: 'it is busy' }), failedAt(SINCE), logged('start job removal')],
  ['does not for a removal before the step', removed, is('absent'), failedAt(SINCE - 1), logged('start job removal')],
  ['does not for an ordinary run', removed, is('absent'), failedAt(SINCE), logged('full sync')],
])('the probe replication-removed %s', (_name, probe, answer, ...given) =>
  expectProbeAnswer(probe, answer, removing, ...given),
);
