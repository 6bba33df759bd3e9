import { expect, test } from 'vitest';
import { settingsStep } from '../../../../src/core/operations/guest/settings.ts';
import { createSnapshotStep } from '../../../../src/core/operations/snapshots.ts';
import type { ProbeAnswer } from '../../../../src/core/plans/call-result.ts';
import type { ApiCall, PlannedStep, Probe, UndoCall } from '../../../../src/core/plans/plan.ts';
import type { StoredStep } from '../../../../src/core/store/store.ts';
import { Interrupted } from '../../../../src/runs/abort-signal.ts';
import { leaveSharedStateToOthers } from '../../../../src/runs/guards/shared-state.ts';
import { RunUndo } from '../../../../src/runs/undo/undo.ts';
import { openCreation, UNPROTECT } from '../creation.ts';
import { CT, failed, inTurn, journalOf, NODE_CALL, note, requestOf, row, sees } from '../scripted.ts';

/** A run undoes only what is known to be its own doing, and names what is still there. */

const SNAPSHOT = createSnapshotStep(CT, 'before', '');
const call = (path: string): ApiCall => ({ method: 'POST', path, params: {} });
const back = (path: string, more: Partial<UndoCall> = {}): UndoCall => ({
  ...{ says: `Undoing ${path}`, call: call(path), probe: SNAPSHOT.probe, needsMarker: false },
  ...more,
});
/** A step that is undone by a call to the path that is its name. */
const step = (name: string, more: Partial<PlannedStep> = {}): PlannedStep => ({
  ...{ name, says: `Doing ${name}`, call: call('do'), probe: SNAPSHOT.probe, repeat: 'refused', undo: [back(name)] },
  ...more,
});

interface Scenario {
  readonly steps?: readonly PlannedStep[];
  /** The rows of the steps in their order, each as it differs from one that is done and ours. */
  readonly rows?: readonly Partial<StoredStep>[];
  /** What the probes of each kind find. */
  readonly probes?: Partial<Record<Probe['kind'], ProbeAnswer>>;
  readonly settings?: Record<string, { now?: string; next?: string | null }> | Error;
  readonly refuses?: string;
  readonly objection?: string;
  readonly cutOff?: string;
}

async function undoOf({
  steps = [step('a')],
  rows = [{}],
  probes = {},
  settings,
  refuses,
  objection,
  cutOff,
}: Scenario) {
  const sent: string[] = [];
  const writer = {
    async send({ path = 'record', params }: Partial<ApiCall>) {
      if (path === refuses) throw failed('refused', { sent: 'no' });
      sent.push(path.endsWith('/config') ? JSON.stringify(params) : path);
      return {};
    },
    probe: ({ kind }: Probe) => inTurn(kind in probes ? [probes[kind]] : [])(),
  };
  const guest = settings instanceof Error ? settings : settings && { settings: new Map(Object.entries(settings)) };
  const sameGuest = { objectionToRepeatOrUndo: async () => objection };
  const stored = rows.map((more, n) => row(n, { name: steps[n]?.name ?? 'undo', note: 'noted', ...more }));
  const more = { writer, sameGuest, cutOff, guestLookup: { find: inTurn([guest]) } };
  const { journal, context } = await journalOf(requestOf(steps), stored, more);
  return { undo: new RunUndo(context, journal), sent, journal };
}

const one = (more: Partial<PlannedStep>) => ({ steps: [step('a', more)] });
const FAILED = { state: 'failed', ours: false } as const;
const failedAnd = (state: ProbeAnswer['state'], more?: Partial<ProbeAnswer>, ours = false) => ({
  rows: [{ ...FAILED, ours }],
  probes: { 'snapshot-exists': sees(state, more) },
});
const marked = one({ undo: [back('a', { needsMarker: true })], byHand: ['by hand'] });
/** The probe asks whether the guest with our marker is gone. */
const marker = (state: ProbeAnswer['state']) => ({ 'guest-gone': sees(state) });
const unlocks = one({ undo: [back('unlock', { ifLocked: true }), back('a')] });
const undoRow = (more: Partial<StoredStep>) => ({ n: 1000, ...more });
const shared = one({ temporary: true, shared: { shelf: 'claims', key: 'noout' } });
const sizes = { steps: [settingsStep('sizes', CT, { cores: 4, swap: null }, { cores: 2, swap: 512 })] };
const OLD = { cores: { now: '2' }, swap: { now: '512' } };
const SET_BACK = '{"cores":2,"swap":512}';
const addition = { sparesRest: 'the rest stays' };

const secondNeedsMarker = one({ undo: [back('x'), back('y', { needsMarker: true })] });
const goingTogether = [step('a'), step('b', { goesWith: 'a' }), step('c', { goesWith: 'a' })];
const withAdditions = [step('a'), step('b', addition), step('c', addition), step('d'), step('e', addition)];

// biome-ignore format: this is a table
test.each<[string, Scenario, string[], (string | RegExp)[]]>([
  ['steps are undone last first', { steps: [step('a'), step('b'), step('c'), step('d')], rows: [{}, {}, { state: 'pending' }] }, ['b', 'a'], []],
  ['a step was so already', { rows: [{ ours: false }] }, [], []],
  ['it was so already at a repeat', { rows: [{ ours: false, sent: 2 }] }, [], []],
  ['a node found nothing to do', { ...one({ call: NODE_CALL }), rows: [{ ours: false }] }, [], []],
  ['a node found nothing to do at a repeat', { ...one({ call: NODE_CALL }), rows: [{ ours: false, sent: 2 }] }, [], [/may have been this run/, /journalctl/]],
  ['a temporary step was so already', { ...one({ temporary: true }), rows: [{ ours: false }] }, ['a'], []],
  ['it is undone already', { rows: [{ state: 'undone' }] }, [], []],
  ['it was never sent', { rows: [{ ...FAILED, sent: 0 }] }, [], []],
  ['it has no undo', one({ undo: [] }), [], [/cannot be undone: noted/]],
  ['it stays on purpose', one({ undo: undefined, stays: 'the backup stays' }), [], ['the backup stays']],
  ['it belongs to a stage', one({ stage: 'ovh1' }), [], []],
  ['it is temporary in a stage', one({ stage: 'ovh1', temporary: true }), ['a'], []],
  ['it failed in a stage', { ...one({ stage: 'ovh1' }), ...failedAnd('unknown') }, [], ['Doing a: seen unknown']],
  ['a record failed in a stage', { steps: [{ ...note(), stage: 'ovh1' }], rows: [FAILED] }, [], []],
  ['it failed, and left nothing', failedAnd('absent'), [], []],
  ['it was accepted, and left nothing', failedAnd('absent', {}, true), [], []],
  ['it was accepted, and cannot be withdrawn', { ...one({ undo: undefined }), ...failedAnd('absent', {}, true) }, [], [/may still take effect/]],
  ['it was refused, and has no undo', { ...one({ undo: undefined }), ...failedAnd('absent') }, [], []],
  ['it failed, and took effect', failedAnd('done'), ['a'], []],
  ['it failed, and somebody else’s is there', failedAnd('already'), [], []],
  ['it was accepted, and the state is there', failedAnd('already', {}, true), ['a'], []],
  ['it is temporary, and the state is there', { ...one({ temporary: true }), ...failedAnd('already') }, ['a'], []],
  ['it is half done', { ...one({ byHand: ['clean {run}'] }), ...failedAnd('partial', { next: 'look', locked: true }) }, [], ['Doing a: seen partial', 'Next: look', 'clean r1']],
  ['it is half done, with our marker', { ...marked, rows: [FAILED], probes: { 'snapshot-exists': sees('partial'), ...marker('absent') } }, ['a'], []],
  ['it is half done, without our marker', { ...marked, rows: [FAILED], probes: { 'snapshot-exists': sees('partial'), ...marker('already') } }, [], [/partial/, 'by hand']],
  ['it cannot be seen, with our marker', { ...marked, rows: [FAILED], probes: { 'snapshot-exists': sees('unknown'), ...marker('absent') } }, [], [/unknown/, 'by hand']],
  ['it has left a lock', { ...unlocks, ...failedAnd('partial', { locked: true }) }, ['unlock', 'a'], []],
  ['it is half done without a lock', { ...unlocks, ...failedAnd('partial') }, [], [/partial/]],
  ['its task still has the lock', { ...unlocks, ...failedAnd('running', { locked: true }) }, [], [/running/]],
  ['it ended well, so there is no lock', unlocks, ['a'], []],
  ['its lock was lifted before a restart', { ...unlocks, rows: [FAILED, undoRow({})] }, ['a'], []],
  ['its undo had begun, and what is there now is somebody else’s', { steps: [step('a', { undo: [back('x'), back('y')] })], ...failedAnd('already'), rows: [FAILED, undoRow({})] }, [], []],
  ['one of its undo calls needs the marker, and it is half done', { ...secondNeedsMarker, rows: [FAILED], probes: { 'snapshot-exists': sees('partial'), ...marker('absent') } }, ['x', 'y'], []],
  ['it is half done, and its undo needs no marker', { rows: [FAILED], probes: { 'snapshot-exists': sees('partial'), ...marker('absent') } }, [], [/partial/]],
  ['its guest is gone, and a further undo call is left', { ...one({ undo: [back('x', { needsMarker: true }), back('y')] }), probes: marker('done') }, ['y'], []],
  ['its undo needs the marker, and is about no guest', one({ undo: [back('a', { needsMarker: true, probe: note().probe })] }), ['a'], []],
  ['its second undo call was not begun before a restart', { ...one({ undo: [back('x'), back('y')] }), rows: [{}, undoRow({})], objection: 'another guest' }, [], [/Undoing y: not done/]],
  ['a step that goes with another has not begun', { steps: goingTogether, rows: [{}, { state: 'pending' }], refuses: 'a' }, [], [/did not work/]],
  ['independent steps have not begun', { steps: [step('a', { alone: true }), step('b', { alone: true })], rows: [{ state: 'pending' }] }, [], []],
  ['an independent record cannot be read', { steps: [{ ...note(), alone: true }], rows: [FAILED], probes: { book: sees('unknown') } }, [], [/seen unknown/]],
  ['an independent step whose state did not come is half done', { ...one({ alone: true, settle: { probe: SNAPSHOT.probe, seconds: 1 } }), ...failedAnd('partial') }, [], [/seen partial/]],
  ['a setting is applied, and the other has a third value', { ...sizes, rows: [FAILED], settings: { cores: { now: '4' }, swap: { now: '7' } } }, [], [/swap is now 7/]],
  ['its guest has our marker', { ...marked, probes: marker('absent') }, ['a'], []],
  ['its guest is gone', { ...marked, probes: marker('done') }, [], []],
  ['its guest is somebody else’s', { ...marked, probes: marker('already') }, [], [/not done, seen already/]],
  ['its guest cannot be read', { ...marked, probes: marker('unknown') }, [], [/not done, seen unknown/, 'by hand']],
  ['its snapshot is somebody else’s', { steps: [SNAPSHOT], probes: { 'snapshot-gone': sees('already') } }, [], [/not done/]],
  ['its guest is somebody else’s after a restart', { ...marked, rows: [{}, undoRow({ state: 'intent' })], probes: marker('already') }, [], [/not repeated/]],
  ['its undo had ended before a restart', { ...marked, rows: [{}, undoRow({})], objection: 'another guest', cutOff: 'away' }, [], []],
  ['its undo was noted, but not begun', { rows: [{}, undoRow({ state: 'pending' })], objection: 'another guest' }, [], [/another guest/]],
  ['the number belongs to another guest', { ...one({ byHand: ['by hand'] }), objection: 'another guest' }, [], [/not done, another guest/]],
  ['the bot was away for long', { ...one({ byHand: ['by hand'] }), cutOff: 'away' }, [], [/since away/, 'by hand']],
  ['the bot was away, and the step is temporary', { ...one({ temporary: true }), cutOff: 'away' }, ['a'], []],
  ['its first undo is refused', { ...one({ undo: [back('x'), back('y')], byHand: ['by hand'] }), refuses: 'x' }, [], [/did not work/, 'by hand']],
  ['its record is as it wrote it', { steps: [note()], probes: { book: sees('done') } }, ['record'], []],
  ['its record was written again since', { steps: [note()], probes: { book: sees('absent') } }, [], [/seen absent/]],
  ['its record was put back before a restart', { steps: [note()], rows: [{}, undoRow({})] }, [], []],
  ['its record was so already', { steps: [note()], rows: [{ ours: false }] }, [], []],
  ['nobody claims its shared state', { ...shared, probes: { book: sees('done') } }, ['a'], []],
  ['somebody claims its shared state', { ...shared, probes: { book: sees('absent') } }, [], []],
  ['its shared state was there before', { ...shared, rows: [{ sent: 0 }] }, [], []],
  ['its shared state cannot be read', { ...shared, rows: [FAILED], probes: { book: sees('done'), 'snapshot-exists': sees('unknown') } }, ['a'], []],
  ['its shared state was ended', { steps: [...shared.steps, step('b', { goesWith: 'a' })], rows: [{}, {}] }, [], []],
  ['refused settings are as before', { ...sizes, rows: [FAILED], settings: OLD }, [], []],
  ['one of them is applied', { ...sizes, rows: [FAILED], settings: { ...OLD, cores: { now: '4' } } }, [SET_BACK], []],
  ['one of them is to be deleted', { ...sizes, rows: [FAILED], settings: { ...OLD, swap: { now: '512', next: null } } }, [SET_BACK], []],
  ['one has a third value', { ...sizes, rows: [FAILED], settings: { cores: { now: '2', next: '8' } } }, [], [/cores is now 8, swap is now the default$/]],
  ['one has a third value after an accepted call', { ...sizes, rows: [{ state: 'failed' }], settings: { ...OLD, cores: { now: '8' } } }, [SET_BACK], []],
  ['they cannot be read', { ...sizes, rows: [FAILED], settings: failed('silent') }, [], [/could not be read/]],
  ['a step goes with one that is undone', { steps: [step('a'), step('b', { goesWith: 'a' })], rows: [{}, {}] }, ['a'], []],
  ['it goes with one that stays', { steps: [step('z'), step('a'), step('b', { goesWith: 'a' })], rows: [{}, {}, {}], refuses: 'a' }, ['z'], [/did not work/, /^b stays with it/]],
  ['it goes with one that stays, and left nothing', { steps: [step('a'), step('b', { goesWith: 'a' })], rows: [{}, { ours: false }], refuses: 'a' }, [], [/did not work/]],
  ['an addition has failed', { steps: withAdditions, rows: [{}, {}, { ...FAILED, sent: 0 }] }, ['b'], ['Not begun: Doing d', 'the rest stays']],
  ['a step after an addition has failed', { steps: [step('a'), step('b', addition), step('c')], rows: [{}, {}, { ...FAILED, sent: 0 }] }, ['b', 'a'], []],
  ['an independent step is done', one({ alone: true }), [], []],
  ['it leaves something on purpose', { steps: [step('a', { alone: true, stays: 'a stays' }), step('b', { alone: true, stays: 'b stays' })] }, [], ['a stays']],
  ['it is half done, and independent', { ...one({ alone: true }), ...failedAnd('partial') }, [], ['Doing a: seen partial']],
  ['it left nothing, and is independent', { ...one({ alone: true }), ...failedAnd('absent') }, [], []],
  ['it is a record whose state did not come', { steps: [{ ...note(), alone: true, settle: { probe: SNAPSHOT.probe, seconds: 1 } }], rows: [FAILED] }, [], []],
])('%s', async (_, scenario, calls, left) => {
  const { undo, sent } = await undoOf(scenario);
  expect(await undo.undoAll()).toEqual(left.map((line) => (typeof line === 'string' ? line : expect.stringMatching(line))));
  expect(sent).toEqual(calls);
});

test('the journal says which steps were undone, also those that went with another', async () => {
  const steps = [step('a'), step('b', { goesWith: 'a' }), step('c', { goesWith: 'a' }), step('d')];
  const { undo, journal } = await undoOf({ steps, rows: [{}, {}, FAILED, {}], refuses: 'd' });
  await undo.undoAll();
  expect(steps.map((_, n) => journal.row(n)?.state)).toEqual(['undone', 'undone', 'failed', 'done']);
});

// biome-ignore format: this is a table
test.each<[string, Scenario, number, string]>([
  ['settings that are as before were never applied', { ...sizes, rows: [FAILED], settings: OLD }, 0, 'failed'],
  ['they were undone if that had begun', { ...sizes, rows: [FAILED, undoRow({})], settings: OLD }, 0, 'undone'],
  ['a begun undo of what is somebody else’s by now has failed', { ...marked, rows: [{}, undoRow({ state: 'intent' })], probes: marker('already') }, 1000, 'failed'],
  ['the end of a shared state is not undone with it', { steps: [...shared.steps, step('b', { goesWith: 'a' })], rows: [{ state: 'undone' }, {}] }, 1, 'done'],
])('in the journal, %s', async (_, scenario, n, state) => {
  const { undo, journal } = await undoOf(scenario);
  await undo.undoAll();
  expect(journal.row(n)?.state).toBe(state);
});

test('a temporary state that somebody else claims is not ended', async () => {
  const { undo, sent } = await undoOf({ ...shared, probes: { book: sees('absent') } });
  expect([await undo.undoTemporarySteps(), sent]).toEqual([[], []]);
});

test.each<[string, PlannedStep, ProbeAnswer['state'], string | undefined]>([
  ['a plain step is left to its call', step('z'), 'already', undefined],
  ['so is a shared state that is absent', shared.steps[0]!, 'absent', undefined],
  ['one that is there is left to whoever has set it', shared.steps[0]!, 'already', 'done'],
  ['one that cannot be read is not set', shared.steps[0]!, 'unknown', 'failed'],
  ['one that this run has not set is not ended', step('b', { goesWith: 'a' }), 'absent', 'done'],
  ['a step that goes with a plain one is left to its call', step('b', { goesWith: 'y' }), 'absent', undefined],
])('%s', async (_, planned, seen, state) => {
  const steps = [step('y'), ...shared.steps, planned];
  const { journal } = await undoOf({ steps, rows: [], probes: { 'snapshot-exists': sees(seen) } });
  await leaveSharedStateToOthers({ steps }, 2, planned, journal);
  expect(journal.row(2)?.state).toBe(state);
});

test('a run that is not undone ends only its temporary steps that have begun', async () => {
  const temporary = { temporary: true } as const;
  const steps = [step('a'), step('b', temporary), step('c', temporary), step('d', temporary)];
  const { undo, sent } = await undoOf({ steps, rows: [{}, {}, { state: 'in-doubt' }], refuses: 'c' });
  expect(await undo.undoTemporarySteps()).toEqual(['Undoing b: done', expect.stringMatching(/c did not work/)]);
  expect(sent).toEqual(['b']);
});

// biome-ignore format: this is a table
test.each<[string, Partial<Scenario>, string[]]>([
  ['both wait for the next start', { settings: { cores: { now: '2', next: '4' }, swap: { now: '512', next: null } } }, ['{"revert":"cores,swap"}']],
  ['one is applied', { settings: { cores: { now: '2', next: '4' }, swap: {} } }, ['{"revert":"cores"}']],
  ['none is pending', { settings: OLD }, []],
  ['somebody else’s value is pending', { settings: { cores: { now: '2', next: '8' } } }, []],
  ['another value was pending before', { settings: { cores: { now: '1', next: '4' } } }, []],
  ['the guest is another one', { settings: { cores: { now: '2', next: '4' } }, objection: 'another guest' }, []],
  ['the guest is gone', {}, []],
])('the pending settings of a failed step are dropped, or not, when %s', async (_, scenario, calls) => {
  const { undo, sent } = await undoOf({ ...sizes, rows: [FAILED], ...scenario });
  await undo.dropPendingSettings(0, sizes.steps[0]!);
  expect(sent).toEqual(calls);
});

test('resumed in the middle of an undo, somebody else’s guest keeps its protection', async () => {
  const { world, approveCreate } = await openCreation();
  world.simulator.onTask({ type: 'vzstart' }, { stage: 'starting', fail: 'no' });
  const { store } = world;
  const write = store.writeStep.bind(store);
  let died = false;
  // Dies right after writing down that it will clear the protection; until the next start the number changes hands.
  store.writeStep = async (step, audit) => {
    await write(step, audit);
    if (died || step.name !== 'undo:create:0') return;
    died = true;
    const theirs = structuredClone(world.guest(120)!);
    world.simulator.world.state.guests.set(100, {
      ...theirs,
      vmid: 100,
      node: 'ovh1',
      config: { ...theirs.config, hostname: 'theirs', protection: 1 },
    });
    throw new Interrupted('killed');
  };
  await approveCreate();
  const request = await world.becomes('failed');
  expect(died).toBe(true);
  expect(world.writes()).not.toContain(UNPROTECT);
  expect(world.guest(100)).toMatchObject({ config: { hostname: 'theirs', protection: 1 } });
  expect(request.left.join('\n')).toContain('another guest now has this number');
});
