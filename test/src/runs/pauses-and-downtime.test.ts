import { describe, expect, onTestFinished, test, vi } from 'vitest';
import type { GuestLookup } from '../../../src/core/cluster/guest-lookup.ts';
import { plainFailure } from '../../../src/core/failure.ts';
import { protectionStep, renameStep } from '../../../src/core/operations/guest/config.ts';
import { shutdownStep, startStep } from '../../../src/core/operations/guest/power.ts';
import { settingsStep } from '../../../src/core/operations/guest/settings.ts';
import { nodePowerStep } from '../../../src/core/operations/node/power.ts';
import { createSnapshotStep } from '../../../src/core/operations/snapshots.ts';
import type { ApiCall, PlannedStep } from '../../../src/core/plans/plan.ts';
import { MAX_UNITS_PER_CONTAINER } from '../../../src/core/systems/systemd-units.ts';
import { DowntimeTracker, readAbsence } from '../../../src/runs/bot-downtime.ts';
import { lastStepHasWaited, secondsSinceLastStep } from '../../../src/runs/sequence/pauses.ts';
import { compareUnitsWithOriginal } from '../../../src/runs/steps/copy-units.ts';
import { waitUntilListed } from '../../../src/runs/steps/listed-guests.ts';
import { isRevertOfStep } from '../../../src/runs/undo/pending-settings.ts';
import { runSignature } from '../../../src/runs/writers/signature.ts';
import { CT, failed, goldenSteps, inTurn, JumpingClock, move, row, START, VM } from './scripted.ts';

/** The small rules of runs, each with one case for each of its branches. */

test.each([
  ['Alice', [], 'by Alice'],
  ['Alice', ['A', 'B', 'C'], 'by Alice, approved by A and B and C'],
  ['Alice', ['A', 'B', 'C', 'D', 'E'], 'by Alice, approved by A and B and C and 2 more'],
  ['J. O’Neil-Roy Jr.', ['[x](evil.example)'], 'by J. O’Neil-Roy Jr., approved by x evil example'],
  ['Zoe\u0308', [`x${'\u0301'.repeat(9)}`], `by Zoë, approved by x${'\u0301'.repeat(3)}`],
  ['<*>', [], 'by somebody'],
])('the signature of %s and %j', (requester, approvers, signature) => {
  expect(runSignature(requester, approvers)).toBe(signature);
});

test.each([
  [[], undefined, false],
  [
    [
      { startedAt: 0, endedAt: 1000 },
      { startedAt: 80_000, endedAt: 90_000 },
    ],
    10,
    false,
  ],
  [[{ startedAt: 79_999, endedAt: 99_000 }], 1, true],
  [[{ startedAt: 50_000 }], 50, true],
  [[{ startedAt: 200_000 }], 0, false],
])('at 100 s, a run with the steps %j has stood for %s s, and has waited: %s', (times, seconds, hasWaited) => {
  const rows = times.map((more, n) => row(n, more));
  expect([secondsSinceLastStep(rows, 100_000), lastStepHasWaited(rows, 100_000)]).toEqual([seconds, hasWaited]);
});

describe('a bot starts', () => {
  const MINUTE = 60_000;
  const absenceIn = (settings: Map<string, string>) => readAbsence({ setting: async (key) => settings.get(key) });
  function botOn(settings: Map<string, string>, elapsedMs: number) {
    const clock = Object.assign(new JumpingClock(), { elapsedMs });
    const saveSetting = async (key: string, value: string) => void settings.set(key, value);
    return { clock, tracker: new DowntimeTracker({ setting: async (key) => settings.get(key), saveSetting }, clock) };
  }

  test.each([
    ['for the first time', undefined, 600 * MINUTE, undefined, false],
    ['five minutes after a crash', 'crashed', 5 * MINUTE, undefined, false],
    ['later than that', 'crashed', 5 * MINUTE + 1, 'crashed', false],
    ['an hour after it was stopped', 'stopped', 60 * MINUTE, 'stopped', false],
    ['later than that', 'stopped', 60 * MINUTE + 1, 'stopped', true],
  ])('%s', async (_, end, ms, cause, isAbsence) => {
    const settings = new Map<string, string>();
    if (end) {
      const { tracker } = botOn(settings, 0);
      await tracker.gapBeforeStart();
      await tracker.writeSignOfLife();
      if (end === 'stopped') await tracker.signOff();
    }
    const { tracker } = botOn(settings, ms);
    expect(await tracker.gapBeforeStart()).toEqual(cause && { from: START, until: START + ms, cause });
    expect(await absenceIn(settings)).toEqual(isAbsence ? { until: START + ms, ms } : undefined);
  });

  test('and fails, which ends neither the gap nor the absence; a good start ends the gap', async () => {
    const settings = new Map([['alive', String(START)]]);
    const start = async (minutes: number) => {
      const { tracker } = botOn(settings, minutes * MINUTE);
      const [gap, absence] = [await tracker.gapBeforeStart(), await absenceIn(settings)];
      await tracker.writeSignOfLife();
      return { tracker, seen: [absence?.ms, gap?.from, gap?.cause] };
    };
    await start(90);
    const second = await start(91);
    expect(second.seen).toEqual([91 * MINUTE, START, 'stopped']);
    await second.tracker.started();
    expect((await start(92)).seen).toEqual([91 * MINUTE, undefined, undefined]);
  });

  test.each([
    [MINUTE - 1, 0],
    [MINUTE, MINUTE],
    [-MINUTE, -MINUTE],
  ])('and after %i ms, its sign of life is that of %i', async (ms, signedMs) => {
    const settings = new Map<string, string>();
    const { tracker, clock } = botOn(settings, 0);
    await tracker.writeSignOfLife();
    await clock.wait(ms);
    await tracker.writeSignOfLife();
    expect(Number(settings.get('alive'))).toBe(START + signedMs);
  });

  // biome-ignore format: this is a table
  test.each([
    [5 * MINUTE, 6 * MINUTE, false],
    [6 * MINUTE, 5 * MINUTE, false],
    [5 * MINUTE + 1, 5 * MINUTE + 1, true],
  ])('and stands still for %i ms, or %i by the monotonic clock, which is a gap: %s', async (ms, monotonicMs, isGap) => {
    const monotonic = vi.spyOn(performance, 'now').mockReturnValue(MINUTE);
    onTestFinished(() => monotonic.mockRestore());
    const { tracker, clock } = botOn(new Map(), 0);
    expect(tracker.gapSinceLastTick()).toBeUndefined();
    await clock.wait(ms);
    monotonic.mockReturnValue(MINUTE + monotonicMs);
    expect(tracker.gapSinceLastTick()).toEqual(isGap ? { from: START, until: START + ms, cause: 'stalled' } : undefined);
  });

  test('and stops within a minute of its sign of life, so it writes a last one', async () => {
    const settings = new Map<string, string>();
    const { tracker, clock } = botOn(settings, 0);
    await tracker.gapBeforeStart();
    await tracker.writeSignOfLife();
    await clock.wait(1);
    await tracker.signOff();
    expect(Object.fromEntries(settings)).toEqual({ alive: String(START + 1), leading: 'no' });
  });

  test('and its clock is set forward, which is no gap', async () => {
    const { tracker, clock } = botOn(new Map(), 0);
    tracker.gapSinceLastTick();
    await clock.wait(600 * MINUTE);
    expect(tracker.gapSinceLastTick()).toBeUndefined();
  });
});

const rowOfCommand = (command: string): [string, PlannedStep[], number[][], unknown[][], number, number] => [
  `is one of ${command}`,
  [...goldenSteps(command)],
  [[]],
  [expect.arrayContaining([expect.any(Number)])],
  0,
  0,
];

// biome-ignore format: this is a table
test.each<[string, PlannedStep[], (number[] | Error)[], unknown[][], number, number]>([
  ['has changed nothing that the list shows', [protectionStep(CT, true), createSnapshotStep(CT, 'a', ''), nodePowerStep('ovh1', 'reboot', { goes: [103] })], [], [], 0, 0],
  ['has renamed guests', [renameStep(CT, 'a'), renameStep(VM, 'b')], [[]], [[103, 201]], 0, 0],
  ['has stopped one and moved one, which shows later', [shutdownStep(CT, 60), move(VM, 'ovh2')], [[201], [201], []], [[103, 201], [201], [201]], 375, 0],
  ['has started one, which never shows', [startStep(CT)], [[103]], Array(27).fill([103]), 875 + 24_000, 1],
  ...['ct-create', 'ct-restore', 'ha-add'].map(rowOfCommand),
  ['cannot read the list', [startStep(CT)], [failed('silent')], [[103]], 0, 1],
])('the end of a run that %s', async (_, doneSteps, answers, questions, waitedMs, warnings) => {
  const [asked, warned, clock, answer] = [[] as unknown[], [] as unknown[], new JumpingClock(), inTurn(answers)];
  const findOutdatedInList = (vmids: readonly number[]) => {
    asked.push(vmids);
    return answer();
  };
  const run = { id: 'r1', doneSteps, guestLookup: { findOutdatedInList } as unknown as GuestLookup, signal: new AbortController().signal };
  await waitUntilListed(run, { clock, log: { warn: (fields: unknown) => warned.push(fields) } } as never);
  expect([asked, clock.elapsedMs, warned]).toMatchObject([questions, waitedMs, Array(warnings).fill({ run: 'r1' })]);
});

describe('an approval of cores and swap', () => {
  const step = settingsStep('sizes', CT, { cores: 4, swap: 0 }, { cores: 2, swap: 512 });
  const call = (more: Partial<ApiCall>): ApiCall => ({ ...step.call, params: { revert: 'cores,swap' }, ...more });

  test.each<[Partial<ApiCall>, boolean]>([
    [{}, true],
    [{ params: { revert: 'swap' } }, true],
    [{ params: { revert: 'cores,net0' } }, false],
    [{ params: { revert: 'cores', memory: 1 } }, false],
    [{ params: {} }, false],
    [{ method: 'POST' }, false],
    [{ path: '/nodes/ovh1/lxc/104/config' }, false],
  ])('covers dropping them with %j: %s', (more, isCovered) => expect(isRevertOfStep(call(more), step)).toBe(isCovered));

  test('covers nothing if it cannot be undone', () =>
    expect(isRevertOfStep(call({}), { ...step, undo: [] })).toBe(false));
});

describe('units have failed in the copy out of a backup', () => {
  const original = (container: object) => ({ ctunits: { state: 'ok', facts: { containers: [container] } } });
  const units = (states: Record<string, string>) =>
    original({ facts: Object.entries(states).map(([name, active]) => ({ name, active })) });
  const both = ['a.service', 'b.service'];

  // biome-ignore format: this is a table
  test.each<[string, string[], object | Error | undefined, RegExp]>([
    ['none has', [], undefined, /^checked$/],
    ['both have in the original too', both, units({ 'a.service': 'failed', 'b.service': 'failed' }), /^only units failed/],
    ['one has', both, units({ 'a.service': 'failed', 'b.service': 'active' }), /^refused.*copy: b.service\nFailed in the original too: a.service$/],
    ['neither has', both, units({}), /^refused.*a.service, b.service$/],
    ['their names cannot be looked up', ['a b'], undefined, /^refused.*such names$/s],
    ['the node does not answer', both, failed('silent'), /^refused.*compared: silent$/s],
    ['it says nothing of units', both, {}, /^refused.*no answer$/s],
    ['it cannot read them', both, { ctunits: { state: 'failed', why: 'busy' } }, /^refused.*compared: busy$/s],
    ['it lists no container', both, { ctunits: { state: 'ok', facts: { containers: [] } } }, /^refused.*cannot be read$/s],
    ['it says nothing of the container', both, original({}), /^refused.*cannot be read$/s],
    ['a unit has no state', both, original({ facts: [{ name: 'a.service' }] }), /^refused.*cannot be read$/s],
    ['the original is off', both, original({ why: 'stopped' }), /^refused.*compared: stopped$/s],
    ['the answer has another shape', both, original({ facts: 1 }), /^refused.*cannot be read$/s],
  ])('%s', async (_, failedUnits, facts, outcome) => {
    const nodes = { systemFacts: inTurn(facts ? [facts] : []) };
    const said = await compareUnitsWithOriginal({ says: 'checked', result: { failedUnits } }, CT, nodes as never).then(
      ({ says }) => says,
      ({ failure }) => `${failure.sent}: ${plainFailure(failure).why}`,
    );
    expect(said).toMatch(outcome);
  });

  test('the node of the original is asked for as many as it takes, and a bug in that is no answer', async () => {
    const names = Array.from({ length: MAX_UNITS_PER_CONTAINER + 1 }, (_, n) => `u${n}.service`);
    const systemFacts = vi.fn().mockRejectedValue(new TypeError('bug'));
    const answer = { result: { failedUnits: ['a b', ...names] } };
    await expect(compareUnitsWithOriginal(answer, CT, { systemFacts } as never)).rejects.toThrow('bug');
    const containers = [{ vmid: 103, units: names.slice(0, -1) }];
    expect(systemFacts.mock.calls).toEqual([['ovh1', { ctunits: { containers } }]]);
  });
});
