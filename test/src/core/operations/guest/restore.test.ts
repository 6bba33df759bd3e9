import { test } from 'vitest';
import {
  byTask,
  CT,
  config,
  expectProbeAnswer,
  FAILED,
  gone,
  is,
  KILLED,
  named,
  OK,
  type Row,
  RUNS,
  task,
  VM,
} from '../probe-answers.ts';
import { halfMade, locked, marked } from './guest-states.ts';

const restored = { kind: 'guest-restored', ...VM } as const;

// biome-ignore format: this is a table
test.each<Row>([
  ['is done by its task and our mark', restored, byTask('done'), task('qmrestore', OK), marked(200)],
  ['takes a VM without the mark for ours after a failure', restored, byTask('partial', 'incomplete'), task('qmrestore', FAILED)],
  ['does not call a VM with our mark incomplete', restored, byTask('partial', 'carries our mark'), task('qmrestore', FAILED), marked(200)],
  ['does not after a task that ended well', restored, byTask('already'), task('qmrestore', OK)],
  ['takes a lock with settings for ours', { ...restored, ...CT }, byTask('partial', '', locked), task('vzrestore', KILLED), halfMade({ hostname: 'a' })],
])('the probe guest-restored %s', (_name, ...row) => expectProbeAnswer(...row));

const replaced = { kind: 'guest-replaced', ...CT, identity: 'AA' } as const;
const restoring = (exit: string | undefined) => task('vzrestore', exit);

// biome-ignore format: this is a table
test.each<Row>([
  ['is absent without a task', replaced, is('absent'), marked()],
  ['waits for its task', replaced, byTask('running'), restoring(RUNS)],
  ['is done by it', replaced, byTask('done'), restoring(OK)],
  ['is partial after a kill', replaced, byTask('partial'), restoring(KILLED)],
  ['is partial under the lock', replaced, byTask('partial'), restoring(FAILED), halfMade()],
  ['says that a failure has deleted the guest', replaced, byTask('absent', 'is gone'), restoring(FAILED), gone(103)],
  ['says that it has deleted the disks', replaced, byTask('absent', 'no disks'), restoring(FAILED), config(103, { mp0: '/tank,mp=/a' })],
  ['says that it has deleted nothing', replaced, byTask('absent', 'not touched'), restoring(FAILED), config(103, { rootfs: 'a:subvol-103-disk-0', mp0: '/tank,mp=/a' })],
])('the probe guest-replaced %s', (_name, ...row) => expectProbeAnswer(...row));

const unused = { kind: 'guest-unused', ...CT } as const;
const byRoot = (type: string, secondsAgo = 10) => task(type, OK, { who: 'root@pam', secondsAgo });

// biome-ignore format: this is a table
test.each<Row>([
  ['is done where the guest was only shut down', unused, is('done'), byRoot('vzshutdown')],
  ...['vzstart', 'vzrollback'].map((type): Row => [`is absent after ${type}`, unused, byTask('absent'), byRoot(type)]),
  ...['qmstart', 'qmrollback'].map((type): Row => [`is absent after ${type}`, { ...unused, ...VM }, byTask('absent'), byRoot(type)]),
  ['counts a start in the second of the backup', unused, byTask('absent'), task('vzdump', OK), named, byRoot('vzstart', 30)],
  ['counts none before that', unused, is('done'), task('vzdump', OK), named, byRoot('vzstart', 31)],
])('the probe guest-unused %s', (_name, ...row) => expectProbeAnswer(...row));
