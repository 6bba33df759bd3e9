import { expect, test } from 'vitest';
import type { ChangeCommand } from '../../src/core/command.ts';
import { describePlanChanges } from '../../src/requests/plan-changes.ts';
import { commandNamed, planOf } from '../support/views/call-command.ts';
import { fourNodes } from '../support/views/fake-cluster-reader.ts';

const create = commandNamed('ct create') as ChangeCommand;
const wanted = { hostname: 'newbie', node: 'ovh1' };
const before = await planOf('ct create', wanted, fourNodes());

test('what changed is said in the words that people have read', async () => {
  const bigger = await planOf('ct create', { ...wanted, disk: '16' }, fourNodes());
  expect(describePlanChanges(create, before, bigger)).toEqual(['16 GiB disk instead of 8 GiB disk']);
});

test('ages and free space are no change', () => {
  const later = { ...before, observations: [{ label: 'Free on local-zfs', value: '1 GiB' }] };
  expect(describePlanChanges(create, before, later)).toEqual([]);
});

test('what the card does not show is named by the plan', () => {
  const [first, ...steps] = before.steps;
  expect(describePlanChanges(create, before, { ...before, intent: { ...before.intent, keepCopies: 3 } })).toEqual([
    'new: keep copies 3',
  ]);
  expect(describePlanChanges(create, before, { ...before, steps })).toEqual([`no longer: ${first!.says}`]);
});
