import { describe, expect, test } from 'vitest';
import { startStep } from '../../../../src/core/operations/guest/power.ts';
import { createSnapshotStep } from '../../../../src/core/operations/snapshots.ts';
import { LEFT_ALONE } from '../../../../src/core/plans/own-work.ts';
import type { NewAuditEntry, StoredStep } from '../../../../src/core/store/store.ts';
import { Interrupted } from '../../../../src/runs/abort-signal.ts';
import type { RunJournal } from '../../../../src/runs/steps/journal.ts';
import { CT, failed, inTurn, journalOf, note, requestOf, row, START, sees, VM } from '../scripted.ts';

/** What a run writes down about its steps, and what it reads from that. */

const SNAPSHOT = { ...createSnapshotStep(CT, 'before', ''), name: 'a', says: 'A' };
const twoSteps = requestOf([SNAPSHOT, startStep(VM)]);

async function watched(rows: readonly StoredStep[] = [], more: object = {}) {
  const sameGuest = { interruptions: async () => [] };
  const { journal, store, side } = await journalOf(twoSteps, rows, { sameGuest, ...more });
  const [audit, shown, ended] = [[] as NewAuditEntry[], [] as unknown[], [] as unknown[]];
  Object.assign(store, { writeStep: async (_: StoredStep, entries: NewAuditEntry[]) => void audit.push(...entries) });
  Object.assign(side, {
    changed: async (_id: string, line?: string) => void shown.push(line),
    stepEnded: async (_request: unknown, { state }: StoredStep) => void ended.push(state),
  });
  return { journal, audit, shown, ended };
}

test.each([
  [2, 0, 0, 1000],
  [5, 4, 9, 1049],
  [1001, 1, 2, 1013],
])('of %i steps, step %i has its undo call %i in row %i', async (count, n, index, number) => {
  const { journal } = await journalOf(requestOf(Array(count).fill(note())), []);
  expect(journal.undoRowNumber(n, index)).toBe(number);
});

test('a step has begun once its row is no longer pending', async () => {
  const { journal } = await watched([row(0, { state: 'intent' }), row(1, { state: 'pending' })]);
  expect([0, 1, 2].map((n) => journal.hasBegun(n))).toEqual([true, false, false]);
});

test('only a step of the plan counts as done, and no row behind the plan', async () => {
  const { journal } = await watched([row(0), row(1, { state: 'failed' }), row(2)]);
  expect([0, 1, 2].map((n) => journal.isDone(`step ${n}`))).toEqual([true, false, false]);
});

const leftAlone: Partial<StoredStep> = {
  state: 'done',
  result: LEFT_ALONE,
  note: 'left out',
  warnings: ['it is gone'],
  endedAt: START,
};

// biome-ignore format: this is a table
test.each<[string, (journal: RunJournal) => Promise<void>, Partial<StoredStep>, string, object]>([
  ['is left alone', (journal) => journal.leaveAlone(0, SNAPSHOT, 'it is gone'), leftAlone, 'result', { result: LEFT_ALONE, note: 'left out\nWARN: it is gone' }],
  ['is not needed', (journal) => journal.skip(0, SNAPSHOT), { state: 'done', note: 'not needed', endedAt: START }, 'result', {}],
  ['is refused by a check', (journal) => journal.refuse(0, SNAPSHOT, 'no room', 'check'), { state: 'failed', note: 'no room', endedAt: START }, 'result', { stoppedBy: 'check' }],
  ['gets a fact ahead', (journal) => journal.noteAhead(0, SNAPSHOT, 7), { state: 'pending', note: '', result: 7 }, 'noted', { result: 7 }],
])('a step that %s is written down as not sent and not ours', async (_, write, stored, kind, more) => {
  const { journal, audit, shown } = await watched([row(1), row(0, { state: 'pending' })]);
  await write(journal);
  const unsent = { sent: 0, ours: false };
  expect(journal.rows).toMatchObject([row(1), { request: 'r1', n: 0, name: 'a', ...unsent, ...stored }]);
  const body = { step: 'a', state: stored.state, upid: null, note: stored.note, ...unsent, ...more };
  expect(audit).toStrictEqual([{ at: START, id: 'r1', kind, who: 'bot', body }]);
  expect(shown).toHaveLength(1);
});

test.each([
  [{ exit: 1, output: 'secret', lastLines: ['secret'] }, { exit: 1 }],
  [{ output: 'a path' }, { output: 'a path' }],
  [null, null],
  ['text', 'text'],
])('of the result %j, the audit gets %j', async (result, audited) => {
  const { journal, audit } = await watched();
  await journal.write(row(0, { result, upid: 'UPID:1' }), 'result');
  expect(audit.map(({ body }) => body)).toEqual([expect.objectContaining({ upid: 'UPID:1', result: audited })]);
});

describe('a probe', () => {
  test.each([
    [undefined, { intentAt: START }],
    [row(0, { startedAt: START + 5 }), { intentAt: START + 5 }],
    [row(0, { upid: 'UPID:1' }), { intentAt: START, upid: 'UPID:1' }],
  ])('for the row %j looks for %j', async (stored, trace) => {
    const { journal } = await watched([], { writer: { probe: async (_: unknown, asked: unknown) => asked } });
    expect(await journal.probe(SNAPSHOT.probe, stored)).toStrictEqual({ run: 'r1', ...trace });
  });

  test('knows nothing where the cluster is silent, and passes a bug on', async () => {
    const { journal } = await watched([], { writer: { probe: inTurn([failed('silent'), new TypeError('bug')]) } });
    expect(await journal.probe(SNAPSHOT.probe)).toEqual({ state: 'unknown', evidence: 'silent' });
    await expect(journal.probe(SNAPSHOT.probe)).rejects.toThrow('bug');
  });
});

describe('a call', () => {
  const send = async (_: unknown, onLog: (line: string) => void) => {
    onLog('made');
    return {};
  };
  const writer = { send, probe: async () => sees('absent') };
  const begun = row(0, { state: 'intent', ours: false, startedAt: START });

  test('shows its lines, and reports its end once, also if the run comes by again', async () => {
    const { journal, shown, ended } = await watched([], { writer });
    await journal.perform(0, 'a', 'A', SNAPSHOT);
    await journal.perform(0, 'a', 'A', SNAPSHOT);
    expect([shown.filter(Boolean), ended]).toEqual([['made'], ['done']]);
  });

  test.each([
    [undefined, { state: 'done', sent: 2 }],
    ['the bot was away', { state: 'in-doubt', sent: 1 }],
  ])('that left no trace is repeated unless the run is cut off: %s', async (cutOff, outcome) => {
    const { journal } = await watched([begun], { writer, cutOff });
    expect(await journal.perform(0, 'a', 'A', SNAPSHOT)).toMatchObject(outcome);
  });

  test.each([
    [[], /^ovh1 is lost$/],
    [[begun], /^ovh1 is lost.*unknown/],
  ])('fails when its node is lost, after the rows %j', async (rows, why) => {
    const { journal, audit } = await watched(rows, { writer });
    const last = await journal.perform(0, 'a', 'A', { ...SNAPSHOT, lost: AbortSignal.abort('ovh1 is lost') });
    expect(last).toMatchObject({ name: rows[0]?.name ?? 'a', state: 'failed', note: expect.stringMatching(why) });
    expect(audit.at(-1)).toMatchObject({ kind: 'result', body: { state: 'failed' } });
  });

  test('stays open when the bot stops, although its node is lost too', async () => {
    const { journal } = await watched([begun], { writer, signal: AbortSignal.abort() });
    const work = { ...SNAPSHOT, lost: AbortSignal.abort('ovh1 is lost') };
    await expect(journal.perform(0, 'a', 'A', work)).rejects.toThrow(Interrupted);
    expect(journal.rows).toEqual([begun]);
  });

  test('does not blame a bug on a node that is lost meanwhile', async () => {
    const node = new AbortController();
    const send = async () => {
      node.abort('ovh1 is lost');
      throw new TypeError('bug');
    };
    const { journal } = await watched([], { writer: { send } });
    await expect(journal.perform(0, 'a', 'A', { ...SNAPSHOT, lost: node.signal })).rejects.toThrow('bug');
  });
});
