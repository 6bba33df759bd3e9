import { expect, test } from 'vitest';
import { whyRecoveryIsNeedless } from '../../../../src/requests/plan-facts/needless-recovery.ts';

const members = [103, 110].map((vmid) => ({ target: { vmid, node: 'ovh2' } }));
const plan = { members, steps: [{}, { whileOff: { node: 'ovh2' } }] };
const on = (node: string, vmid: number, status = 'running') => ({ vmid, node, status });

// biome-ignore format: this is a table
test.each([
  ['nothing has changed', false, [on('ovh2', 103, 'unknown'), on('ovh2', 110, 'unknown'), on('ovh1', 117)], undefined],
  ['the node is back', true, [], 'ovh2 is back'],
  ['both guests run elsewhere', false, [on('ovh1', 103), on('ovh3', 110)], 'the guests run on another node now'],
  ['only one of them does', false, [on('ovh1', 103), on('ovh2', 110, 'unknown')], undefined],
  ['one has moved, but is stopped', false, [on('ovh1', 103), on('ovh3', 110, 'stopped')], undefined],
  ['the list still shows them as running on the lost node', false, [on('ovh2', 103), on('ovh2', 110)], undefined],
])('whether the recovery of two guests from ovh2 is needless, if %s', async (_, isBack, guests, why) => {
  const nodes = [{ name: 'ovh1', online: true }, { name: 'ovh2', online: isBack }];
  const reader = { nodes: async () => nodes, guests: async () => guests };
  expect(await whyRecoveryIsNeedless(plan as never, reader as never)).toBe(why);
});
