import { expect, test } from 'vitest';
import { type HaConfig, haArmingFrom, haPlacementsFrom, haSetupFrom } from '../../../../src/core/ha/ha-config.ts';
import { anywhere } from '../../../support/commands/fake-cluster-reader.ts';
import { has } from '../../../support/commands/outcomes.ts';

const EMPTY: HaConfig = { resources: [], rules: [], groups: [], nodes: ['a', 'b'] };
const RULE = { rule: 'home', type: 'node-affinity', nodes: 'a' } as const;
const groups = [{ group: 'g', nodes: 'a' }];

// biome-ignore format: this is a table
test.each<[string, number, Partial<HaConfig>, object]>([
  ['a group', 8, { groups, resources: [{ sid: 'vm:2', group: 'g' }, { sid: 'ct:1', group: 'g' }, { sid: 'ct:3' }] }, { kind: 'groups', rules: [{ guests: ['ct:1', 'vm:2'] }] }],
  ['a group without nodes or guests', 8, { groups: [{ group: 'g' }] }, { rules: [{ guests: [], unknown: has('"nodes"') }] }],
  ['a group that is left from the upgrade', 9, { groups }, { kind: 'migrating', rules: [] }],
  ['a rule', 9, { rules: [{ ...RULE, resources: 'ct:1' }] }, { kind: 'rules', rules: [{ name: 'home', failback: true }], unknown: undefined }],
  ['a conflict that concerns one guest', 9, { rules: [{ ...RULE, resources: 'ct:1', errors: true }] }, { rules: [{ unknown: has('conflict') }], unknown: undefined }],
  ['a rule that may concern any guest', 9, { rules: [RULE] }, { unknown: has('"resources"') }],
  ['a disabled rule that may concern any guest', 9, { rules: [{ ...RULE, disable: true }] }, { unknown: undefined }],
])('%s is read in Proxmox VE %i', (_, major, config, setup) => {
  expect(haSetupFrom({ ...EMPTY, ...config }, major)).toMatchObject(setup);
});

test('guests without a rule may run anywhere, and are listed by number', () => {
  const placements = haPlacementsFrom({ ...EMPTY, resources: [{ sid: 'ct:1000' }, { sid: 'ct:200' }] }, {});
  expect(placements).toEqual([anywhere('ct:200'), anywhere('ct:1000')]);
});

test('a guest is not its own rival', () => {
  const rule = { rule: 'r', type: 'resource-affinity', affinity: 'negative', resources: 'ct:1,ct:2' } as const;
  const config = { ...EMPTY, resources: [{ sid: 'ct:1' }], rules: [rule] };
  expect(haPlacementsFrom(config, {})).toMatchObject([{ apart: ['ct:2'] }]);
});

test.each([
  [undefined, undefined, 'armed'],
  ['armed', undefined, 'armed'],
  ['standby', undefined, 'armed'],
  ['disarming', 'ignore', 'ignore'],
  ['disarmed', 'freeze', 'freeze'],
  ['disarmed', undefined, 'freeze'],
  ['paused', 'ignore', 'unknown'],
])('fencing in the state %s and the mode %s counts as %s', (state, mode, arming) => {
  expect(haArmingFrom(state, mode)).toBe(arming);
});
