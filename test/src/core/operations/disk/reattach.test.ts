import { test } from 'vitest';
import { byTask, expectProbeAnswer, gone, is, type Row, RUNS, task, VM } from '../probe-answers.ts';
import { DISK, OTHER, scsi1 } from './sample-disks.ts';

const reattached = { kind: 'disk-reattached', ...VM, key: 'scsi1', volid: DISK } as const;

test.each<Row>([
  ['is done once the volume has its key', reattached, is('done'), scsi1({ now: `${DISK},backup=0` })],
  ['is absent without the key', reattached, is('absent')],
  ['is absent while another volume has it', reattached, is('absent'), scsi1({ now: OTHER })],
  ['is absent while the disk is only pending', reattached, is('absent'), scsi1({ next: DISK })],
  ['waits for its task', reattached, byTask('running'), task('qmconfig', RUNS)],
  ['is unknown without the VM', reattached, is('unknown'), gone(VM.vmid)],
])('the probe disk-reattached %s', (_name, ...row) => expectProbeAnswer(...row));
