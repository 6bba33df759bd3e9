import { test } from 'vitest';
import {
  byTask,
  expectGuard,
  expectProbeAnswer,
  type GuardRow,
  gone,
  is,
  type Row,
  RUNS,
  seen,
  task,
  VM,
} from '../probe-answers.ts';
import { DISK, OLD, OTHER, scsi1 } from './sample-disks.ts';

const removed = { kind: 'disk-removed', ...VM, key: 'unused0', volid: DISK } as const;

// biome-ignore format: this is a table
test.each<Row>([
  ['is done where another volume has the key', removed, is('done'), scsi1({ now: OTHER }, 'unused0')],
  ['is absent while the volume is there, under any key', removed, is('absent', 'as scsi1'), scsi1({ now: DISK })],
  ['is partial while its deletion is pending', removed, is('partial', '--revert unused0'), scsi1({ now: DISK, next: null }, 'unused0')],
  ['is done where only a pending line names the volume', removed, is('done'), scsi1({ next: DISK })],
  ['is absent where another line is to take its place', removed, is('absent'), scsi1({ now: DISK, next: OTHER })],
  ['waits for its task', removed, byTask('running'), task('qmconfig', RUNS)],
  ['does not take a guest that is gone for a deleted disk', removed, is('unknown'), gone(200)],
])('the probe disk-removed %s', (_name, ...row) => expectProbeAnswer(...row));

test.each<GuardRow>([
  ['a deletion takes the approved disk', removed, false, seen('running', { unused0: { now: DISK } })],
  ['a deletion refuses another', removed, true, seen('running', { unused0: { now: OLD } })],
])('the guard of %s', expectGuard);
