import { expect, test } from 'vitest';
import type { GuestLookup } from '../../../../src/core/cluster/guest-lookup.ts';
import { protectionStep, renameStep } from '../../../../src/core/operations/guest/config.ts';
import { shutdownStep, startStep } from '../../../../src/core/operations/guest/power.ts';
import { nodePowerStep } from '../../../../src/core/operations/node/power.ts';
import { createSnapshotStep } from '../../../../src/core/operations/snapshots.ts';
import type { PlannedStep } from '../../../../src/core/plans/plan.ts';
import { waitUntilListed } from '../../../../src/runs/steps/listed-guests.ts';
import { CT, failed, goldenSteps, inTurn, JumpingClock, move, VM } from '../scripted.ts';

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
