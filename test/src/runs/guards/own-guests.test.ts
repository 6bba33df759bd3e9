import { describe, expect, test } from 'vitest';
import { shutdownStep, startStep } from '../../../../src/core/operations/guest/power.ts';
import { nodePowerStep } from '../../../../src/core/operations/node/power.ts';
import { LEFT_ALONE } from '../../../../src/core/plans/own-work.ts';
import type { PlannedStep } from '../../../../src/core/plans/plan.ts';
import type { StoredStep } from '../../../../src/core/store/store.ts';
import { noteStoppedGuests, whyLeftAlone } from '../../../../src/runs/guards/own-guests.ts';
import type { SameGuestCheck } from '../../../../src/runs/guards/same-guest.ts';
import { CT, journalOf, move, note, requestOf, row, START, VM } from '../scripted.ts';

const reboot = nodePowerStep('ovh1', 'reboot', { starts: [103], goes: [103] });

describe('the last step is left out, or not', () => {
  const [away, home] = [move(CT, 'ovh2'), move({ ...CT, node: 'ovh2' }, 'ovh1')];
  const rebooted = { startedAt: START };
  type Found = { place?: string | null; hasStoppedAgain?: boolean };

  // biome-ignore format: this is a table
  test.each<[string, PlannedStep[], Partial<StoredStep>[], Found, RegExp | undefined]>([
    ['a guest is where it is to be started', [reboot, startStep(CT)], [rebooted], { place: 'ovh1' }, undefined],
    ['it cannot be found out where it is', [reboot, startStep(CT)], [rebooted], {}, undefined],
    ['it is gone', [reboot, startStep(CT)], [rebooted], { place: null }, /does not exist/],
    ['it was moved', [reboot, startStep(CT)], [rebooted], { place: 'ovh3' }, /moved to ovh3/],
    ['it was off before the reboot', [reboot, startStep(CT)], [rebooted, { result: LEFT_ALONE }], {}, /stopped it before/],
    ['it was stopped after the reboot', [reboot, note(), startStep(CT)], [rebooted], { hasStoppedAgain: true }, /stopped now/],
    ['the reboot was never sent', [reboot, startStep(CT)], [{ ...rebooted, sent: 0 }], { hasStoppedAgain: true }, undefined],
    ['its node does not start it', [reboot, startStep(VM)], [rebooted], { hasStoppedAgain: true }, undefined],
    ['it is to be shut down', [reboot, shutdownStep(CT, 60)], [rebooted], { hasStoppedAgain: true }, undefined],
    ['the step is about no guest', [note()], [], { place: null }, undefined],
    ['a guest is to be moved away', [away], [], { place: 'ovh1' }, undefined],
    ['somebody has moved it to its target', [away], [], { place: 'ovh2' }, /there already/],
    ['somebody has moved it elsewhere', [away], [], { place: 'ovh3' }, /moved to ovh3/],
    ['the run has moved it away', [away, home], [{}], { place: 'ovh2' }, undefined],
    ['it is home already', [away, home], [{}], { place: 'ovh1' }, undefined],
    ['somebody else had moved it away', [away, home], [{ sent: 0 }], { place: 'ovh2' }, /did not move it away/],
    ['somebody else had, and it is gone', [away, home], [{ sent: 0 }], { place: null }, /does not exist/],
    ['that was in another stage', [{ ...away, stage: 'ovh3' }, home], [{ sent: 0 }], { place: 'ovh2' }, undefined],
    ['the run has only stopped it before', [shutdownStep(CT, 60), away], [{ sent: 0 }], { place: 'ovh1' }, undefined],
    ['only its last move counts', [move(CT, 'ovh3'), away, home], [{ sent: 0 }, {}], { place: 'ovh2' }, undefined],
    ['only the last reboot counts', [reboot, reboot, startStep(CT)], [rebooted, { ...rebooted, sent: 0 }], { hasStoppedAgain: true }, undefined],
    ['it has an ordinary row', [reboot, startStep(CT)], [rebooted, { state: 'pending' }], {}, undefined],
    ['that was another guest', [move(VM, 'ovh2'), startStep(CT), home], [{ sent: 0 }], { place: 'ovh2' }, undefined],
  ])('%s', async (_, steps, rows, { place, hasStoppedAgain = false }, why) => {
    const request = requestOf(steps);
    const { journal } = await journalOf(request, rows.map((more, n) => row(n, more)));
    const sameGuest = { locateGuestOfStep: async () => place, hasStoppedAgain: async () => hasStoppedAgain };
    const said = await whyLeftAlone(steps.length - 1, request.plan, journal, sameGuest as unknown as SameGuestCheck);
    expect(said).toEqual(why && expect.stringMatching(why));
  });
});

test.each([
  ['is off', 'stopped', false, LEFT_ALONE],
  ['runs', 'running', false, undefined],
  ['was started again while the bot was away', 'running', true, {}],
  ['cannot be read after a restart of the bot', undefined, true, LEFT_ALONE],
])('before a reboot, what is noted for the start of a guest that %s', async (_, status, wasNoted, result) => {
  const request = requestOf([startStep(CT), reboot, startStep(CT), startStep(VM), move(CT, 'ovh2')]);
  const { journal } = await journalOf(request, wasNoted ? [row(2, { state: 'pending', result: LEFT_ALONE })] : []);
  const sameGuest = { noteStartBeforeReboot: async () => {}, readGuestOfStep: async () => status && { status } };
  await noteStoppedGuests(1, request.plan, journal, sameGuest as unknown as SameGuestCheck);
  expect(journal.rows.map((one) => [one.n, one.result])).toEqual(result ? [[2, result]] : []);
});

test.each([
  ['a reboot that takes it down', reboot, [1]],
  ['a reboot that takes no guest down', nodePowerStep('ovh1', 'reboot', {}), []],
  ['a step that is no reboot', note(), []],
])('the later start of a guest is prepared, or not, before %s', async (_, first, prepared) => {
  const request = requestOf([first, startStep(CT)]);
  const { journal } = await journalOf(request, []);
  const noted: number[] = [];
  const sameGuest = { noteStartBeforeReboot: async (n: number) => noted.push(n), readGuestOfStep: async () => {} };
  await noteStoppedGuests(0, request.plan, journal, sameGuest as unknown as SameGuestCheck);
  expect(noted).toEqual(prepared);
});
