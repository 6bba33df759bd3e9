import { test } from 'vitest';
import { guest } from '../../../../support/commands/scenario.ts';
import {
  byTask,
  expectGuard,
  expectProbeAnswer,
  type Given,
  type GuardRow,
  gaveUp,
  gone,
  is,
  OK,
  type Row,
  RUNS,
  seen,
  status,
  task,
  VM,
} from '../probe-answers.ts';

const resumed = { kind: 'vm-resumed', ...VM } as const;
const haltsWithin =
  (ms: number): Given =>
  (scenario) => {
    scenario.onWait = (paused) => paused >= ms && status(200, { qmpstatus: 'io-error' })(scenario);
  };

// biome-ignore format: this is a table
test.each<Row>([
  ['is done where it runs after our task', resumed, byTask('done'), task('qmresume', OK)],
  ['is already so without a task', resumed, is('already')],
  ['waits for its task', resumed, byTask('running'), task('qmresume', RUNS)],
  ['gives up where it halts again within ten seconds', resumed, byTask('absent', 'storage space node:ovh3', gaveUp), task('qmresume', OK), haltsWithin(10_000)],
  ['gives up where it is off', resumed, is('absent', 'task list vmid:200', gaveUp), guest(200, { status: 'stopped' })],
  ['does not take an unknown state for any', resumed, is('unknown'), guest(200, { status: 'unknown' })],
  ['is absent without the guest', resumed, is('absent'), gone(200)],
])('the probe vm-resumed %s', (_name, ...row) => expectProbeAnswer(...row));

test.each<GuardRow>([
  ['a resume takes a paused VM', resumed, false, seen('paused')],
  ['a resume refuses a stopped one', resumed, true, seen('stopped')],
])('the guard of %s', expectGuard);
