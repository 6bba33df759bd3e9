import { expect, test } from 'vitest';
import type { NodeUpdateIntent } from '../../../../handlers/node/update/intent.ts';
import {
  readTurnStates,
  turnStateLines,
  updateProgress,
} from '../../../../handlers/node/update/progress-and-failure.ts';
import type { Plan } from '../../../../src/core/plans/plan.ts';
import type { RunRecord } from '../../../../src/core/plans/request.ts';

const nodes = ['ovh1', 'ovh2'].map((node) => ({ node, packages: 5, rebootFor: ['kernel'], kernel: '6.17.4' }));
const plan = { intent: { nodes }, steps: [] } as unknown as Plan<NodeUpdateIntent>;

test.each([
  ['done', true, '5 packages updated, reboot still due'],
  ['failed', false, 'installation failed, no package was changed'],
  ['failed', true, 'installation failed half way, not rebooted'],
  ['in-doubt', true, 'result of the installation unknown, dpkg may still run'],
])(
  'the card of an update shows the state of each node after an installation ends as %s (touched: %s)',
  (state, touched, words) => {
    const steps = [{ name: 'install-ovh1', sent: 1, state, result: { touched, keptConfigs: [] } }];
    const states = readTurnStates(plan, { steps } as unknown as RunRecord);
    expect(turnStateLines(states)).toEqual([`ovh1: ${words}`, 'ovh2: not begun']);
  },
);

test('if a node did not come back, the card names the previous kernel, and offers to go on with the rest', () => {
  const run = { state: 'failed', steps: [{ name: 'reboot-ovh1', sent: 1, state: 'failed' }] };
  const { lines, offers } = updateProgress(plan, run as unknown as RunRecord);
  expect(lines).toContainEqual(expect.stringContaining('boot 6.17.4 from the boot menu of ovh1'));
  expect(offers).toMatchObject([{ label: 'Go on with the rest', options: { node: 'ovh1,ovh2' } }]);
});
