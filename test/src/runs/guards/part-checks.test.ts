import { describe, expect, test } from 'vitest';
import { changesOfStep } from '../../../../src/core/changes/step-changes.ts';
import type { Failure } from '../../../../src/core/failure.ts';
import { shutdownStep, startStep } from '../../../../src/core/operations/guest/power.ts';
import { lastTurnOf } from '../../../../src/core/plans/due.ts';
import { joinMembers } from '../../../../src/core/plans/members.ts';
import type { Plan, PlannedStep } from '../../../../src/core/plans/plan.ts';
import type { RequestRecord } from '../../../../src/core/plans/request.ts';
import type { StoredStep } from '../../../../src/core/store/store.ts';
import { PartChecks } from '../../../../src/runs/guards/part-checks.ts';
import { StepTurns } from '../../../../src/runs/sequence/step-turns.ts';
import { CT, failed, goldenRequest, journalOf, note, requestOf, row, START, VM } from '../scripted.ts';

/** In a long run, checks and policies are asked again before each part, and each step waits for its turn. */

async function checksOf(
  request: RequestRecord,
  rows: StoredStep[],
  refusal?: (steps: number[]) => Partial<Failure> | undefined,
) {
  const { journal, context, side, clock } = await journalOf(request, rows);
  const asked: number[][] = [];
  const lastCheck = async (_request: unknown, steps: number[]) => {
    asked.push(steps);
    const more = refusal?.(steps);
    return more ? { go: false, failure: failed('no room', more).failure } : { go: true };
  };
  Object.assign(side, { lastCheck });
  const checks = new PartChecks(context, journal);
  const before = (n: number) => checks.before(n, request.plan.steps[n]!);
  return { before, asked, clock, checks };
}

const alone = (step: PlannedStep): PlannedStep => ({ ...step, alone: true });
const twoGuests = (more: Partial<Plan> = {}) =>
  requestOf([shutdownStep(CT, 60), startStep(CT), shutdownStep(VM, 60), note(), startStep(VM)], more);
const starts = (count: number) =>
  requestOf(Array.from({ length: count }, (_, n) => alone(startStep({ ...CT, vmid: 100 + n }))));
const [drain, update] = [goldenRequest('node-drain'), goldenRequest('node-update')];
const givenBack = update.plan.steps.findIndex((step) =>
  changesOfStep(step).some(({ kind }) => kind === 'node-returned'),
);
const gated = requestOf([{ ...startStep(CT), gate: { probes: [], seconds: 0 } }, startStep(VM)]);
const lifted = requestOf([
  { ...startStep(CT), name: 'a', temporary: true },
  { ...startStep(VM), goesWith: 'a' },
]);

// biome-ignore format: this is a table
test.each<[string, RequestRecord, StoredStep[], number, number, number[][]]>([
  ['the first step was checked with the plan', twoGuests(), [], 0, 59, []],
  ['that is a minute ago', twoGuests(), [], 0, 60, [[0, 1]]],
  ['it has waited at a gate since', gated, [], 0, 0, [[0]]],
  ['a guest is half way', twoGuests(), [row(0)], 1, 0, []],
  ['its first step has failed', twoGuests(), [row(0, { state: 'failed' })], 1, 0, [[1]]],
  ['the next guest is checked whole', twoGuests(), [row(0), row(1)], 2, 0, [[2, 4]]],
  ['its step has begun', twoGuests(), [row(2, { state: 'intent' })], 2, 0, []],
  ['the step only takes a note', twoGuests(), [], 3, 0, []],
  ['the step ends a temporary one', lifted, [row(0)], 1, 0, []],
  ['the plan is about one guest', twoGuests({ target: { kind: 'guest', id: '103', name: 'web', vmid: 103 } }), [], 2, 0, []],
  ['access ends', goldenRequest('ssh-revoke'), [], 1, 0, []],
  ['a node is to be emptied', drain, [], 0, 60, [[0, 1, 2]]],
  ['its first guest was left out', drain, [row(0, { sent: 0 })], 1, 0, [[1, 2]]],
  ['its first guest has moved', drain, [row(0)], 1, 0, [[1]]],
  ['it is empty', drain, [row(0), row(1)], 2, 0, []],
  ['the node is given back', update, [], givenBack, 0, []],
  ['a plan has 40 steps', starts(40), [], 1, 0, [[1, 2]]],
  ['an update is to be installed', update, [], 3, 0, [[3]]],
  ['a plan has 39 steps', starts(39), [], 1, 0, [[1]]],
  ['a plan has 80 steps', starts(80), [], 1, 0, [[1, 2, 3]]],
  ['and is near its end', starts(80), [], 78, 0, [[78, 79]]],
])('what is checked when %s', async (_, request, rows, n, seconds, steps) => {
  const { before, asked, clock } = await checksOf(request, rows);
  await clock.wait(seconds * 1000);
  expect([await before(n), asked]).toEqual([{ kind: 'go' }, steps]);
});

const dependent = twoGuests();
const restored = { kind: 'guest-restored', ...CT, lostIn: { cluster: 'prod', nodes: ['virt1'] } } as const;
const onSpare = requestOf([{ ...startStep(CT), probe: restored as never }, startStep(VM)]);
const causing = requestOf([startStep(VM), { ...alone(startStep(CT)), causes: [] }]);

// A look takes five seconds.
// biome-ignore format: this is a table
test.each<[string, RequestRecord, number, Partial<Failure>, string, number]>([
  ['a check objects', dependent, 2, { kind: 'conflict' }, 'stop', 3],
  ['the cluster does not answer', dependent, 2, { kind: 'unavailable' }, 'stop', 12],
  ['it has no quorum', dependent, 2, { kind: 'no-quorum' }, 'stop', 12],
  ['a policy forbids it', dependent, 2, { kind: 'forbidden' }, 'stop', 1],
  ['the objection should pass within 100 s', dependent, 2, { kind: 'conflict', passesWithin: 100 }, 'stop', 21],
  ['a check objects to one of many guests', starts(3), 1, { kind: 'conflict' }, 'refused', 1],
  ['a policy forbids it for one of many', starts(3), 1, { kind: 'forbidden' }, 'stop', 1],
  ['a check objects to a step that moves others', causing, 1, { kind: 'conflict' }, 'stop', 3],
  ['a check objects to one guest of a recovery on a spare', onSpare, 1, { kind: 'conflict' }, 'refused', 3],
  ['the spare has no quorum', onSpare, 1, { kind: 'no-quorum' }, 'stop', 12],
  ['a check objects to a guest of a drain', drain, 1, { kind: 'conflict' }, 'stop', 3],
  ['a check objects to a guest on its way home', update, 6, { kind: 'conflict' }, 'refused', 3],
])('what happens when %s', async (_, request, n, refusal, kind, looks) => {
  const { before, asked } = await checksOf(request, [], () => refusal);
  let verdict = await before(n);
  while (verdict.kind === 'again' && asked.length < 100) verdict = await before(n);
  expect([verdict, asked.length]).toEqual([{ kind, by: 'check', note: expect.stringMatching(/no room\nNext: try again$/) }, looks]);
});

describe('with a set time', () => {
  const timed = ({ plan }: RequestRecord) => requestOf([], { ...plan, at: { epochMs: START, zone: 'UTC' } });
  const restart = (guest: typeof CT | typeof VM) =>
    requestOf([shutdownStep(guest, 60), startStep(guest)], { target: { kind: 'guest', id: '', ...guest } }).plan;
  const list = timed(requestOf([], joinMembers([restart(CT), restart(VM)])));
  const upTo = (n: number) => Array.from({ length: n }, (_, index) => row(index));
  const stepOf = (name: RegExp) => update.plan.steps.findIndex((step) => name.test(step.name));
  const reboot = goldenRequest('node-reboot');
  const rebootWithGuest = timed(requestOf([], { ...reboot.plan, steps: [...reboot.plan.steps, startStep(CT)] }));

  test('the last turn is half an hour and twice the estimate later, in whole minutes', () => {
    expect(lastTurnOf(list.plan)?.epochMs).toBe(START + 33 * 60_000);
    expect(lastTurnOf({ ...list.plan, expectedSeconds: 3600 })?.epochMs).toBe(START + 150 * 60_000);
  });

  test.each<[string, RequestRecord, number, number, boolean]>([
    ['the first guest, after 15 minutes', list, 0, 15, false],
    ['the first guest, after 16', list, 0, 16, true],
    ['the next guest, at the last moment', list, 2, 33, false],
    ['the next guest, a minute later', list, 2, 34, true],
    ['the start of a guest that was shut down', list, 1, 600, false],
    ['a request without a time', twoGuests(), 2, 600, false],
    ['the end of access', timed(goldenRequest('ssh-revoke')), 0, 600, false],
    ['the next move of a drain', timed(drain), 1, 600, true],
    ['the note that a node is empty', timed(drain), 2, 600, false],
    ['an installation', timed(update), stepOf(/^install/), 600, true],
    ['the reboot of a node', timed(update), stepOf(/^reboot/), 600, true],
    ['a move home', timed(update), stepOf(/^home/), 600, true],
    ['the start of a guest that went down with its node', rebootWithGuest, reboot.plan.steps.length, 600, false],
  ])('%s', async (_, request, n, minutes, isTooLate) => {
    const { checks, clock } = await checksOf(request, upTo(n));
    await clock.wait(minutes * 60_000);
    expect(checks.whyTooLate(n) !== undefined).toBe(isTooLate);
  });

  test.each<[string, number, Failure['kind'], RegExp]>([
    ['is sent again at once', 0, 'forbidden', /^none$/],
    ['waits for the lock to go', 2, 'conflict', /^none$/],
    ['is judged by the policies again', 2, 'forbidden', /no room/],
    ['is given up after the last turn', 600, 'conflict', /approved time/],
  ])('a move that a backup has refused %s', async (_, minutes, kind, objection) => {
    const rows = [row(0), row(1, { state: 'intent', startedAt: START })];
    const { checks, clock } = await checksOf(timed(drain), rows, () => ({ kind }));
    await clock.wait(minutes * 60_000);
    expect((await checks.objectionToRepeat(1)) ?? 'none').toMatch(objection);
  });
});

test('once a check has stopped the run, no step beside it begins', async () => {
  const { before } = await checksOf(starts(3), [], ([n]) => (n === 1 ? { kind: 'forbidden' } : undefined));
  expect([(await before(1)).kind, (await before(2)).kind]).toEqual(['stop', 'stop']);
});

test('a guest that was checked along with another is not checked again within a minute', async () => {
  const { before, asked } = await checksOf(starts(40), []);
  for (const n of [1, 2, 3]) await before(n);
  expect(asked).toEqual([
    [1, 2],
    [3, 4],
  ]);
});

test('a guest is not refused for one that was checked along with it', async () => {
  const { before, asked } = await checksOf(starts(40), [], (steps) => (steps.includes(2) ? {} : undefined));
  expect([(await before(1)).kind, (await before(2)).kind]).toEqual(['go', 'refused']);
  expect(asked).toEqual([[1, 2], [1], [2, 3], [2]]);
});

test('a node whose first guest may go is not checked whole again', async () => {
  const { before, asked } = await checksOf(drain, []);
  await before(0);
  await before(1);
  expect(asked).toEqual([[1]]);
});

describe('a step of a drain', () => {
  test.each([
    ['is up', { online: true }, 'go', false],
    ['is missing', { online: false }, 'again', false],
    ['is lost', { online: false, hastate: 'fence' }, 'stop', true],
  ])('whose node %s', async (_, node, kind, ends) => {
    const sameGuest = { locateGuestOfStep: async () => 'ovh1' };
    const { journal, context, store } = await journalOf(drain, [], { sameGuest });
    let freed = 0;
    Object.assign(store, { lockHolder: async () => undefined, unlock: async () => {} });
    Object.assign(context.parts, { onLocksFreed: () => freed++ });
    const connection = { reader: () => ({ nodes: async () => [{ name: 'ovh1', ...node }] }) };
    const turns = new StepTurns(context, journal, connection as never);
    await turns.reach(0);
    await turns.reach(1);
    const verdict = await turns.before(0, drain.plan.steps[0]!);
    expect([verdict.kind, turns.endsBefore(0), freed]).toEqual([kind, ends, 1]);
  });
});

describe('a step whose guest another run holds', () => {
  async function turnOf(holder: string | undefined) {
    const request = requestOf([startStep(CT), startStep(VM)], { locks: ['guest/off/103', 'guest/off/201'] });
    const { journal, context, store, clock } = await journalOf(request, []);
    const lock = async (_id: string, locks: string[]) => (holder && locks.includes('guest/off/201') ? 'r2' : undefined);
    const other = { ...goldenRequest('ct-start'), state: holder };
    Object.assign(store, { lock, unlock: async () => {}, requests: async () => [], request: async () => other });
    const turns = new StepTurns(context, journal, {} as never);
    return { before: (n: number) => turns.before(n, request.plan.steps[n]!), clock };
  }

  test.each([
    [undefined, 1, 'go'],
    ['running', 0, 'go'],
    ['running', 1, 'again'],
    ['in-doubt', 1, 'refused'],
  ])('if that run is %s, step %i gets “%s”', async (holder, n, kind) => {
    expect((await (await turnOf(holder)).before(n)).kind).toBe(kind);
  });

  test('waits for six hours', async () => {
    const { before, clock } = await turnOf('running');
    await before(1);
    clock.elapsedMs = 6 * 3_600_000 - 5000;
    expect([(await before(1)).kind, await before(1)]).toEqual([
      'again',
      { kind: 'refused', note: expect.stringContaining('run r2') },
    ]);
  });
});
