import { expect, test } from 'vitest';
import { startStep } from '../../../../src/core/operations/guest/power.ts';
import type { Plan } from '../../../../src/core/plans/plan.ts';
import { outgrownTargets } from '../../../../src/requests/changed-plans/as-approved.ts';
import { CT, VM } from '../../runs/scripted.ts';
import { PLAN } from '../samples.ts';

const [first, second] = [startStep(CT), startStep(VM)];
const removal = (steps: Plan['steps'], ...left: string[]): Plan => ({ ...PLAN, steps, intent: { left } });

test.each([
  ['the same', [], removal([first], 'a')],
  ['less', [], removal([])],
  ['a further step', ['103'], removal([first, second], 'a')],
  ['further access that it cannot end', ['103'], removal([first], 'a', 'b')],
])('where planning a removal again finds %s, the approved one may leave access in %j', (_, targets, now) => {
  expect(outgrownTargets(now, removal([first], 'a'))).toEqual(targets);
});
