import { expect, test } from 'vitest';
import { haSetupFrom } from '../../../src/core/ha/ha-config.ts';
import { HaRulesAnswer } from '../../../src/core/pve/answers/ha-config.ts';
import { goldenPlan, planOf } from '../../support/commands/call-command.ts';
import { calls, managed } from './managed-guests.ts';

test('ha remove takes a guest out of HA without stopping it', async () => {
  const plan = await planOf('ha remove', { vmid: '103' }, managed());
  expect(calls(plan)).toEqual([['DELETE /cluster/ha/resources/ct%3A103', {}]]);
  const { text, file } = goldenPlan('ha remove', plan);
  await expect(text).toMatchFileSnapshot(file);
});

const HOME = { rule: 'home', type: 'node-affinity', resources: 'ct:103', nodes: 'ovh1' };
const APART = { rule: 'apart', type: 'resource-affinity', resources: 'ct:103,ct:117', affinity: 'negative' };

test.each([
  ['each rule that the guest leaves', [HOME, APART], 'Leaves the HA rules: home, apart'],
  ['no rule of other guests', [HOME, { ...APART, resources: 'ct:110,ct:117' }], 'Leaves the HA rule: home'],
  ['no rule that is disabled', [{ ...APART, disable: 1 }], undefined],
  [
    'no rule with a guest that is hidden',
    [{ ...APART, resources: 'ct:103,ct:999' }],
    'Leaves the HA rule: (name hidden)',
  ],
])('ha remove names %s', async (_name, rules, line) => {
  const world = managed('ct:117');
  world.setup = haSetupFrom({ rules: HaRulesAnswer.parse(rules), resources: [], groups: [], nodes: [] }, 9);
  const { observations } = await planOf('ha remove', { vmid: '103' }, world);
  const fact = observations.find(({ stands }) => stands === 'in-summary');
  expect(fact && `${fact.label}: ${fact.value}`).toBe(line);
});
