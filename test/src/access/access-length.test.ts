import { expect, test } from 'vitest';
import { accessMinutesOf } from '../../../src/access/access-length.ts';
import type { PlanDanger } from '../../../src/core/plans/plan.ts';
import { PLAN } from '../requests/samples.ts';

const steps = [3600, 7200].map((seconds) => ({ ...PLAN.steps[0]!, fixedAccess: { seconds } })) as never;
const risks = (...codes: PlanDanger['code'][]) => codes.map((code) => ({ code, says: '' }));

test('a plan gives access for as long as its longest step, and for more than any cap if that has no end', () => {
  expect(accessMinutesOf({ risks: risks('others-access'), steps })).toBe(120);
  expect(accessMinutesOf({ risks: risks('others-access', 'no-expiry'), steps })).toBeGreaterThan(100 * 365 * 24 * 60);
});
