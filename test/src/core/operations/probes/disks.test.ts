import { test } from 'vitest';
import type { GuestSetting } from '../../../../../src/core/cluster/guest-settings.ts';
import { guest, off, world } from '../../../../support/commands/scenario.ts';
import { GIB } from '../../../../support/commands/fake-cluster-reader.ts';
import {
  api,
  byTask,
  CT,
  config,
  expectProbeAnswer,
  FAILED,
  gone,
  is,
  KILLED,
  OK,
  type Row,
  RUNS,
  task,
  UNANSWERED,
  VM,
} from '../probe-answers.ts';

const DISK = 'local-zfs:vm-200-disk-1';
const OTHER = 'tank:vm-200-disk-9';
const scsi1 = (setting: GuestSetting, key = 'scsi1') => world({ settings: { 200: { [key]: setting } } });
const added = { kind: 'disk-added', ...VM, key: 'scsi1', storage: 'local-zfs' } as const;
const pending = { result: 'pending' };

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
