import { expect, test } from 'vitest';
import { haPlacementsFrom } from '../../../src/core/ha-config.ts';
import { HaGroupsAnswer, HaResourcesAnswer, HaRulesAnswer } from '../../../src/core/pve/answers/for-commands.ts';

const homes = (resources: unknown, rules: unknown = [], groups: unknown = []) =>
  haPlacementsFrom(
    {
      resources: HaResourcesAnswer.parse(resources),
      rules: HaRulesAnswer.parse(rules),
      groups: HaGroupsAnswer.parse(groups),
      nodes: [],
    },
    {},
  );

test('a rule that is switched off counts for nothing', () => {
  const rule = { rule: 'home', type: 'node-affinity', resources: 'ct:102', nodes: 'ovh1', strict: 1, disable: 1 };
  expect(homes([{ sid: 'ct:102' }], [rule])).toMatchObject([{ nodes: [], strict: false }]);
});

test('guests are together or apart by rules between them', () => {
  const between = (rule: string, affinity: string, resources: string) => ({
    ...{ rule, type: 'resource-affinity', affinity, resources },
  });
  const rules = [between('one', 'positive', 'ct:102,ct:103'), between('two', 'negative', 'vm:200,ct:102')];
  expect(homes([{ sid: 'ct:102' }], rules)).toMatchObject([{ together: ['ct:103'], apart: ['vm:200'] }]);
});

test('a group without failback, and a guest without it', () => {
  const group = { group: 'home', nodes: 'ovh1:1,ovh2', restricted: 0, nofailback: 1 };
  expect(homes([{ sid: 'ct:102', group: 'home' }], [], [group])).toMatchObject([
    { rule: 'home', nodes: [{ priority: 1 }, { name: 'ovh2', priority: 0 }], failback: false },
  ]);
  expect(homes([{ sid: 'ct:102', failback: 0 }])).toMatchObject([{ failback: false }]);
});
