import { describe, expect, test } from 'vitest';
import type { HaPlacement } from '../../../../src/core/cluster/cluster.ts';
import { planOf, refusalOf } from '../../../support/commands/call-command.ts';
import { anywhere } from '../../../support/commands/fake-cluster-reader.ts';
import { api, calls, managed, started } from '../managed-guests.ts';

test.each([
  [{ failback: 'yes' }, 'ovh1:2,ovh3:1'],
  [{ nodes: 'ovh1,ovh3' }, 'ovh1:2,ovh3:1'],
  [{ nodes: 'ovh1+ovh3,ovh4' }, 'ovh1:2,ovh3:2,ovh4:1'],
])('ha add ranks its nodes only where that is asked for: %o', async (options, nodes) => {
  const plan = await planOf('ha add', { vmid: '103', ...options }, api());
  expect(calls(plan)[1]).toMatchObject(['POST /cluster/ha/rules', { nodes }]);
});

describe('the plan for a guest that a rule keeps apart from others, or together with them', () => {
  const beside = (rule: Partial<HaPlacement>, other: Partial<HaPlacement> = {}) =>
    api((world) => {
      world.services = [started('ct:103', 'ovh1'), started('ct:117', 'ovh2')];
      world.homes = [
        { ...anywhere('ct:103'), ...rule },
        { ...anywhere('ct:117'), ...other },
      ];
    });
  const onOvh1 = { rule: 'its-own', nodes: [{ name: 'ovh1', priority: 1 }] };

  test('makes its nodes equal, since Proxmox refuses ranks, and says so', async () => {
    const plan = await planOf('ha set', { vmid: '103', nodes: 'ovh1,ovh3' }, beside({ apart: ['ct:117'] }));
    expect(calls(plan)).toMatchObject([['POST /cluster/ha/rules', { nodes: 'ovh1:1,ovh3:1' }]]);
    expect(plan.observations.map(({ label }) => label)).toContain('No node is preferred');
  });

  test('is refused where Proxmox would refuse the rule after the approval', async () => {
    const wish = { vmid: '103', nodes: 'ovh1' };
    expect((await refusalOf('ha set', wish, beside({ together: ['ct:117'] }, onOvh1))).why).toContain('only one rule');
    expect((await refusalOf('ha set', wish, beside({ apart: ['ct:117'] }, onOvh1))).why).toContain('has only ovh1');
  });
});

test('ha set leaves a rule that others share to them', async () => {
  const plan = await planOf('ha set', { vmid: '103', nodes: 'ovh1', strict: 'yes' }, managed('ct:117'));
  expect(calls(plan)).toMatchObject([
    ['PUT /cluster/ha/rules/web', { resources: 'ct:117', nodes: 'ovh1:2,ovh3:1' }],
    ['POST /cluster/ha/rules', { rule: 'home-103', resources: 'ct:103', nodes: 'ovh1:1' }],
  ]);
  expect(plan.steps[0]?.undo).toMatchObject([{ call: { params: { resources: 'ct:103,ct:117' } } }]);
});
