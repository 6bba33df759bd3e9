import { test } from 'vitest';
import { off } from '../../../support/commands/scenario.ts';
import {
  api,
  byTask,
  CT,
  config,
  expectGuard,
  expectProbeAnswer,
  FAILED,
  type GuardRow,
  gone,
  is,
  KILLED,
  OK,
  OUR_MARK,
  type Row,
  RUNS,
  seen,
  task,
  UNANSWERED,
  VM,
} from './probe-answers.ts';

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

const ends = { kind: 'snapshot-ends', ...CT, snapshot: 'v1', at: 100, end: '20270120T080000Z' } as const;
const withEnd = (stamp: string) => ({ description: `Bascule: to be deleted after ${stamp}\n${OUR_MARK}\n` });

// biome-ignore format: this is a table
test.each<Row>([
  ['is so with that end', ends, is('already'), v1(withEnd(ends.end))],
  ['is absent with another', ends, is('absent'), v1(withEnd('20270115T080000Z'))],
  ['is so without one, if none is wanted', { ...ends, end: '' }, is('already'), v1()],
  ['is unknown of a namesake', ends, is('unknown'), v1({ ...withEnd(ends.end), snaptime: 101 })],
])('the probe snapshot-ends %s', (_name, ...row) => expectProbeAnswer(...row));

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

test.each<GuardRow>([
  ['a rollback refuses a guest that was started again', rolledBack, true, seen('running'), seen('stopped')],
  ['a rollback takes one that ran all along', rolledBack, false, seen('running'), seen('running')],
  ['a rollback takes one that no step has seen', rolledBack, false, seen('running')],
])('the guard of %s', expectGuard);
