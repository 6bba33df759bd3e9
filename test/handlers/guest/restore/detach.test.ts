import { expect, test } from 'vitest';
import { planDetachStep } from '../../../../handlers/guest/restore/detach.ts';
import { RUN_MARKER } from '../../../../src/core/plans/plan.ts';
import { contextOf, failure, type Given, scenarioWith, ssh } from '../../../support/commands/scenario.ts';

const STEP = {
  step: { goesWith: 'restore', call: { verb: 'ct.detach', node: 'ovh1', args: { vmid: 900, marker: RUN_MARKER } } },
};
const plan = (type: 'lxc' | 'qemu', ...given: Given[]) =>
  planDetachStep({ node: 'ovh1', type, vmid: 900, name: 'copy' }, ['hookscript'], contextOf(scenarioWith(...given)));

// biome-ignore format: this is a table
test.each<[string, 'lxc' | 'qemu', object, ...Given[]]>([
  ['its node allows it', 'lxc', STEP, ssh({ dryRun: async () => null })],
  ['its node only misses the copy', 'lxc', STEP, ssh({ dryRun: async () => failure('not-found') })],
  ['its node refuses', 'lxc', { why: 'ovh1: timeout' }, ssh({ dryRun: async () => failure('refused') })],
  ['there is no node account', 'lxc', { why: 'the bot has no node account on ovh1' }],
  ['it is a VM', 'qemu', { why: 'only root can take it from a VM' }, ssh({ dryRun: async () => null })],
])('whether a copy loses its hook script if %s', async (_, type, expected, ...given) => {
  expect(await plan(type, ...given)).toMatchObject(expected);
});

test('a bug is not taken for a refusal of the node', async () => {
  await expect(plan('lxc', ssh({ dryRun: () => Promise.reject(new TypeError('bug')) }))).rejects.toThrow('bug');
});
