import { test } from 'vitest';
import { GIB } from '../../../../support/commands/fake-cluster-reader.ts';
import { guest } from '../../../../support/commands/scenario.ts';
import {
  api,
  byTask,
  config,
  expectProbeAnswer,
  FAILED,
  gone,
  is,
  OK,
  type Row,
  RUNS,
  task,
  VM,
} from '../probe-answers.ts';
import { DISK, OTHER } from './sample-disks.ts';

const grown = { kind: 'disk-size', ...VM, volid: DISK, bytes: 10 * GIB } as const;
const listed = (size: number | undefined, node = 'ovh3') =>
  api(`/nodes/${node}/storage/local-zfs/content`, [
    { volid: OTHER, size: 99 * GIB },
    { volid: DISK, size },
  ]);

// biome-ignore format: this is a table
test.each<Row>([
  ['is absent a byte below the size', grown, byTask('absent'), task('resize', OK, VM), listed(10 * GIB - 1)],
  ['is done at the size', grown, byTask('done', '10 GiB'), task('resize', OK, VM), listed(10 * GIB)],
  ['is already so above it, without a task', grown, is('already'), listed(10 * GIB + 1)],
  ['does not take "no limit" for large enough', grown, is('absent', 'no limit'), listed(0)],
  ['is unknown without a size', grown, is('unknown'), listed(undefined)],
  ['is unknown without the guest', grown, is('unknown'), listed(10 * GIB), gone(200)],
  ['does not measure what a guest has left behind', grown, is('absent'), listed(10 * GIB), listed(GIB, 'ovh2'), guest(200, { node: 'ovh2' })],
  ['waits for its task', grown, byTask('running'), task('resize', RUNS, VM), listed(10 * GIB)],
])('the probe disk-size %s', (_name, ...row) => expectProbeAnswer(...row));

const grownNew = { kind: 'new-disk-size', ...VM, disk: 'scsi1', bytes: 10 * GIB } as const;
const sized = (size: string) => config(200, { scsi0: `${OTHER},size=10G`, scsi1: `${DISK},size=${size}` });

test.each<Row>([
  ['is done at the size', grownNew, is('done', DISK), sized('10G')],
  ['is absent below it', grownNew, byTask('absent', FAILED), task('resize', FAILED, VM), sized('10239M')],
  ['is absent without a size', grownNew, is('absent', 'no known size'), config(200, { scsi1: DISK })],
  ['is absent above it', grownNew, is('absent'), sized('10241M')],
  ['is absent without the guest', grownNew, is('absent', 'no scsi1'), gone(200)],
  ['waits for its task', grownNew, byTask('running'), task('resize', RUNS, VM)],
])('the probe new-disk-size %s', (_name, ...row) => expectProbeAnswer(...row));
