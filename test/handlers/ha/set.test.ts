import { describe, expect, test } from 'vitest';
import { goldenPlan, planOf, refusalOf } from '../../support/commands/call-command.ts';
import { anywhere } from '../../support/commands/fake-cluster-reader.ts';
import { api, calls, managed, says, started } from './managed-guests.ts';

describe('the plan to change where HA runs a guest', () => {
  test('ha set with nodes: and strict: changes the guest’s own rule, and prefers the first node', async () => {
    const plan = await planOf('ha set', { vmid: '103', nodes: 'ovh1', strict: 'yes' }, managed());
    expect(calls(plan)).toEqual([
      ['PUT /cluster/ha/rules/web', { type: 'node-affinity', resources: 'ct:103', nodes: 'ovh1:1', strict: '1' }],
    ]);
    const { text, file } = goldenPlan('ha set', plan);
    await expect(text).toMatchFileSnapshot(file);
    const ranked = await planOf('ha set', { vmid: '103', nodes: 'ovh3,ovh1', strict: 'yes' }, managed());
    expect(calls(ranked)[0]).toMatchObject(['PUT /cluster/ha/rules/web', { nodes: 'ovh3:2,ovh1:1', strict: '1' }]);
  });

  test('ha set with only state: changes no rule or group, and says what happens to the guest', async () => {
    const plan = await planOf('ha set', { vmid: '103', state: 'stopped' }, managed());
    expect(calls(plan)).toEqual([['PUT /cluster/ha/resources/ct%3A103', { state: 'stopped' }]]);
    expect(says(plan)).toContain('HA shuts the guest down now.');
    const withGroups = { ...managed(), setup: { kind: 'groups', rules: [] } } as const;
    expect(calls(await planOf('ha set', { vmid: '103', state: 'stopped' }, withGroups))).toEqual(calls(plan));
  });

  test('refuses what is so already, what is not under HA, and orders to a guest in error', async () => {
    const refusal = async (options: Record<string, string>, world = managed()) =>
      (await refusalOf('ha set', { vmid: '103', ...options }, world)).why;
    expect(await refusal({ nodes: 'ovh1,ovh3' })).toBe('HA has these settings already');
    expect(await refusal({})).toBe('The command names no setting');
    expect(await refusal({ nodes: 'any' }, api())).toBe('The guest is not under HA');
    const broken = managed();
    broken.services = [{ ...started('ct:103', 'ovh1'), state: 'error', crmState: 'error' }];
    expect(await refusal({ state: 'started' }, broken)).toContain('HA gave up on the guest');
  });
});

test.each([
  [{ state: 'disabled' }, { state: 'disabled' }],
  [{ failback: 'no' }, { failback: '0' }],
])('ha set %j gives a guest without a rule none', async (options, params) => {
  const world = { ...managed(), homes: [anywhere('ct:103')] };
  const plan = await planOf('ha set', { vmid: '103', ...options }, world);
  expect(calls(plan)).toEqual([[expect.stringContaining('PUT /cluster/ha/resources/'), params]]);
});

// biome-ignore format: this is a table
test.each<[string, boolean, Record<string, string>, string, boolean]>([
  ['keeps a strict rule strict', true, { nodes: 'ovh3,ovh1' }, 'ovh3, then ovh1, nowhere else', false],
  ['says what that means for one node', true, { nodes: 'ovh1' }, 'ovh1, nowhere else', true],
  ['loosens it with strict:no', true, { nodes: 'ovh1', strict: 'no' }, 'ovh1, then any other', false],
  ['drops it for any node', true, { nodes: 'any' }, 'any node', false],
  ['keeps a loose rule loose', false, { nodes: 'ovh1' }, 'ovh1, then any other', false],
])('on shared storage, ha set with nodes: %s', async (_, strict, options, home, isAlone) => {
  const world = managed();
  world.homes = world.homes!.map((one) => ({ ...one, strict }));
  for (const storages of Object.values(world.storages)) for (const one of storages) Object.assign(one, { shared: true });
  const plan = await planOf('ha set', { vmid: '103', ...options }, world);
  expect(plan.intent).toMatchObject({ home });
  expect(plan.observations.some(({ value }) => value.includes('cannot leave it for a drain'))).toBe(isAlone);
});
