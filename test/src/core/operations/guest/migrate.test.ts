import { expect, test } from 'vitest';
import { guest, off } from '../../../../support/commands/scenario.ts';
import {
  byTask,
  CT,
  expectGuard,
  expectProbeAnswer,
  FAILED,
  type GuardRow,
  gaveUp,
  gone,
  is,
  KILLED,
  named,
  OK,
  type Row,
  RUNS,
  seen,
  status,
  task,
  underWay,
  VM,
} from '../probe-answers.ts';
import { arrived, failedLater, inHa, stopped } from './guest-states.ts';

const moveFailed = { ...gaveUp, taskError: `${FAILED}\nno room` };

const moved = { kind: 'guest-moved', ...CT, target: 'ovh2', running: true } as const;
const migration = (exit: string | undefined, parts = {}) => task('vzmigrate', exit, parts);
const request = task('hamigrate', OK);
const byHa = (exit: string | undefined, secondsAgo = 20) =>
  migration(exit, { secondsAgo, who: 'root@pam', end: { cause: ['no room'] } });
const wasStopped = { result: { stopped: true }, warning: true } as const;

// biome-ignore format: this is a table
test.each<Row>([
  ['is done where it runs on the target', moved, byTask('done'), migration(OK), arrived],
  ['is already so after a task with problems', moved, byTask('already'), migration(FAILED), arrived],
  ['is already so where the source is off', moved, is('already'), arrived, off('ovh1')],
  ['is done for a guest that was to stay off', { ...moved, running: false }, byTask('done'), migration(OK), arrived, stopped],
  ['waits for the task of a VM', { ...moved, ...VM }, byTask('running'), task('qmigrate', RUNS)],
  ['is absent without a task', moved, is('absent')],
  ['is absent after a failure', moved, byTask('absent', FAILED), migration(FAILED)],
  ['is partial where that has left it down', moved, byTask('partial', 'stopped on ovh1'), migration(FAILED), stopped],
  ['is partial where that has left it down on the target', moved, byTask('partial', /stopped on ovh2$/), migration(KILLED), arrived, stopped],
  ['is partial under the lock on the source', moved, is('partial', 'locked'), status(103, { lock: 'migrate' })],
  ['is partial under the lock on the target', moved, byTask('partial', 'locked'), migration(OK), arrived, stopped, status(103, { lock: 'migrate' })],
  ['warns of half a copy after a kill', moved, byTask('partial', 'storage space node:ovh2'), migration(KILLED)],
  ['is partial under that lock although it runs there', moved, is('partial'), arrived, status(103, { lock: 'migrate' })],
  ['is partial where it is off on the source after a task that ended well', moved, byTask('partial'), migration(OK), stopped],
  ['is done for a guest that was stopped before it moved', moved, byTask('done', 'stays off', wasStopped), migration(OK), arrived, stopped],
  ['is so where HA keeps it off', moved, byTask('done', '', wasStopped), request, arrived, stopped, inHa('stopped')],
  ['is so where HA has it disabled', moved, byTask('done', '', wasStopped), request, arrived, stopped, inHa('disabled')],
  ['gives up on one that stopped on the target', moved, byTask('partial', 'stopped there', gaveUp), migration(OK, { end: { result: { away: 5 } } }), arrived, stopped],
  ['is under way while HA moves it', moved, byTask('absent', '', underWay), request, named, inHa('relocate'), byHa(FAILED)],
  ['is under way while HA has stopped it for that', moved, is('absent', '', underWay), stopped, inHa('started')],
  ['is under way while HA has yet to start it', moved, byTask('absent', '', underWay), request, arrived, stopped, inHa('started')],
  ['is partial once HA has given up there', moved, byTask('partial'), request, arrived, stopped, inHa('error')],
  ['is under way while HA migrates it', moved, is('absent', 'HA state migrate', underWay), inHa('migrate')],
  ['is under way while HA has it locked on the target', moved, is('absent', '', underWay), arrived, inHa('started', { lock: 'migrate' })],
  ['is under way where it is down and HA names no state', moved, is('absent', 'HA state unknown', underWay), stopped, status(103, { ha: { managed: 1 } })],
  ['is not for a guest that HA does not manage', moved, is('partial', /ovh1$/), stopped, status(103, { ha: { managed: 0 } })],
  ['does not blame HA for such a guest', moved, byTask('absent', /ovh1$/), request, named, byHa(FAILED)],
  ['is partial where a move by HA has left the lock', moved, byTask('partial', 'locked', moveFailed), request, named, inHa('started', { lock: 'migrate' }), byHa(FAILED)],
  ['is absent for a guest that was to stay off and has not moved', { ...moved, running: false }, is('absent'), stopped],
  ['is partial where it is off on the target without a task', moved, is('partial'), arrived, stopped],
  ['does not take a VM with that number for the container', moved, is('unknown'), arrived, guest(103, { type: 'qemu' })],
  ['is absent before HA begins', moved, byTask('absent'), request, named, inHa('started')],
  ['gives up where the move by HA has failed', moved, byTask('absent', `${FAILED}\nno room`, moveFailed), request, named, inHa('started'), byHa(FAILED)],
  ['gives up where HA cannot start it on the target', moved, byTask('partial', FAILED, gaveUp), request, named, arrived, stopped, inHa('error'), failedLater('vzstart', { node: 'ovh2' })],
  ['gives up where HA has then taken it back', moved, byTask('absent', 'did not start on ovh2', gaveUp), request, named, byHa(OK), inHa('started'), failedLater('vzstart', { node: 'ovh2' })],
  ['does not for a move from before the request', moved, byTask('absent'), request, named, inHa('started'), byHa(FAILED, 31)],
  ['does not once the guest has arrived', moved, byTask('done'), request, named, inHa('started'), byHa(FAILED), arrived],
  ['does not where that move ended well', moved, byTask('absent'), request, named, inHa('started'), byHa(OK)],
  ['does not while HA tries again', moved, byTask('absent'), request, named, inHa('started'), byHa(FAILED), byHa(RUNS, 10)],
  ['does not where HA was not asked', moved, byTask('absent'), migration(OK), named, inHa('started'), byHa(FAILED)],
  ['does not take an unknown state for any', moved, is('unknown'), arrived, guest(103, { status: 'unknown' })],
  ['is unknown without the guest', moved, is('unknown'), gone(103)],
])('the probe guest-moved %s', (_name, ...row) => expectProbeAnswer(...row));

const offline = { ...moved, ...VM, running: false };
test.each<GuardRow>([
  ['a migration takes a guest that is still off', offline, false, seen('stopped')],
  ['a migration refuses one that was started', offline, true, seen('running')],
  ['a migration takes one that was to run', { ...offline, running: true }, false, seen('running')],
])('the guard of %s', expectGuard);

const lacksScript = migration(FAILED, { end: { cause: ["script 'local:snippets/hook.sh' does not exist"] } });
const copyIt = (then: string) => ({
  aftermath: expect.stringContaining(`from ovh1 to the same folder on ovh2, then ${then}`),
});

// biome-ignore format: this is a table
test.each<Row>([
  ['has left it where it was', moved, { ...byTask('absent'), ...copyIt('ask again') }, lacksScript],
  ['has left it stopped on the target', moved, { ...byTask('partial'), ...copyIt('start the guest') }, lacksScript, arrived, stopped],
  ['has been made up for by somebody', moved, byTask('already'), lacksScript, arrived],
])('a move that lacks a script on the target and %s', (_name, ...row) => expectProbeAnswer(...row));
