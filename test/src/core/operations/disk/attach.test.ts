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
import { DISK, OLD, OTHER, pending, scsi1 } from './sample-disks.ts';

const attached = { kind: 'disk-attached', ...VM, key: 'scsi1', volid: DISK, from: 'unused0' } as const;

// biome-ignore format: this is a table
test.each<Row>([
  ['is done once the volume has the key', attached, is('done'), scsi1({ now: `${DISK},backup=1` })],
  ['is absent without the key', attached, is('absent')],
  ['is absent while another volume has it', attached, is('absent'), scsi1({ now: OTHER })],
  ['is absent while another waits for it', attached, is('absent'), scsi1({ next: OTHER })],
  ['is done for the next start where it waits for a free key', attached, is('done', '', pending), scsi1({ next: DISK })],
  ['is partial where it waits to replace another', attached, is('partial', '--revert scsi1'), scsi1({ now: OTHER, next: DISK })],
  ['is unknown without the guest', attached, is('unknown'), gone(200)],
  ['waits for its task', attached, byTask('running'), task('qmconfig', RUNS)],
])('the probe disk-attached %s', (_name, ...row) => expectProbeAnswer(...row));

const unused0 = { now: DISK };
const exchange = { ...attached, replaces: OLD };
test.each<GuardRow>([
  ['an attachment takes a free key', attached, false, seen('running', { unused0 })],
  ['an attachment refuses a taken one', attached, true, seen('running', { unused0, scsi1: { now: OLD } })],
  ['an attachment refuses another unused disk', attached, true, seen('running', { unused0: { now: OLD } })],
  ['an exchange takes a stopped guest', exchange, false, seen('stopped', { unused0, scsi1: { now: OLD } })],
  ['an exchange refuses a paused one', exchange, true, seen('paused', { unused0, scsi1: { now: OLD } })],
  ['an exchange refuses another old disk', exchange, true, seen('stopped', { unused0, scsi1: { now: 'b:c' } })],
  ['an exchange refuses another new disk', exchange, true, seen('stopped', { scsi1: { now: OLD } })],
])('the guard of %s', expectGuard);
