import { expect, test } from 'vitest';
import type { NodeUpdateIntent } from '../../../../handlers/node/update/intent.ts';
import { readTurnStates, turnStateLines } from '../../../../handlers/node/update/progress-and-failure.ts';
import type { Plan } from '../../../../src/core/plans/plan.ts';
import type { RunRecord } from '../../../../src/core/plans/request.ts';

const nodes = ['ovh1', 'ovh2'].map((node) => ({ node, packages: 5, rebootFor: ['kernel'] }));
const plan = { intent: { nodes }, steps: [] } as unknown as Plan<NodeUpdateIntent>;

test.each([
  ['done', true, '5 packages updated, reboot still due'],
  ['failed', false, 'installation failed, no package was changed'],
  ['failed', true, 'installation failed half way, not rebooted'],
  ['in-doubt', true, 'result of the installation unknown, dpkg may still run'],
])('each node has its line after an installation ends as %s (touched: %s)', (state, touched, words) => {
  const steps = [{ name: 'install-ovh1', sent: 1, state, result: { touched, keptConfigs: [] } }];
  const states = readTurnStates(plan, { steps } as unknown as RunRecord);
  expect(turnStateLines(states)).toEqual([`ovh1: ${words}`, 'ovh2: not begun']);
});
