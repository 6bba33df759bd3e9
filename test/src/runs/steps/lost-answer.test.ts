import { describe, expect, test } from 'vitest';
import { MINUTE, toMs } from '../../../../src/core/basics/time-units.ts';
import type { ClusterWriter, ProbeAnswer } from '../../../../src/core/cluster/cluster.ts';
import { fail } from '../../../../src/core/failure.ts';
import { createVmStep } from '../../../../src/core/operations/guest/create-vm.ts';
import { nodePowerStep } from '../../../../src/core/operations/node/power.ts';
import type { StepWork } from '../../../../src/runs/steps/journaled-step.ts';
import { failed, JumpingClock, NODE_CALL, START, sees, VM } from '../scripted.ts';
import {
  absent,
  type Case,
  check,
  done,
  ended,
  fails,
  inDoubt,
  lost,
  ONCE,
  objects,
  perform,
  replication,
  SETTLED,
  SNAPSHOT,
  START_GUEST,
  TASK,
  wasSo,
} from './step-cases.ts';

const killed = ended('signal', { killed: true });
const thrice = [absent, absent, absent];
const RESUMED = { state: 'intent', sent: 1, startedAt: START } as const;

const noAnswer = { calls: [lost] };
const withTask = sees('absent', TASK);
const ofAnother = { hasTask: async () => true };
const CREATE_VM = { ...ONCE, probe: { ...VM, kind: 'vm-created' } } as unknown as StepWork;

// The usual pauses add up to 119.5 s. Later ones last 30 s each.
// biome-ignore format: this is a table
describe('an answer that is lost', () => test.each<Case>([
  ['and the call took effect', { ...noAnswer, probes: [sees('done', { result: 7 })] }, done(1, { result: 7 })],
  ['and its task is read for its warnings', { ...noAnswer, probes: [sees('done', TASK)], tasks: [ended('error')] }, done(1, { ...TASK, says: 'error' })],
  ['and its task cannot be read', { ...noAnswer, probes: [sees('done', TASK)], tasks: [lost] }, done(1, { upid: undefined })],
  ['and the task that is found is of another step', { ...noAnswer, probes: [sees('done', TASK)], tools: ofAnother }, done(1, { upid: undefined })],
  ['and its task runs', { ...noAnswer, probes: [sees('running', TASK)], tasks: [ended('OK')] }, done(1, TASK)],
  ['and the node works on by itself', { ...noAnswer, work: SETTLED, probes: [sees('running', { underWay: true }), sees('done')] }, done(1)],
  ['and the node works on, with no state to wait for', { ...noAnswer, probes: [sees('running', { underWay: true })] }, inDoubt(1)],
  ['and something unknown runs', { ...noAnswer, work: SETTLED, probes: [sees('running'), sees('done')] }, inDoubt(1)],
  ['and its result is lost for good', { ...noAnswer, probes: [sees('unknown', { isFinal: true }), sees('done')] }, inDoubt(1)],
  ['and the state is there', { ...noAnswer, work: START_GUEST, probes: [sees('already', TASK)] }, wasSo(1)],
  ['and the thing is somebody else’s', { ...noAnswer, probes: [sees('already')] }, fails(1)],
  ['and half of it is done', { ...noAnswer, probes: [sees('partial')] }, fails(1, { note: 'no answer\nseen partial' })],
  ['and half of it is done by a task that failed', { ...noAnswer, probes: [sees('partial', TASK)], tasks: [ended('error')] }, fails(1, { note: 'error\nseen partial' })],
  ['and half of it is done by a task that ended well', { ...noAnswer, probes: [sees('partial', TASK)], tasks: [ended('OK')] }, fails(1, { says: /^no answer/ })],
  ['is repeated after three looks at nothing', { calls: [lost, {}], probes: thrice }, done(2, { sent: 2, seconds: 1, startedAt: START })],
  ['which must be in a row', { calls: [lost, {}], probes: [absent, absent, lost, ...thrice] }, done(2, { seconds: 11 })],
  ['is repeated where that completes it', { calls: [lost, {}], probes: [sees('partial', { again: true })] }, done(2)],
  ['is sent three times at most', { ...noAnswer, probes: [absent] }, inDoubt(3)],
  ['is not repeated where that is unsafe', { ...noAnswer, work: ONCE, probes: [absent] }, inDoubt(1, { seconds: 119, says: 'seen absent. The step may' })],
  ['is not repeated after an objection', { ...noAnswer, work: objects(SNAPSHOT, 'cancelled', undefined), probes: [absent] }, inDoubt(1, { says: 'cancelled' })],
  ['is looked for to the end after an objection', { ...noAnswer, work: objects(SNAPSHOT, 'cancelled'), probes: [...thrice, sees('done')] }, done(1)],
  ['is not believed never to have begun at the first look', { ...noAnswer, probes: [sees('absent', { neverBegan: true }), sees('done')] }, done(1)],
  ['and a task that is found is not looked up without a store', { ...noAnswer, probes: [sees('done', TASK)], tasks: [ended('OK')], tools: { hasTask: undefined } }, done(1, TASK)],
  ['and what is somebody else’s has a task', { ...noAnswer, probes: [sees('already', TASK)] }, fails(1, { upid: undefined })],
  ['and half of it is done while something is under way', { ...noAnswer, work: SETTLED, probes: [sees('partial', { underWay: true }), sees('done')] }, fails(1)],
  ['is looked for no longer than usual where a node may take a minute', { ...noAnswer, work: { ...ONCE, call: NODE_CALL }, probes: [lost] }, inDoubt(1, { seconds: 119 })],
  ['nor for a state that an ordinary step waits for', { ...noAnswer, work: { ...ONCE, settle: { probe: ONCE.probe, seconds: 600 } }, probes: [lost] }, inDoubt(1, { seconds: 119 })],
  ['and it is proved never to have begun', { ...noAnswer, probes: [sees('absent', { neverBegan: true })] }, fails(1)],
  ['and its task has failed', { ...noAnswer, probes: [withTask], tasks: [ended('error')] }, fails(1, { ...TASK, note: 'error' })],
  ['and its task has failed on a lock', { calls: [lost, {}], probes: [withTask], tasks: [ended(replication)] }, done(2)],
  ['and its task was killed', { ...noAnswer, work: START_GUEST, probes: [withTask, withTask, withTask, sees('done')], tasks: [killed] }, fails(1, { says: 'killed' })],
  ['and its task was killed, and must not run twice', { ...noAnswer, work: ONCE, probes: [withTask], tasks: [killed] }, inDoubt(1)],
  ['and its task failed, and must not run twice', { ...noAnswer, work: ONCE, probes: [withTask], tasks: [ended('error')] }, fails(1)],
  ['and its task ended well without effect', { ...noAnswer, probes: [withTask], tasks: [ended('OK')] }, inDoubt(1)],
  ['and its task ended well before its effect', { ...noAnswer, work: SETTLED, probes: [withTask, withTask, withTask, sees('done')], tasks: [ended('OK')] }, done(1, TASK)],
  ['and its task cannot be asked', { ...noAnswer, probes: [withTask], tasks: [lost] }, inDoubt(1)],
  ['is repeated if that task is of another step', { calls: [lost, {}], probes: [withTask], tools: ofAnother }, done(2)],
  ['while its task is followed', { calls: [TASK], tasks: [lost], probes: [absent] }, inDoubt(1)],
  ['since its task was killed', { calls: [TASK], tasks: [killed], probes: [absent] }, fails(1, { says: 'killed' })],
  ['since its task was killed after its work', { calls: [TASK], tasks: [killed], probes: [sees('done')] }, done(1)],
  ['is looked for as long as a node may take', { ...noAnswer, work: { ...ONCE, call: { ...NODE_CALL, seconds: 240 } }, probes: [lost] }, inDoubt(1, { seconds: 119 + 5 * 30 })],
  ['and as long as a reboot may take', { ...noAnswer, work: nodePowerStep('ovh1', 'reboot', {}), probes: [lost] }, inDoubt(1, { seconds: 119 + 57 * 30 })],
  ['and for ten minutes more if a VM was being made', { ...noAnswer, work: CREATE_VM, probes: [lost] }, inDoubt(1, { seconds: 119 + 600 })],
])('%s', check));

describe('a step that an earlier process has left', () =>
  test.each<Case>([
    ['as done', { stored: { state: 'done', ours: true } }, done(0)],
    ['as failed', { stored: { state: 'failed' } }, fails(0)],
    ['with its task', { stored: { ...RESUMED, ...TASK }, tasks: [ended('OK')] }, done(0)],
    ['without an answer', { stored: RESUMED, probes: [sees('done')] }, done(0)],
  ])('%s', check));

test.each([
  [8, 'failed'],
  [30, 'in-doubt'],
])('the create of a VM whose node is away for %i minutes ends as %s', async (minutes, state) => {
  const clock = new JumpingClock();
  const away = () => fail('unavailable', { what: 'not read', why: 'ovh1 does not answer', next: 'wait' });
  const writer: ClusterWriter = {
    name: 'off',
    send: async () => ({ upid: 'UPID:ovh1:1' }),
    followTask: async () => away(),
    probe: async () =>
      clock.elapsedMs < toMs(minutes * MINUTE) ? away() : { state: 'partial', evidence: 'it is locked' },
  };
  const step = createVmStep({ node: 'ovh1', type: 'qemu', vmid: 202, name: 'builder' }, 'tank', {}, {});
  expect((await perform({ work: step, tools: { writer, clock } })).state).toBe(state);
});

describe('a step whose answers cannot be trusted', () => {
  const call = { method: 'POST', path: '/nodes/ovh1/lxc', params: {} } as const;
  const probe = { kind: 'ct-created', node: 'ovh1', vmid: 100 } as const;
  const played = (repeat: 'refused' | 'never', calls: readonly Error[], looks: readonly ProbeAnswer['state'][]) =>
    perform({ work: { call, probe, repeat }, calls, probes: looks.map((state) => sees(state)) });
  const unanswered = failed('no answer in time', { kind: 'in-doubt', sent: 'unknown' });
  const refusal = failed('storage is on fire', { kind: 'refused', sent: 'refused' });

  test('a refused first call did nothing', async () => {
    expect(await played('refused', [refusal], ['absent'])).toMatchObject({ state: 'failed', calls: 1 });
  });

  test('a refused repeat does not prove that the lost first call is dead', async () => {
    const row = await played('refused', [unanswered, refusal], ['absent']);
    expect(row).toMatchObject({ state: 'in-doubt', calls: 3 });
    expect(row.note).toContain('may still take effect');
  });

  test('a call that must not be repeated is looked for until the patience ends', async () => {
    expect(await played('never', [unanswered], ['absent', 'absent', 'absent', 'absent', 'done'])).toMatchObject({
      state: 'done',
      calls: 1,
    });
    expect(await played('never', [unanswered], ['absent'])).toMatchObject({ state: 'in-doubt', calls: 1 });
  });
});
