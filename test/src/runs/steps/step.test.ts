import { describe, expect, test } from 'vitest';
import type { ProbeAnswer } from '../../../../src/core/cluster/cluster.ts';
import { FailedWithResult } from '../../../../src/core/failure.ts';
import { destroyStep } from '../../../../src/core/operations/guest/destroy.ts';
import { migrateStep } from '../../../../src/core/operations/guest/migrate.ts';
import { startStep } from '../../../../src/core/operations/guest/power.ts';
import { settingsStep } from '../../../../src/core/operations/guest/settings.ts';
import { deleteReplicaStep } from '../../../../src/core/operations/replication.ts';
import { Interrupted } from '../../../../src/runs/abort-signal.ts';
import type { StepWork } from '../../../../src/runs/steps/journaled-step.ts';
import { CT, failed, inTurn, move, NODE_CALL, START, sees, VM } from '../scripted.ts';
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
  type Script,
  SETTLED,
  SNAPSHOT,
  START_GUEST,
  TASK,
  wasSo,
} from './step-cases.ts';

const ON_NODE: StepWork = { ...START_GUEST, call: NODE_CALL };
const MOVE: StepWork = { ...move(CT, 'ovh2'), settle: undefined };
const refused = (why = 'refused', more = {}) => failed(why, { sent: 'refused', ...more });
const needless = refused('is so', { needless: true });
/** The call is about to be sent for the second time. */
const AGAIN = { sent: 1, startedAt: START };

test('the intent is written before the call, the task before it is followed, and then the result', async () => {
  const { written } = await perform({ calls: [TASK], tasks: [ended('OK')] });
  expect(written).toEqual(['intent', 'call', 'task', 'result']);
});

test('a bot that stops sends nothing', async () => {
  await expect(perform({ tools: { signal: AbortSignal.abort() } })).rejects.toThrow(Interrupted);
});

test.each<[string, Script]>([
  ['call', { calls: [new TypeError('bug')] }],
  ['task', { calls: [TASK], tasks: [new TypeError('bug')] }],
  ['probe', { calls: [lost], probes: [new TypeError('bug')] }],
  ['task that a probe found', { calls: [lost], probes: [sees('done', TASK)], tasks: [new TypeError('bug')] }],
])('a bug in the %s is not taken for an answer of the cluster', async (_, script) => {
  await expect(perform(script)).rejects.toThrow('bug');
});

// biome-ignore format: this is a table
describe('a call that is answered', () => test.each<Case>([
  ['without a task', { calls: [{}] }, done(1, { note: 'OK', sent: 1, startedAt: START, endedAt: START, log: [] })],
  ['with words and facts', { calls: [{ says: 'set', result: 7 }] }, done(1, { note: 'set', result: 7 })],
  ['keeps a fact that was noted ahead', { stored: { result: 7 }, calls: [TASK], tasks: [ended('OK')] }, done(1, { result: 7 })],
  ['with nothing to do', { calls: [{ already: true, says: 'set' }] }, wasSo(1, { says: 'set' })],
  ['with nothing to do, since the first try got through', { stored: AGAIN, calls: [{ already: true }], probes: [sees('done')] }, done(1)],
  ['with nothing to do, and no trace of the first try', { stored: AGAIN, calls: [{ already: true }], probes: [sees('already')] }, wasSo(1)],
  ['with a task that ends well', { calls: [TASK], tasks: [ended('OK', { result: 'vol' })] }, done(1, { ...TASK, note: 'OK', result: 'vol' })],
  ['with a task that names its warnings', { calls: [TASK], tasks: [ended('OK', { warnings: 1, warned: ['low space'] })] }, done(1, { says: 'low space' })],
  ['with a task that only counts them', { calls: [TASK], tasks: [ended('OK', { warnings: 1 })] }, done(1, { says: 'read its log' })],
])('%s', check));

// biome-ignore format: this is a table
describe('a call that is refused', () => test.each<Case>([
  ['by the API', { calls: [refused()] }, fails(1, { note: 'refused' })],
  ['by a node, with its advice', { work: ON_NODE, calls: [needless] }, fails(1, { says: 'try again' })],
  ['with a result', { calls: [new FailedWithResult(refused().failure, 3)] }, fails(1, { result: 3 })],
  ['before it left the bot', { calls: [failed('no route', { sent: 'no' })] }, fails(1, { note: 'no route' })],
  ['as needless, and the state is there', { work: START_GUEST, calls: [needless], probes: [sees('already')] }, wasSo(1)],
  ['as needless, and a task of ours did it', { work: START_GUEST, calls: [needless], probes: [sees('done')] }, wasSo(1)],
  ['as needless, but the state is not there', { work: START_GUEST, calls: [needless], probes: [absent] }, fails(1)],
  ['as needless, and the trace may be of an earlier run', { calls: [needless], probes: [sees('done')] }, fails(1)],
  ['as needless, and the thing is somebody else’s', { calls: [needless], probes: [sees('already')] }, fails(1)],
  ['as needless, for settings, which then show as pending', { work: settingsStep('sizes', CT, { cores: 2 }, { cores: 1 }), calls: [needless] }, fails(1)],
  ['as an undo of what is gone', { work: { ...destroyStep(CT, 'mac'), settle: undefined, undoes: true }, calls: [refused()], probes: [sees('done')] }, wasSo(1)],
  ['as a repeat, since the first try got through', { stored: AGAIN, calls: [refused()], probes: [sees('done')] }, done(1)],
  ['as a repeat, since the first try still runs', { stored: AGAIN, calls: [refused()], probes: [sees('running', TASK)], tasks: [ended('OK')] }, done(1, TASK)],
  ['as a repeat, while something else runs', { stored: AGAIN, calls: [refused()], probes: [sees('running')] }, fails(1)],
  ['as a repeat, with half of it done', { stored: AGAIN, calls: [refused()], probes: [sees('partial', TASK)] }, fails(1, { note: 'refused' })],
  ['as a needless repeat', { work: START_GUEST, stored: AGAIN, calls: [needless], probes: [sees('already')] }, wasSo(1)],
  ['as a repeat, for another reason', { work: START_GUEST, stored: AGAIN, calls: [refused()], probes: [sees('already')] }, fails(1)],
  ['as a repeat, and nothing can be seen', { stored: AGAIN, calls: [refused()], probes: [lost] }, inDoubt(1)],
  ['as a repeat, and the first try arrives late', { stored: AGAIN, calls: [refused()], probes: [absent, sees('done')] }, done(1)],
  ['as a repeat before it left the bot', { stored: AGAIN, calls: [failed('no route', { sent: 'no' })], probes: [sees('done')] }, done(1)],
])('%s', check));

const down = { interruptions: async (at: number) => [`down since ${at}`] };
const error = { calls: [TASK], tasks: [ended('error', { cause: ['disk full'], result: 'vol' })] };
const REPLACE = { ...SNAPSHOT, probe: { ...CT, kind: 'guest-replaced' } } as unknown as StepWork;

// biome-ignore format: this is a table
describe('a task that fails', () => test.each<Case>([
  ['says why, and what it did to guests', { ...error, tools: down }, fails(1, { note: `error\ndisk full\ndown since ${START}` })],
  ['has no result', error, fails(1, { note: 'error\ndisk full' })],
  ['is not made up for a refusal', { calls: [refused()], tools: down }, fails(1, { note: 'refused' })],
  ['and has not started the guest', { ...error, work: START_GUEST, probes: [absent] }, fails(1)],
  ['and the guest cannot be seen', { ...error, work: START_GUEST, probes: [lost] }, fails(1)],
  ['but has started the guest', { ...error, work: START_GUEST, probes: [sees('done')], tools: down }, done(1, { says: /^(?!.*down since).*disk full/s })],
  ['since somebody else was faster', { ...error, work: START_GUEST, probes: [sees('already')] }, wasSo(1, { says: 'disk full' })],
  ['since the VM runs already', { work: { ...startStep(VM) }, calls: [TASK], tasks: [ended('VM 201 already running')], probes: [sees('already')] }, wasSo(1, { note: 'is so: seen already' })],
  ['in a restore over a guest, whatever is seen', { ...error, work: REPLACE, probes: [sees('done')] }, fails(1, { says: /^seen done\nerror/ })],
  ['as a repeat, since the first try got through', { ...error, stored: AGAIN, probes: [sees('done')] }, done(1)],
  ['as a repeat, and the thing is somebody else’s', { ...error, stored: AGAIN, probes: [sees('already')] }, fails(1)],
  ['as a repeat, and nothing can be seen', { ...error, stored: AGAIN, probes: [lost] }, inDoubt(1)],
])('%s', check));

const backup = refused('CT is locked (backup)');
const inLog = ended('migration aborted', { cause: ['CT is locked (backup)'] });
const leftBehind = (...answers: (boolean | Error)[]) => ({ hasLeftBackupLock: inTurn(answers) });
const UNDO: StepWork = { ...SNAPSHOT, undoes: true };

// biome-ignore format: this is a table
describe('a guest that is locked by a backup or a replication', () => test.each<Case>([
  ['fails an ordinary step', { calls: [backup] }, fails(1)],
  ['is waited for by a move, and that try does not count', { work: MOVE, calls: [backup, {}] }, done(2, { sent: 1, seconds: 60 })],
  ['also if only the log of the move says so', { work: MOVE, calls: [TASK, {}], tasks: [inLog] }, done(2, { upid: undefined })],
  ['but not by a move that must not be repeated', { work: { ...MOVE, repeat: 'never' }, calls: [backup] }, fails(1)],
  ['is waited for six hours', { work: MOVE, calls: [backup] }, fails(362, { seconds: 361 * 60 })],
  ['is waited for if the run has made it', { work: { ...SNAPSHOT, own: true }, calls: [backup, {}] }, done(2)],
  ['but not if only a log says so', { work: { ...SNAPSHOT, own: true }, calls: [TASK], tasks: [inLog] }, fails(1)],
  ['is waited for by an undo', { work: UNDO, calls: [backup, {}] }, done(2)],
  ['and by the end of a temporary step', { work: { ...SNAPSHOT, endsTemporary: true }, calls: [backup, {}] }, done(2)],
  ['also while it is unknown whether a backup runs', { work: UNDO, calls: [backup, {}], tools: leftBehind(lost) }, done(2)],
  ['but not if the lock was left behind', { work: UNDO, calls: [backup], probes: [absent], tools: leftBehind(true) }, fails(1)],
  ['which holds for a move too', { work: MOVE, calls: [backup], tools: leftBehind(true) }, fails(1)],
  ['nor if nobody can be asked about it', { work: UNDO, calls: [backup], probes: [absent], tools: { hasLeftBackupLock: undefined } }, fails(1)],
  ['is not waited for after a cancel', { work: objects(MOVE, 'cancelled'), calls: [backup] }, fails(1, { seconds: 0 })],
  ['gets no call after a cancel during the wait', { work: objects(MOVE, undefined, 'cancelled'), calls: [backup] }, fails(1, { seconds: 60 })],
  ['is tried three times against a replication', { calls: [TASK], tasks: [ended(replication)], probes: [absent] }, fails(3, { seconds: 60 })],
  ['but once by a call that must not be repeated', { work: ONCE, calls: [TASK], tasks: [ended(replication)] }, fails(1)],
  ['and once if that was not why the task ended', { calls: [TASK], tasks: [ended('error', { cause: [replication] })] }, fails(1)],
])('%s', check));

const accepted = { work: SETTLED, calls: [{}] };

// biome-ignore format: this is a table
describe('the state that an accepted call should bring about', () => test.each<Case>([
  ['comes after two looks', { ...accepted, probes: [absent, absent, sees('done')] }, done(1, { note: 'OK', seconds: 2 })],
  ['is there, by whomever', { ...accepted, probes: [sees('already', { result: 5 })] }, done(1, { result: 5 })],
  ['comes with a warning', { ...accepted, probes: [sees('absent', { warning: 'slow' }), sees('done', { warning: 'odd' })] }, done(1, { says: /slow.*odd/s })],
  ['was there before the call', { work: SETTLED, calls: [{ already: true }], probes: [sees('done')] }, wasSo(1)],
  ['is given up over the lock of a replication', { ...accepted, probes: [sees('absent', { gaveUp: 'blah', taskError: replication })] }, fails(3)],
  ['is given up in words that only quote that lock', { ...accepted, probes: [sees('absent', { gaveUp: replication })] }, fails(1)],
  ['is given up by Proxmox', { ...accepted, probes: [sees('absent', { gaveUp: 'HA gave up' })] }, fails(1, { note: 'HA gave up', seconds: 0 })],
  ['stays absent', { ...accepted, probes: [absent] }, fails(1, { ours: true, seconds: 5, says: /absent$/ })],
  ['stays absent, and the plan knows what to do', { ...accepted, work: { ...SETTLED, otherwise: 'look' }, probes: [absent] }, fails(1, { ours: true, says: /look$/ })],
  ['is still under way', { ...accepted, probes: [sees('absent', { underWay: true })] }, inDoubt(1, { ours: true })],
  ['cannot be seen', { ...accepted, probes: [lost] }, inDoubt(1, { ours: true, says: 'no answer' })],
])('%s', check));

/** Proxmox took the call; the looks afterwards see this, for as long as the step waits. */
const settle = (work: StepWork, seen: ProbeAnswer) => perform({ work, calls: [{}], probes: [seen] });

const start = startStep({ node: 'ovh1', type: 'lxc', vmid: 103, name: 'wiki' }, { undo: true });

test('a start that nobody can tell the end of is in doubt, so that nothing is undone', async () => {
  const silent = { state: 'unknown', evidence: 'ovh1 did not answer' } as const;
  const { state, note } = await settle(start, silent);
  expect([state, note]).toEqual([
    'in-doubt',
    'accepted, but after 90 s: ovh1 did not answer. The step may have worked',
  ]);
});

test.each([
  [
    'HA still has the order',
    { state: 'absent', evidence: 'CT 103 is stopped, HA state request_start', underWay: true },
  ],
  ['its task still runs', { state: 'running', evidence: 'task X still runs' }],
  ['its job has moved', { state: 'unknown', evidence: 'ovh1 has no such job' }],
] as const)('what was accepted and did not come in time is in doubt while %s', async (_, seen) => {
  expect(await settle(start, seen)).toMatchObject({ state: 'in-doubt' });
});

test('a guest that was seen to be down after its start has failed to start', async () => {
  expect(await settle(start, { state: 'absent', evidence: 'CT 103 is stopped' })).toMatchObject({ state: 'failed' });
});

test('a replica that is not deleted within five minutes ends the step, and the note says what to do', async () => {
  const job = { id: '103-0', target: 'ovh3', schedule: '*/5', comment: '', disabled: false, removing: false };
  const seen = { state: 'absent', evidence: 'ovh3 has not deleted its copy (job 103-0)' } as const;
  const last = await settle(deleteReplicaStep(job, 'ct destroy vmid:103 replicas:leave'), seen);
  expect(last).toMatchObject({ state: 'failed', seconds: 300 });
  expect(last.note).toContain('ovh3 has not deleted its copy (job 103-0)\nNext: ct destroy vmid:103 replicas:leave');
});

/** A move whose tasks end like this, one after the other; then it is seen there. */
function moved(exits: readonly string[], seen: ProbeAnswer) {
  const work = migrateStep(CT, { target: 'ovh3', running: true, managed: false, connections: false, seconds: 60 });
  return perform({ work, calls: [TASK], tasks: exits.map((exit) => ended(exit)), probes: [seen] });
}

const REPLICATING = "can't lock file '/var/lock/pve-manager/pve-migrate-103' - got timeout";

test('a move that meets a replication of the same guest is tried again', async () => {
  const there = { state: 'done', evidence: 'CT 103 is running on ovh3' } as const;
  expect(await moved([REPLICATING, 'OK'], there)).toMatchObject({ state: 'done', sent: 2 });
  const here = { state: 'absent', evidence: 'CT 103 is running on ovh1' } as const;
  const busy = await moved([REPLICATING, REPLICATING, REPLICATING], here);
  expect(busy).toMatchObject({ state: 'failed', note: REPLICATING, sent: 3 });
});

test('a move that ends with problems has worked when the guest runs on the other node', async () => {
  const there = { state: 'already', evidence: 'CT 103 is running on ovh3' } as const;
  expect(await moved(['migration problems'], there)).toMatchObject({ state: 'done' });
  const down = { state: 'partial', evidence: 'CT 103 is stopped on ovh3' } as const;
  expect(await moved(['migration problems'], down)).toMatchObject({ state: 'failed' });
});
