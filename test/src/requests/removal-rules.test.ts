import { expect, test } from 'vitest';
import { dequeueAccessStep } from '../../../handlers/ssh/grants/queue.ts';
import type { Plan } from '../../../src/core/plans/plan.ts';
import type { RequestRecord } from '../../../src/core/plans/request.ts';
import { revokesNonOperator } from '../../../src/requests/removal-rules.ts';
import { granted } from '../../support/commands/fake-access.ts';
import { teamWith } from '../access/team.ts';
import { PLAN, sample } from './samples.ts';

const steps = [dequeueAccessStep(granted(), { kind: 'grant', grant: granted() }, 'queue')];

test.each<[string, boolean, Partial<RequestRecord>, Partial<Plan>]>([
  ['revoke a viewer’s access to one guest', true, {}, {}],
  ['revoke all of it', true, {}, { intent: {}, target: { kind: 'person', id: 'vera', name: 'vera' } }],
  ['do so with account:keep', true, { options: { account: 'keep' } }, {}],
  ['also delete the account', false, { options: { account: 'remove' } }, {}],
  ['remove the person', false, { action: 'person.remove' }, {}],
  ['revoke an operator’s access', false, {}, { intent: { person: 'oscar' } }],
  ['revoke access whose holder is unknown', false, {}, { intent: {} }],
  ['change something else with it', false, {}, { steps: [...steps, ...PLAN.steps] }],
])('one operator may %s: %s', async (_, isAlone, more, plan) => {
  const request = sample({ action: 'ssh.revoke', ...more }, { intent: { person: 'vera' }, steps, ...plan });
  expect(await revokesNonOperator(request, teamWith())).toBe(isAlone);
});
