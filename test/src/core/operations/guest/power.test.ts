import { test } from 'vitest';
import { guest, off } from '../../../../support/commands/scenario.ts';
import {
  byTask,
  CT,
  expectProbeAnswer,
  FAILED,
  gaveUp,
  gone,
  is,
  KILLED,
  named,
  OK,
  type Row,
  RUNS,
  status,
  task,
  UNANSWERED,
  underWay,
  VM,
} from '../probe-answers.ts';
import { failedLater, hiddenFromToken, inHa, stopped } from './guest-states.ts';

const on = { kind: 'guest-running', ...CT, want: true } as const;
const isOff = { ...on, want: false };
const TASKS = [
  [on, ['vzstart', 'vzreboot', 'hastart']],
  [isOff, ['vzstop', 'vzshutdown', 'hastop']],
  [{ ...on, ...VM }, ['qmstart', 'qmreboot', 'qmreset', 'hastart']],
  [{ ...isOff, ...VM }, ['qmstop', 'qmshutdown', 'hastop']],
] as const;

// biome-ignore format: this is a table
test.each<Row>([
  ['is done where our task has started it', on, byTask('done'), task('vzstart', OK)],
  ['is already so after a task that failed', on, byTask('already', FAILED), task('vzstart', FAILED)],
  ['is already so without a task', isOff, is('already'), stopped],
  ['is absent while it runs', isOff, is('absent'), task('vzstart', OK)],
  ['does not take a paused VM for a stopped one', { ...isOff, ...VM }, is('absent', 'paused'), status(200, { qmpstatus: 'paused' })],
  ['does not take an unknown state for any', on, is('unknown'), guest(103, { status: 'unknown' })],
  ['is under way while HA has the order', on, byTask('absent', 'HA state stopped', underWay), task('hastart', OK), stopped, inHa('stopped')],
  ['is so without a task too', on, is('absent', '', underWay), stopped, inHa('stopped')],
  ['is not where the order failed', on, byTask('absent'), task('hastart', FAILED), stopped, inHa('stopped')],
  ['is not for a guest that HA does not manage', on, is('absent', /is stopped$/), stopped, status(103, { ha: { managed: 0 } })],
  ['does not speak of a task that ended well', on, byTask('done', /is running$/), task('vzstart', OK)],
  ['says where HA names no state', on, is('already', 'HA state unknown'), status(103, { ha: { managed: 1 } })],
  ['is not once HA has given up', on, is('absent', 'state:disabled', gaveUp), stopped, inHa('error')],
  ['then quotes the start by HA', on, is('absent', FAILED, gaveUp), stopped, inHa('error'), failedLater('vzstart')],
  ['quotes a shutdown by HA too', isOff, is('absent', FAILED, gaveUp), inHa('error'), failedLater('vzshutdown')],
  ['quotes a start while HA tries again', on, is('absent', FAILED, underWay), stopped, inHa('started'), failedLater('vzstart')],
  ['waits for a reboot of a guest that HA gave up before', on, byTask('absent'), task('vzreboot', OK), named, stopped, inHa('error')],
  ['follows a guest off its failed node', on, is('already', 'on ovh2'), off('ovh1'), guest(103, { node: 'ovh2' })],
  ['does not answer while it is still there', isOff, UNANSWERED, off('ovh1')],
  ['knows that no guest does not run', on, is('absent'), gone(103)],
  ['knows that no guest is off', isOff, is('already'), gone(103)],
  ['is unknown where a hidden guest has the number', isOff, is('unknown'), gone(103), hiddenFromToken],
  ['does not take a VM with that number for the container', on, is('unknown'), guest(103, { type: 'qemu' })],
])('the probe guest-running %s', (_name, ...row) => expectProbeAnswer(...row));

test.each<Row>(
  TASKS.flatMap(([probe, types]) =>
    types.map(
      (type): Row => [
        `waits for the task ${type} of a ${probe.type}`,
        probe,
        byTask('running'),
        task(type, RUNS, { node: probe.node, vmid: probe.vmid }),
      ],
    ),
  ),
)('the probe guest-running %s', (_name, ...row) => expectProbeAnswer(...row));

test('the probe guest-running gives up where the start after a reboot has failed', () =>
  expectProbeAnswer(
    { ...on, ...VM },
    byTask('absent', FAILED, gaveUp),
    task('qmreboot', OK),
    named,
    guest(200, { status: 'stopped' }),
    failedLater('qmstart'),
  ));

const rebooted = { kind: 'guest-task', ...CT, task: 'vzreboot' } as const;

// biome-ignore format: this is a table
test.each<Row>([
  ['is absent without its task', rebooted, is('absent'), task('vzstart', OK)],
  ['waits for it', rebooted, byTask('running'), task('vzreboot', RUNS)],
  ['is done by it', rebooted, byTask('done'), task('vzreboot', OK), stopped],
  ['goes by the task that Proxmox named, not by a later one', rebooted, byTask('absent'), task('vzreboot', FAILED), named, task('vzreboot', OK, { secondsAgo: 1 })],
  ['is partial where a failure has left the guest down', rebooted, byTask('partial'), task('vzreboot', FAILED), stopped],
  ['is absent where the guest is gone after a failure', rebooted, byTask('absent'), task('vzreboot', FAILED), gone(103)],
  ['is unknown after a kill', rebooted, byTask('unknown'), task('vzreboot', KILLED)],
])('the probe guest-task %s', (_name, ...row) => expectProbeAnswer(...row));
