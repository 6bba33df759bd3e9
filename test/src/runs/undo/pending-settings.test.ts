import { expect, test } from 'vitest';
import { settingsStep } from '../../../../src/core/operations/guest/settings.ts';
import type { ApiCall } from '../../../../src/core/plans/plan.ts';
import { isRevertOfStep } from '../../../../src/runs/undo/pending-settings.ts';
import { CT } from '../scripted.ts';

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
])('an approval of cores and swap covers dropping them with %j: %s', (more, isCovered) =>
  expect(isRevertOfStep(call(more), step)).toBe(isCovered),
);

test('an approval of cores and swap covers nothing if it cannot be undone', () =>
  expect(isRevertOfStep(call({}), { ...step, undo: [] })).toBe(false));
