import { expect, test } from 'vitest';
import { rebootStep, shutdownStep, startStep } from '../../../src/core/operations/guest/power.ts';
import { settingsStep } from '../../../src/core/operations/guest/settings.ts';
import { createSnapshotStep } from '../../../src/core/operations/snapshots.ts';
import type { PlannedStep } from '../../../src/core/plans/plan.ts';
import { outdates } from '../../../src/runs/queue.ts';
import { CT, move, requestOf, VM } from './scripted.ts';

const planOf = (steps: PlannedStep[], guest: object = {}) =>
  requestOf(steps, { guests: [{ ...CT, ...guest }] as never });
const [reboot, shutdown, snapshot] = [rebootStep(CT, 60), shutdownStep(CT, 60), createSnapshotStep(CT, 'a', '')];
const sets = (key: string) => settingsStep('sizes', CT, { [key]: 4 }, { [key]: 2 });

test.each<[string, boolean, PlannedStep[], PlannedStep, object?]>([
  ['a move before a snapshot', true, [move(CT, 'ovh2')], snapshot],
  ['a move there and back', false, [move(CT, 'ovh2'), move(CT, 'ovh1')], reboot],
  ['the move of another guest', false, [move(VM, 'ovh2')], reboot],
  ['a shutdown before a reboot', true, [shutdown], reboot],
  ['a shutdown before a resize', true, [shutdown], sets('cores')],
  ['a shutdown before a snapshot', false, [shutdown], snapshot],
  ['a shutdown and a start before a reboot', false, [shutdown, startStep(CT)], reboot],
  ['a reboot before a shutdown', false, [reboot], shutdown],
  ['a resize before a reboot', false, [sets('cores')], reboot],
  ['the same setting twice', true, [sets('cores')], sets('cores')],
  ['two different settings', false, [sets('cores')], sets('memory')],
  ['other tags', true, [], snapshot, { becomes: { tags: ['new'] } }],
])('%s outdates the later plan: %s', (_, isOutdated, earlier, later, guest = {}) => {
  expect(outdates(planOf(earlier, guest), planOf([later]))).toBe(isOutdated);
});
