import { test } from 'vitest';
import { guest, off, world } from '../../../../support/commands/scenario.ts';
import {
  byTask,
  CT,
  expectGuard,
  expectProbeAnswer,
  FAILED,
  type GuardRow,
  gone,
  is,
  OK,
  type Row,
  RUNS,
  seen,
  task,
  UNANSWERED,
  VM,
} from '../probe-answers.ts';
import { DISK, OLD, OTHER, pending, scsi1 } from './sample-disks.ts';

const added = { kind: 'disk-added', ...VM, key: 'scsi1', storage: 'local-zfs' } as const;

// biome-ignore format: this is a table
test.each<Row>([
  ['is absent without the key', added, is('absent')],
  ['says how the task failed then', added, byTask('absent', FAILED), task('qmconfig', FAILED)],
  ['waits for its task', added, byTask('running'), task('qmconfig', RUNS), scsi1({ now: DISK })],
  ['is done once the disk is in use', added, byTask('done', DISK), task('qmconfig', FAILED), scsi1({ now: `${DISK},size=8G` })],
  ['looks for no task of a container', { ...added, ...CT }, is('done'), task('qmconfig', RUNS, CT), world({ settings: { 103: { scsi1: { now: DISK } } } })],
  ['is done for the next start where the disk waits', added, byTask('done', '', pending), task('qmconfig', OK), scsi1({ next: DISK })],
  ['is so without a task too', added, is('done', '', pending), scsi1({ next: DISK })],
  ['is partial where it waits because the task failed', added, byTask('partial', 'vm reboot vmid:200'), task('qmconfig', FAILED), scsi1({ next: DISK })],
  ['is partial where only its size is written down', added, is('partial', 'qm set 200 --revert scsi1'), scsi1({ next: 'local-zfs:10.5,backup=1' })],
  ['does not take a disk of another storage for ours', added, is('already', OTHER), scsi1({ now: OTHER, next: DISK })],
  ['does not take the number in the name of a file for a size', added, is('done'), scsi1({ now: 'local-zfs:200/vm-200-disk-1.qcow2' })],
  ['is unknown without the guest', added, is('unknown'), gone(200)],
  ['follows a guest that has moved', added, is('done'), guest(200, { node: 'ovh2' }), scsi1({ now: DISK })],
  ['does not answer for a node that is off', added, UNANSWERED, off('ovh3')],
])('the probe disk-added %s', (_name, ...row) => expectProbeAnswer(...row));

test.each<GuardRow>([
  ['a new disk takes a free key', added, false, seen('running')],
  ['a new disk refuses a key that is pending', added, true, seen('running', { scsi1: { next: OLD } })],
])('the guard of %s', expectGuard);
