import { describe, expect, test } from 'vitest';
import { nodePowerStep } from '../../../../src/core/operations/node/power.ts';
import type { ProbeAnswer } from '../../../../src/core/plans/call-result.ts';
import { isStepNeedless, waitAtGate } from '../../../../src/runs/steps/gate.ts';
import { inTurn, journalOf, requestOf, row, sees } from '../scripted.ts';

const reboot = nodePowerStep('ovh1', 'reboot', { starts: [103], goes: [103] });

describe('a gate of two probes, of which the first is open', () => {
  const { probe } = reboot;
  const [shut, open] = [sees('absent'), sees('done')];

  // biome-ignore format: this is a table
  test.each<[string, number, ProbeAnswer[], boolean, RegExp | undefined, number, number]>([
    ['is open', 60, [open], false, undefined, 0, 0],
    ['opens at the third look', 60, [shut, shut, open], false, undefined, 4, 1],
    ['shows each new reason', 60, [shut, sees('unknown'), open], false, undefined, 4, 2],
    ['stays shut, and says so twice a minute', 60, [shut], false, /in vain: seen absent$/, 60, 2],
    ['is not opened by somebody else’s work', 2, [sees('already')], false, /in vain/, 2, 1],
    ['does not wait', 0, [shut], false, /^seen absent$/, 0, 0],
    ['is given up by Proxmox', 60, [sees('absent', { gaveUp: 'no' })], false, /^seen absent$/, 0, 0],
    ['is left after a cancel', 60, [shut], true, undefined, 0, 0],
  ])('%s', async (_, seconds, answers, isCancelled, objection, waited, lines) => {
    const [first, second] = [{ ...probe }, inTurn(answers)];
    const writer = { probe: async (asked: unknown) => (asked === first ? open : second()) };
    const { journal, clock, context } = await journalOf(requestOf([]), [], { writer });
    const shown: string[] = [];
    const tools = { journal, clock, signal: context.signal, isCancelled: async () => isCancelled };
    const step = { ...reboot, gate: { probes: [first, probe], seconds } };
    const said = await waitAtGate(step, { ...tools, onResult: async () => {}, onWait: async (line) => void shown.push(line) });
    expect([said, clock.elapsedMs / 1000, shown.length]).toEqual([objection && expect.stringMatching(objection), waited, lines]);
  });
});

test.each([
  [{ needsReboot: false, other: true }, true],
  [{ needsReboot: true, other: false }, false],
  [{}, false],
  ['text', false],
  [null, false],
  [undefined, false],
])('after an installation that reports %j, a reboot is needless: %s', async (result, isNeedless) => {
  const rows = [row(0, { result: { needsReboot: false } }), row(1, { name: 'install', result })];
  const { journal } = await journalOf(requestOf([]), rows);
  expect(isStepNeedless({ ...reboot, onlyIf: { step: 'install', reports: 'needsReboot' } }, journal)).toBe(isNeedless);
});
