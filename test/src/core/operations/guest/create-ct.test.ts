import { expect, test } from 'vitest';
import { createCtStep } from '../../../../../src/core/operations/guest/create-ct.ts';
import { failure, guest } from '../../../../support/commands/scenario.ts';
import {
  api,
  apiFails,
  byTask,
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
  reads,
  task,
  underWay,
  waited,
} from '../probe-answers.ts';
import { arrived, halfMade, locked, marked, stopped } from './guest-states.ts';

const addressed = {
  kind: 'ct-addressed',
  node: 'ovh1',
  vmid: 103,
  card: 'eth0',
  families: [4, 6],
  seconds: 90,
} as const;
const leased = (...addresses: string[]) => reads({ containerInterfaces: async () => [{ name: 'eth0', addresses }] });
const [V4, V6] = ['10.1.0.9/24', 'fd00::9/64'];
const found = (...addresses: string[]) => ({ result: { addresses, failed: null } });

// biome-ignore format: this is a table
test.each<Row>([
  ['is done with an address of each family', addressed, byTask('done', '', found(V4, V6)), task('vzstart', OK), leased(V4, V6)],
  ['needs only the families that are asked for', { ...addressed, families: [4] }, is('already', '', found(V4)), leased(V4)],
  ['waits for the second until its time is up', addressed, is('absent', '', underWay), leased(V4), waited(89_999)],
  ['counts that time from the start of the container', addressed, is('absent', '', underWay), leased(V4), waited(90_000), api('/nodes/ovh1/lxc/103/status/current', { status: 'running', uptime: 2 })],
  ['then says what there is', addressed, is('already', '', found(V6)), leased(V6), waited(90_000)],
  ['then says that nothing was read', addressed, is('already', '', { result: { addresses: null, failed: 'timeout' } }), reads({ containerInterfaces: async () => failure() }), waited(90_000)],
  ['is absent while the container is off', addressed, is('absent'), stopped, waited(90_000)],
])('the probe ct-addressed %s', (_name, ...row) => expectProbeAnswer(...row));

const created = { kind: 'ct-created', node: 'ovh1', vmid: 103 } as const;
const creation = (exit: string | undefined) => task('vzcreate', exit);

// biome-ignore format: this is a table
test.each<Row>([
  ['is done with our mark and a task that ended well', created, byTask('done'), creation(OK), marked()],
  ['waits for its task', created, byTask('running'), creation(RUNS), marked()],
  ['is partial with our mark after a kill', created, byTask('partial'), creation(KILLED), marked()],
  ['is unknown with our mark alone', created, is('unknown'), marked()],
  ['is the guest of another without the mark', created, byTask('already'), creation(FAILED)],
  ['is partial under the lock of our task', created, byTask('partial', '', locked), creation(KILLED), halfMade()],
  ['is so with our mark and its settings', created, byTask('partial', '', locked), creation(KILLED), halfMade({ description: OUR_MARK, hostname: 'a' })],
  ['is unknown under a lock without a task', created, is('unknown'), halfMade()],
  ['takes a lock with settings but no mark for that of another', created, byTask('already', 'later create'), creation(FAILED), halfMade({ hostname: 'a' })],
  ['takes one after a later create for that of another', created, byTask('already', 'later create'), creation(FAILED), halfMade(), task('vzcreate', RUNS, { who: 'root@pam', secondsAgo: 29 })],
  ['sees no later create without a lock', created, byTask('already', 'without our mark'), creation(FAILED), config(103, { hostname: 'a' })],
  ['sees none without a task of ours', created, is('unknown', 'no task'), halfMade({ hostname: 'a' })],
  ['is absent where only the list still has the guest', created, is('absent'), apiFails('/nodes/ovh1/lxc/103/config', 'not-found')],
  ['is unknown where ours is elsewhere without a task', created, is('unknown'), marked(), arrived],
  ['is absent without guest and task', created, is('absent'), gone(103)],
  ['is absent after a failure', created, byTask('absent'), creation(FAILED), gone(103)],
  ['is unknown where it was made and is gone', created, byTask('unknown'), creation(OK), gone(103)],
  ['is unknown where a kill has left nothing', created, byTask('unknown'), creation(KILLED), gone(103)],
  ['is done where ours has moved since', created, byTask('done', 'moved'), creation(OK), marked(), arrived],
  ['is unknown where ours is elsewhere after a failure', created, byTask('unknown'), creation(FAILED), marked(), arrived],
  ['takes a guest elsewhere without the mark for that of another', created, byTask('already'), creation(OK), arrived],
  ['takes a VM with the number for that of another', created, is('already'), guest(103, { type: 'qemu' })],
])('the probe ct-created %s', (_name, ...row) => expectProbeAnswer(...row));

test('the undo of a creation destroys the container', () => {
  const { undo } = createCtStep('ovh1', 100, 'newbie', {}, 'local-zfs');
  expect(undo?.at(-1)?.call).toMatchObject({ method: 'DELETE', path: '/nodes/ovh1/lxc/100' });
});
