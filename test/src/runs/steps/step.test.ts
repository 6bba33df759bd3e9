import { describe, expect, test } from 'vitest';
import { FailedWithResult } from '../../../../src/core/failure.ts';
import { destroyStep } from '../../../../src/core/operations/guest/destroy.ts';
import { startStep } from '../../../../src/core/operations/guest/power.ts';
import { settingsStep } from '../../../../src/core/operations/guest/settings.ts';
import { nodePowerStep } from '../../../../src/core/operations/node/power.ts';
import { createSnapshotStep } from '../../../../src/core/operations/snapshots.ts';
import type { CallResult, ProbeAnswer } from '../../../../src/core/plans/call-result.ts';
import { noteWithWarnings } from '../../../../src/core/plans/request.ts';
import type { StoredStep } from '../../../../src/core/store/store.ts';
import { Interrupted } from '../../../../src/runs/abort-signal.ts';
import type { StepTools, StepWork } from '../../../../src/runs/steps/journaled-step.ts';
import { performStep } from '../../../../src/runs/steps/step.ts';
import { CT, failed, inTurn, JumpingClock, move, NODE_CALL, row, START, sees, VM } from '../scripted.ts';

/** How one step ends, for each thing that its call, its task and its probe can answer. */

type TaskEnd = Awaited<ReturnType<StepTools['writer']['followTask']>>;

interface Script {
  readonly work?: StepWork;
  readonly stored?: Partial<StoredStep>;
  readonly calls?: readonly (CallResult | Error)[];
  readonly tasks?: readonly (TaskEnd | Error)[];
  readonly probes?: readonly (ProbeAnswer | Error)[];
  readonly tools?: Partial<StepTools>;
}

/** `calls` counts what reached the cluster, and `says` is a part of the note. */
type Outcome = Partial<Omit<StoredStep, 'says'>> & {
  calls: number;
  says?: string | RegExp;
  seconds?: number;
  log?: string[];
};
type Case = readonly [string, Script, Outcome];

/** Only the trace of its own task proves a snapshot, whereas any running guest proves a start. */
const SNAPSHOT: StepWork = createSnapshotStep(CT, 'before', '');
const START_GUEST: StepWork = { ...startStep(CT), settle: undefined };
const SETTLED: StepWork = { ...SNAPSHOT, settle: { probe: SNAPSHOT.probe, seconds: 5 } };
const ONCE: StepWork = { ...SNAPSHOT, repeat: 'never' };
const ON_NODE: StepWork = { ...START_GUEST, call: NODE_CALL };
const MOVE: StepWork = { ...move(CT, 'ovh2'), settle: undefined };

const TASK = { upid: 'UPID:1' };
const lost = failed('no answer');
const refused = (why = 'refused', more = {}) => failed(why, { sent: 'refused', ...more });
const needless = refused('is so', { needless: true });
const ended = (exit: string, more: Partial<TaskEnd> = {}): TaskEnd => ({
  ...{ ok: exit === 'OK', warnings: 0, exit, killed: false, log: [] },
  ...more,
});
const killed = ended('signal', { killed: true });
const absent = sees('absent');
const thrice = [absent, absent, absent];
const RESUMED = { state: 'intent', sent: 1, startedAt: START } as const;
/** The call is about to be sent for the second time. */
const AGAIN = { sent: 1, startedAt: START };

async function perform({ work = SNAPSHOT, stored, calls = [], tasks = [], probes = [], tools }: Script) {
  const clock = new JumpingClock();
  const [log, written] = [[] as string[], [] as string[]];
  const answerCall = inTurn(calls);
  const send = () => {
    written.push('call');
    return answerCall();
  };
  const writer = { send, followTask: inTurn(tasks), probe: inTurn(probes) } as unknown as StepTools['writer'];
  const last = await performStep(work, row(0, { state: 'pending', sent: 0, ours: false, ...stored }), {
    ...{ writer, clock, run: 'r1', signal: new AbortController().signal },
    write: async (_row, kind) => void written.push(kind),
    onLog: (line) => log.push(line),
    hasLeftBackupLock: async () => false,
    ...tools,
  });
  const count = written.filter((kind) => kind === 'call').length;
  return {
    ...last,
    note: noteWithWarnings(last),
    calls: count,
    seconds: Math.floor(clock.elapsedMs / 1000),
    log,
    written,
  };
}

async function check(_: string, script: Script, { says = '', ...outcome }: Outcome): Promise<void> {
  const result = await perform(script);
  expect(result).toMatchObject(outcome);
  expect(result.note).toMatch(says);
}

const done = (calls: number, more?: Partial<Outcome>): Outcome => ({ state: 'done', ours: true, calls, ...more });
const wasSo = (calls: number, more?: Partial<Outcome>): Outcome => ({ state: 'done', ours: false, calls, ...more });
const fails = (calls: number, more?: Partial<Outcome>): Outcome => ({ state: 'failed', ours: false, calls, ...more });
const inDoubt = (calls: number, more?: Partial<Outcome>): Outcome => ({ state: 'in-doubt', calls, ...more });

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
  ['with words, lines and facts', { calls: [{ says: 'set', log: ['a'], result: 7 }] }, done(1, { note: 'set', log: ['a'], result: 7 })],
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
const replication = "can't lock file '/var/lock/pve-manager/pve-migrate-103' - got timeout";
const leftBehind = (...answers: (boolean | Error)[]) => ({ hasLeftBackupLock: inTurn(answers) });
const objects = (work: StepWork, ...answers: (string | undefined)[]) => ({ ...work, againstRepeat: inTurn(answers) });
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

const noAnswer = { calls: [lost] };
const withTask = sees('absent', TASK);
const ofAnother = { hasTask: async () => true };
const CREATE_VM = { ...ONCE, probe: { ...VM, kind: 'vm-created' } } as unknown as StepWork;

// The usual pauses add up to 119.5 s. Later ones last 30 s each.
// biome-ignore format: this is a table
describe('an answer that is lost', () => test.each<Case>([
  ['and the call took effect', { ...noAnswer, probes: [sees('done', { log: ['printed'] })] }, done(1, { log: [expect.any(String), 'printed'] })],
  ['and its task is read for its warnings', { ...noAnswer, probes: [sees('done', TASK)], tasks: [ended('error')] }, done(1, { ...TASK, says: 'error' })],
  ['and its task cannot be read', { ...noAnswer, probes: [sees('done', TASK)], tasks: [lost] }, done(1, { upid: undefined })],
  ['and the task that is found is of another step', { ...noAnswer, probes: [sees('done', TASK)], tools: ofAnother }, done(1, { upid: undefined })],
  ['and its task runs', { ...noAnswer, probes: [sees('running', TASK)], tasks: [ended('OK')] }, done(1, TASK)],
  ['and the node works on by itself', { ...noAnswer, work: SETTLED, probes: [sees('running', { underWay: true }), sees('done')] }, done(1)],
  ['and the node works on, with no state to wait for', { ...noAnswer, probes: [sees('running', { underWay: true })] }, inDoubt(1)],
  ['and something unknown runs', { ...noAnswer, work: SETTLED, probes: [sees('running'), sees('done')] }, inDoubt(1)],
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
