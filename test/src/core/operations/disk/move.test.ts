import { test } from 'vitest';
import {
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
  type Row,
  RUNS,
  seen,
  task,
  VM,
} from '../probe-answers.ts';
import { DISK, OLD, OTHER } from './sample-disks.ts';

const moved = { kind: 'disk-moved', ...VM, key: 'scsi1', volid: DISK, storage: 'tank' } as const;
const [old, arrived] = [config(200, { scsi1: DISK }), config(200, { scsi1: `${OTHER},size=8G` })];
const locked = config(200, { scsi1: OTHER, lock: 'disk' });

test.each<Row>([
  ['is done where our task has moved it', moved, byTask('done'), task('qmmove', OK), arrived],
  ['knows the task of a container', { ...moved, ...CT }, byTask('running'), task('move_volume', RUNS)],
  ['is already so without a task', moved, is('already'), arrived],
  ['is absent without a task', moved, is('absent'), old],
  ['is absent after a failure', moved, byTask('absent', FAILED), task('qmmove', FAILED), old],
  ['is partial after a kill', moved, byTask('partial', 'pvesm list tank'), task('qmmove', KILLED), old],
  ['is partial under the lock of our task', moved, byTask('partial', 'qm unlock 200'), task('qmmove', KILLED), locked],
  ['is unknown under a lock of nobody known', moved, is('unknown'), locked],
  ['is absent under another lock', moved, is('absent'), config(200, { scsi1: DISK, lock: 'backup' })],
  ['is unknown without the key', moved, is('unknown')],
  ['is unknown without the guest', moved, is('unknown'), gone(200)],
])('the probe disk-moved %s', (_name, ...row) => expectProbeAnswer(...row));

test.each<GuardRow>([
  ['a move of a disk takes the approved one', moved, false, seen('running', { scsi1: { now: `${DISK},size=8G` } })],
  ['a move of a disk refuses another', moved, true, seen('running', { scsi1: { now: OLD } })],
])('the guard of %s', expectGuard);
