import { expect, test } from 'vitest';
import { waitUntilReady, withWaitForHa } from '../../../../handlers/node/return/wait-for-ha.ts';
import { startStep } from '../../../../src/core/operations/guest/power.ts';
import { judgedKept } from '../../../support/commands/set-aside.ts';

const GUEST = judgedKept().guest!;
const STEP = startStep(GUEST);

test('without guests of HA, a return waits briefly for the node alone', () => {
  expect(waitUntilReady('ovh2', [])).toEqual({ probe: expect.not.objectContaining({ arrive: [] }), seconds: 120 });
  expect(withWaitForHa(STEP, 'ovh2', [])).toBe(STEP);
});

test('its last step waits for each guest that HA moves back', () => {
  const { settle } = withWaitForHa(STEP, 'ovh2', [GUEST, { ...GUEST, vmid: 104 }]);
  expect(settle).toMatchObject({ probe: { node: 'ovh2', arrive: [103, 104] }, seconds: 70 * 60 });
});
