import { describe, expect, test } from 'vitest';
import { preferencesAfter } from '../../../../handlers/checks/changes/ha-preferences.ts';
import type { PlanChange } from '../../../../src/core/changes/change.ts';
import { preferring } from '../../../support/commands/scenario.ts';
import { ha, haRule } from '../sample-changes.ts';

describe('the rule a has 103 and 110 on ovh1, b has 117 on ovh2, and a disabled one has 120', () => {
  const rules = [
    { name: 'a', guests: ['ct:103', 'vm:110'], ...preferring({ ovh1: 1 }) },
    { name: 'b', guests: ['ct:117'], ...preferring({ ovh2: 1 }) },
    { name: 'c', guests: ['ct:120'], ...preferring({ ovh4: 1 }), disabled: true },
  ];
  const home = preferring({ ovh3: 1 });
  const BEFORE = { 103: 'ovh1', 110: 'ovh1', 117: 'ovh2' };

  // biome-ignore format: this is a table
  test.each<[string, PlanChange, Record<number, string>]>([
    ['a change of a state changes no node', ha({ state: 'stopped' }), BEFORE],
    ['a guest joins another group', ha({ group: 'b' }), { ...BEFORE, 103: 'ovh2' }],
    ['a guest joins the disabled one', ha({ group: 'c' }), { ...BEFORE, 103: '' }],
    ['a rule gets other nodes', haRule({ name: 'a', home, vmids: undefined }), { 103: 'ovh3', 110: 'ovh3', 117: 'ovh2' }],
    ['a rule gets other guests', haRule({ name: 'a', home, vmids: [110, 150] }), { 110: 'ovh3', 117: 'ovh2', 150: 'ovh3' }],
    ['a rule names no nodes any more', haRule({ name: 'b', vmids: undefined }), { ...BEFORE, 117: '' }],
  ])('%s', (_, change, nodesOf) => {
    const after = [...preferencesAfter({ rules } as never, [change as never])];
    expect(Object.fromEntries(after.map(([vmid, { nodes }]) => [vmid, nodes.map(({ name }) => name).join()]))).toEqual(nodesOf);
  });
});
