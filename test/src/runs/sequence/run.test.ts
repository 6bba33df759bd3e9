import { expect, test } from 'vitest';
import { destroyStep } from '../../../../src/core/operations/guest/destroy.ts';
import { startStep } from '../../../../src/core/operations/guest/power.ts';
import type { ProbeAnswer } from '../../../../src/core/plans/call-result.ts';
import type { ApiCall, PlannedStep, Probe } from '../../../../src/core/plans/plan.ts';
import type { RequestRecord } from '../../../../src/core/plans/request.ts';
import type { NewAuditEntry, StoredStep } from '../../../../src/core/store/store.ts';
import { PlanRun } from '../../../../src/runs/sequence/run.ts';
import { CT, failed, JumpingClock, requestOf, row, START, sees } from '../scripted.ts';

/** Which calls a run sends and how it ends. A step calls the path that is its name, and its undo that path with a minus. */

const { probe } = startStep(CT);
const call = (path: string): ApiCall => ({ method: 'POST', path, params: {} });
const step = (name: string, more: Partial<PlannedStep> = {}): PlannedStep => ({
  ...{ name, says: name, call: call(name), probe, repeat: 'never' },
  undo: [{ says: `-${name}`, call: call(`-${name}`), probe, needsMarker: false }],
  ...more,
});
const alone = (name: string, more: Partial<PlannedStep> = {}) => step(name, { alone: true, ...more });

interface Scenario {
  readonly steps?: readonly PlannedStep[];
  /** With rows, an earlier process has begun the run. */
  readonly rows?: readonly Partial<StoredStep>[];
  readonly request?: Partial<RequestRecord>;
  readonly refuses?: string;
  /** The first answer to this call is lost. */
  readonly loses?: string;
  /** Somebody cancels once so many calls were sent. */
  readonly cancelsAfter?: number;
  readonly probes?: Partial<Record<Probe['kind'], ProbeAnswer>>;
  /** The record by which somebody else claims a shared state. */
  readonly claim?: object;
  readonly cutOff?: string;
  readonly nodeMayBeOn?: string;
}

async function run(scenario: Scenario) {
  const { steps = [step('a'), step('b'), step('c')], rows = [], cancelsAfter = Number.POSITIVE_INFINITY } = scenario;
  const request = {
    ...requestOf(steps, { target: { kind: 'guest', id: '103', name: 'web', vmid: 103 } }),
    state: 'running',
    ...scenario.request,
  };
  const sent: string[] = [];
  const audit: NewAuditEntry[] = [];
  const writer = {
    name: 'off',
    async send({ path }: ApiCall) {
      const isLost = path === scenario.loses && !sent.includes(path);
      sent.push(path);
      if (isLost) throw failed('no answer');
      if (path === scenario.refuses) throw failed('refused', { sent: 'refused' });
      return {};
    },
    probe: async ({ kind }: Probe) => scenario.probes?.[kind] ?? sees('absent'),
  };
  const store = {
    steps: async () =>
      rows.map((more, n) => row(n, { name: steps[n]?.name, says: steps[n]?.says, endedAt: START, ...more })),
    ...{
      writeStep() {},
      saveSetting() {},
      setting: async () => undefined,
      hasTask: async () => false,
      lostLocks: async () => [],
      keptRecord: async () => scenario.claim,
      stopAsked: async () => sent.length >= cancelsAfter,
    },
    async changeRequestState(_id: string, from: string[], state: string, fields: object, entries: NewAuditEntry[]) {
      audit.push(...entries);
      if (from.includes(request.state)) Object.assign(request, { state, ...fields });
    },
  };
  const side = {
    nameOf: (id: string) => `${id}`,
    async changed() {},
    stepEnded() {},
    whyNodeMayBeOn: async () => scenario.nodeMayBeOn,
  };
  const reader = () => ({ nodes: async () => [] });
  const connection = {
    writer,
    reader,
    guestLookup: { findOutdatedInList: async () => [], find: async () => undefined },
  };
  const parts = { store, side, clock: new JumpingClock(), clusters: new Map([['off', connection]]), ssh: new Map() };
  await new PlanRun(parts as never, request as RequestRecord, new AbortController().signal, scenario.cutOff).finish();
  return { ...request, sent: sent.join(' '), audit };
}

const lifted = [step('a', { temporary: true }), step('b'), step('c'), step('d', { goesWith: 'a', undo: [] })];
const again = step('a', { repeat: 'refused' });
const whileOff = { whileOff: { node: 'ovh2', since: 0 } };
const destroy = step('b', { probe: destroyStep(CT, 'mac').probe, undo: [] });
const replace = step('b', { probe: { ...destroy.probe, kind: 'guest-replaced' } as Probe, undo: [] });
const backup = step('a', { stays: 'backup {made} stays' });
const shared = [
  step('a', { temporary: true, shared: { shelf: 's', key: 'k' } }),
  step('d', { goesWith: 'a', undo: [] }),
];
const oneAtATime = { beside: { most: 1, heavy: false } };
const beside = { beside: { most: 2, heavy: false } };

const backupThenTwo = [backup, step('b', { byHand: ['look'] }), step('c')];
const twoChains = [alone('a'), alone('b'), alone('c', { needs: ['a'] }), alone('d', { needs: ['b'] })];
const threeIndependent = [alone('a', { byHand: ['look'] }), alone('b'), alone('c', { stays: 'c stays' })];
const secondBegun: Scenario = {
  steps: [step('a', oneAtATime), step('b', oneAtATime)],
  rows: [{ state: 'pending', sent: 0 }, { state: 'intent' }],
  refuses: 'a',
  probes: { 'guest-running': sees('done') },
};
const bothBegun: Scenario = {
  steps: [step('a', oneAtATime), step('b', oneAtATime)],
  rows: [{ state: 'failed', sent: 0 }, { state: 'intent' }],
  probes: { 'guest-running': sees('done'), 'guest-gone': sees('done') },
};
const chainOfThree = [alone('a'), alone('b', { needs: ['a'] }), alone('c', { needs: ['b'] })];
const failedBeforeAbsence: Scenario = {
  steps: [alone('a'), step('b'), step('c')],
  rows: [{ state: 'failed', sent: 0, note: 'x\ny' }, { state: 'pending' }],
  cutOff: 'away',
};

// biome-ignore format: this is a table
test.each<[string, Scenario, string, string, RegExp, RegExp[]]>([
  ['all goes well', {}, 'a b c', 'done', /^$/, []],
  ['it is resumed', { rows: [{}] }, 'b c', 'done', /^$/, []],
  ['a step is refused', { refuses: 'b' }, 'a b -a', 'failed', /^b failed: refused$/, []],
  ['it is resumed in its undo', { request: { state: 'undoing' }, rows: [{}, { state: 'failed', ours: false, note: 'full' }] }, '-a', 'failed', /^b failed: full$/, []],
  ['it is resumed in the undo after a stop', { request: { state: 'undoing', note: 'a check' }, rows: [{}] }, '-a', 'failed', /^a check$/, []],
  ['it is cancelled', { cancelsAfter: 1 }, 'a -a', 'failed', /on request/, []],
  ['it is cancelled during its last step', { cancelsAfter: 3 }, 'a b c -c -b -a', 'failed', /on request/, []],
  ['that step cannot be undone', { steps: [step('a', { undo: [] })], cancelsAfter: 1 }, 'a', 'done', /^$/, []],
  ['it was cancelled while the bot was away', { rows: [{ state: 'intent' }], cancelsAfter: 0, probes: { 'guest-running': sees('done') } }, '-a', 'failed', /on request/, []],
  ['a step that completes the one before follows a cancel', { steps: [step('a'), step('b', { secures: true, undo: [] }), step('c')], cancelsAfter: 1 }, 'a b -a', 'failed', /on request/, [/^b was done/]],
  ['unless it could be undone itself', { steps: [step('a'), step('b', { secures: true })], cancelsAfter: 1 }, 'a -a', 'failed', /on request/, []],
  ['or goes with the undo of that one', { steps: [step('a'), step('b', { secures: true, undo: [], goesWith: 'a' })], cancelsAfter: 1 }, 'a -a', 'failed', /on request/, []],
  ['any other step without an undo does not follow it', { steps: [step('a'), step('b', { undo: [] })], cancelsAfter: 1 }, 'a -a', 'failed', /on request/, []],
  ['a lost call is sent again', { steps: [again], loses: 'a' }, 'a a', 'done', /^$/, []],
  ['but not after a cancel', { steps: [again], loses: 'a', cancelsAfter: 1 }, 'a', 'in-doubt', /"a"/, [/was cancelled/]],
  ['a step is in doubt', { steps: backupThenTwo, rows: [{ result: 'x' }], loses: 'b' }, 'b', 'in-doubt', /"b"/, [/^b: no answer/, /^look$/, /backup x stays/, /^Not begun: c$/]],
  ['a temporary step is ended all the same', { steps: lifted, loses: 'b' }, 'a b -a', 'in-doubt', /"b"/, [/^b: /, /^-a: done/, /^Not begun: c$/]],
  ['an independent step is refused', { steps: twoChains, refuses: 'a' }, 'a b d', 'failed', /^2 of 4 .*\na: refused\nc: not tried/, []],
  ['one is in doubt', { steps: threeIndependent, loses: 'a', refuses: 'b' }, 'a b c', 'in-doubt', /"a"/, [/^a: no answer/, /^look$/, /^b: refused$/, /^c stays$/]],
  ['its stage goes on, and the next does not begin', { steps: [alone('a', { stage: '1' }), alone('b', { stage: '1' }), alone('c', { stage: '2' })], refuses: 'a' }, 'a b', 'failed', /^1 of 3/, []],
  ['nor after a step in doubt', { steps: [alone('a', { stage: '1' }), alone('b', { stage: '2' })], loses: 'a' }, 'a', 'in-doubt', /"a"/, [/^a: /]],
  ['steps beside each other are cancelled', { steps: [alone('a', beside), alone('b', beside)], cancelsAfter: 0 }, '', 'failed', /on request/, []],
  ['one of them is refused, so the next does not begin', { steps: [step('a', oneAtATime), step('b', oneAtATime), step('c')], refuses: 'a' }, 'a', 'failed', /^a failed: refused$/, []],
  ['one of them ends well after another was refused', { steps: [step('a', beside), step('b', beside), step('c')], refuses: 'a' }, 'a b -b', 'failed', /^a failed: refused$/, []],
  ['one that had begun is followed to its end first', secondBegun, 'a -b -a', 'failed', /^a failed/, []],
  ['two that had begun are both followed', bothBegun, '-b', 'failed', /^a failed/, []],
  ['one does not wait for a neighbour that it needs', { steps: [alone('a', beside), alone('b', { ...beside, needs: ['a'] })] }, 'a b', 'done', /^$/, []],
  ['but is not tried once that has failed', { steps: [alone('a', oneAtATime), alone('b', { ...oneAtATime, needs: ['a'] })], refuses: 'a' }, 'a', 'failed', /b: not tried/, []],
  ['a step needs what its own needs need', { steps: chainOfThree, rows: [{ state: 'failed', sent: 0 }, {}] }, '', 'failed', /^2 of 3.*c: not tried/s, []],
  ['stages follow each other', { steps: [alone('a', { stage: '1' }), alone('b', { stage: '2' })] }, 'a b', 'done', /^$/, []],
  ['the last step is in doubt', { steps: [step('a'), step('b')], loses: 'b' }, 'a b', 'in-doubt', /"b"/, [/^b: /]],
  ['it is resumed in an undo whose reason is lost', { request: { state: 'undoing' }, rows: [{}] }, '-a', 'failed', /on request/, []],
  ['an independent step had failed before a long absence', failedBeforeAbsence, '', 'failed', /^away/, [/^a: x; y$/, /^Not begun: b; c$/]],
  ['a step that has ended is not asked about its node', { steps: [step('a', whileOff), step('b')], rows: [{}], nodeMayBeOn: 'ovh2 is back' }, 'b', 'done', /^$/, []],
  ['one that was only noted is', { steps: [step('a'), step('b', whileOff)], rows: [{}, { state: 'pending' }], nodeMayBeOn: 'ovh2 is back' }, '-a', 'failed', /ovh2 is back$/, []],
  ['a guest that is another by now is not replaced', { steps: [backup, replace], probes: { 'guest-gone': sees('already'), 'guest-unused': sees('done') } }, 'a', 'failed', /seen already$/, []],
  ['another guest does not matter to a step that destroys none', { probes: { 'guest-gone': sees('already') } }, 'a b c', 'done', /^$/, []],
  ['a step is not needed', { steps: [step('a'), step('b', { onlyIf: { step: 'a', reports: 'due' } }), step('c')], rows: [{ result: { due: false } }] }, 'c', 'done', /^$/, []],
  ['a gate stays shut', { steps: [step('a'), step('b', { gate: { probes: [probe], seconds: 0 } })] }, 'a -a', 'failed', /^b: not done, seen absent$/, []],
  ['its new guest is still its own', { steps: [step('a'), step('b', { own: true })] }, 'a b', 'done', /^$/, []],
  ['it is somebody else’s', { steps: [step('a', { own: true })], probes: { 'guest-gone': sees('already') } }, '', 'failed', /^a: not done/, []],
  ['the bot was away for long', { steps: lifted, rows: [{}, {}], cutOff: 'away' }, '-a', 'failed', /^away, so the rest/, [/^a: done$/, /^b: done$/, /^-a: done$/, /^Not begun: c$/]],
  ['its card then names the backup that was made', { steps: [backup, destroy], rows: [{ result: 'x' }], cutOff: 'away' }, '', 'failed', /^away/, [/^a: done$/, /backup x stays/, /^Not begun: b$/]],
  ['only the end of a temporary step is left then', { steps: lifted, rows: [{}, {}, {}], cutOff: 'away' }, 'd', 'done', /^$/, []],
  ['a lost call is not sent again then', { steps: [again], rows: [{ state: 'intent' }], cutOff: 'away' }, '', 'in-doubt', /"a"/, [/^a: /]],
  ['a node was just seen off', { steps: [step('a', whileOff)], nodeMayBeOn: 'ovh2 is back' }, 'a', 'done', /^$/, []],
  ['it is still off after a restart', { steps: [step('a'), step('b', whileOff)], rows: [{}] }, 'b', 'done', /^$/, []],
  ['it may be on after a restart', { steps: [step('a'), step('b', whileOff)], rows: [{}], nodeMayBeOn: 'ovh2 is back' }, '-a', 'failed', /^b: not done, ovh2 is back$/, []],
  ['so a lost call is not sent again', { steps: [{ ...again, ...whileOff }], rows: [{ state: 'intent' }], nodeMayBeOn: 'ovh2 is back' }, '', 'in-doubt', /"a"/, [/^a: /]],
  ['the guest to destroy is the same', { steps: [backup, destroy] }, 'a b', 'done', /^$/, []],
  ['it is another by now', { steps: [backup, destroy], rows: [{ result: 'x' }], probes: { 'guest-gone': sees('already') } }, '', 'failed', /^b: not done/, [/backup x stays/]],
  ['the guest to replace has not run since its backup', { steps: [backup, replace], probes: { 'guest-unused': sees('done') } }, 'a b', 'done', /^$/, []],
  ['it has', { steps: [backup, replace] }, 'a', 'failed', /^b: not done, seen absent$/, []],
  ['no backup of it was made first', { steps: [replace] }, 'b', 'done', /^$/, []],
  ['a shared state is set and ended', { steps: shared }, 'a d', 'done', /^$/, []],
  ['somebody has claimed it meanwhile', { steps: shared, claim: { value: 1, run: 'r2' } }, 'a', 'done', /^$/, []],
  ['it was there before', { steps: shared, probes: { 'guest-running': sees('already') } }, '', 'done', /^$/, []],
  ['it cannot be read', { steps: shared, probes: { 'guest-running': sees('unknown') } }, '', 'failed', /seen unknown/, []],
])('%s', async (_, scenario, sent, state, note, left) => {
  const lines = left.map((line) => expect.stringMatching(line));
  expect(await run(scenario)).toMatchObject({ sent, state, note: expect.stringMatching(note), left: lines });
});

test('a run that misses its set time at a gate says what it has waited for', async () => {
  const steps = [step('a', { gate: { probes: [probe], seconds: 3600 } })];
  const { plan } = requestOf(steps, { at: { epochMs: START, zone: 'UTC' } });
  const note = 'it could not start within 15 min of its time\nseen absent';
  expect(await run({ steps, request: { plan } })).toMatchObject({ sent: '', state: 'failed', note });
});

test.each<[string, Scenario, object]>([
  ['a person', { cancelsAfter: 1 }, { why: 'stopped on request', stoppedBy: 'person' }],
  ['a person during the last step', { cancelsAfter: 2 }, { why: 'stopped on request', stoppedBy: 'person' }],
  ['a refusal', { refuses: 'b' }, { why: 'b failed: refused' }],
])('the audit has the undo and the outcome of a run that was ended by %s', async (_, scenario, undo) => {
  const rows = [{ upid: 'UPID:1' }];
  const { audit, note, endedAt } = await run({ rows, ...scenario });
  expect(endedAt).toBe(START);
  expect(audit.map(({ kind, body }) => [kind, body])).toStrictEqual([
    ['undo', undo],
    ['outcome', { state: 'failed', note, left: [], upids: ['UPID:1'] }],
  ]);
});
