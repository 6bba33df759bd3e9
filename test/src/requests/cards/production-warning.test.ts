import { expect, test } from 'vitest';
import type { Plan } from '../../../../src/core/plans/plan.ts';
import { withFittingProductionWarning } from '../../../../src/requests/cards/production-warning.ts';
import { planOf } from '../../../support/commands/call-command.ts';
import { guest, hidden, scenarioWith } from '../../../support/commands/scenario.ts';

const PROD = { tags: ['prod'] };
const warningsOf = (plan: Plan, isReadByPolicy = false) =>
  withFittingProductionWarning(plan, isReadByPolicy)
    .risks.filter(({ code }) => code === 'prod-tag')
    .map(({ says }) => says);

test.each<[string, Record<string, string>, boolean]>([
  ['vm migrate', { vmid: '200', target: 'ovh1' }, false],
  ['ct resize', { vmid: '103', disk: '+2G' }, false],
  ['snapshot delete', { vmid: '103', snapshot: 'before-upgrade' }, false],
  ['replication remove', { job: '103-0' }, false],
  ['ct migrate', { vmid: '103' }, true],
  ['vm reboot', { vmid: '200' }, true],
  ['snapshot rollback', { vmid: '103', snapshot: 'before-upgrade' }, true],
])('%s %j warns of the tag prod: %s, and always if a policy reads it', async (command, options, isShown) => {
  const plan = await planOf(command, options, scenarioWith(guest(103, PROD), guest(200, PROD)).world);
  expect(warningsOf(plan).length > 0).toBe(isShown);
  expect(warningsOf(plan, true)).toContain('This guest is tagged prod, so people depend on it.');
});

test('the plan of a node counts the tagged guests that it interrupts, but no hidden ones', async () => {
  const given = [guest(103, PROD), guest(200, { ...PROD, node: 'ovh1' })];
  const drain = async (...more: typeof given) => {
    const { world, around } = scenarioWith(...given, ...more);
    return planOf('node drain', { node: 'ovh1', for: '4h' }, world, around);
  };
  expect(warningsOf(await drain())).toEqual([
    'This affects 1 guest tagged as production. The others with that tag are not interrupted.',
  ]);
  expect(warningsOf(await drain(), true)).toEqual(['This affects 2 guests tagged as production.']);
  expect(warningsOf(await drain(hidden(103)), true)).toEqual(['This affects guests tagged as production.']);
});
