import { expect, test } from 'vitest';
import { dequeueAccessStep } from '../../../handlers/ssh/grants/queue.ts';
import { recordStep } from '../../../src/core/operations/record.ts';
import type { Person } from '../../../src/core/people/person.ts';
import type { PolicyVerdict } from '../../../src/core/people/policy.ts';
import type { Json, Plan } from '../../../src/core/plans/plan.ts';
import type { RequestRecord, Vote } from '../../../src/core/plans/request.ts';
import { GRANT_RECORDS, REMOVAL_RECORDS } from '../../../src/core/store/kept-records.ts';
import {
  isAdminAloneWithRemoval,
  ownRemovalRefusal,
  personLosingAccess,
  revokesNonOperator,
  withSecondPerson,
} from '../../../src/requests/removal-rules.ts';
import { granted } from '../../support/commands/fake-access.ts';
import { teamWith } from '../access/team.ts';
import { approvals, PLAN, sample, vote } from './samples.ts';

const steps = [dequeueAccessStep(granted(), { kind: 'grant', grant: granted() }, 'queue')];

test.each<[string, boolean, Partial<RequestRecord>, Partial<Plan>]>([
  ['revoke a viewer’s access to one guest', true, {}, {}],
  ['revoke all of it', true, {}, { intent: {}, target: { kind: 'person', id: 'vera', name: 'vera' } }],
  ['do so with account:keep', true, { options: { account: 'keep' } }, {}],
  ['also delete the account', false, { options: { account: 'remove' } }, {}],
  ['delete an account with other keys', false, {}, { intent: { person: 'vera', deletesOtherKeys: true } }],
  ['remove the person', false, { action: 'person.remove' }, {}],
  ['revoke an operator’s access', false, {}, { intent: { person: 'oscar' } }],
  ['revoke access whose holder is unknown', false, {}, { intent: {} }],
  ['change something else with it', false, {}, { steps: [...steps, ...PLAN.steps] }],
])('one operator may %s: %s', async (_, isAlone, more, plan) => {
  const request = sample({ action: 'ssh.revoke', ...more }, { intent: { person: 'vera' }, steps, ...plan });
  expect(await revokesNonOperator(request, teamWith())).toBe(isAlone);
});

const { people } = teamWith();
const listed = (id: string) =>
  ({ ...people.configuredClickers.find((person) => person.id === id), accounts: people.accountsOf(id) }) as Person;
const removalOf = (person: string) => sample({ action: 'ssh.revoke' }, { intent: { person }, steps });

test.each([
  ['the admin removes the only operator', true, 'alice', 'oscar'],
  ['the admin removes a viewer, which the operator can approve', false, 'alice', 'vera'],
  ['the operator removes the only admin', false, 'oscar', 'alice'],
])('if %s, a confirmation is enough: %s', (_, isAlone, asker, holder) => {
  expect(isAdminAloneWithRemoval(removalOf(holder), listed(asker), people)).toBe(isAlone);
});

test.each([
  ['oscar', 'approve', 'oscar', false],
  ['oscar', 'deny', 'oscar', false],
  ['oscar', 'withdraw', 'oscar', false],
  ['oscar', 'run.cancel', 'oscar', false],
  ['oscar', 'deny', 'slack:UOSCAR', false],
  ['oscar', 'deny', 'discord:4242', false],
  ['oscar', 'deny', 'vera', true],
  ['oscar', 'request.see', 'oscar', true],
  ['alice', 'withdraw', 'alice', true],
])('%s may %s the removal of %s that Alice has asked for: %s', (person, action, holder, may) => {
  expect(ownRemovalRefusal(action, removalOf(holder), listed(person), people)?.answer).toBe(may ? undefined : 'denied');
});

test.each([
  ['an operator alone', 1, 'oscar', []],
  ['an operator with his own approval', 1, 'oscar', [vote('oscar')]],
  ['an operator with a colleague’s approval', 0, 'oscar', [vote('alice')]],
  ['an admin alone', 0, 'alice', []],
])('to lock out a higher role, %s needs %i more approvals than the policies ask for', (_, count, asker, votes) => {
  const plan: Plan = {
    ...PLAN,
    target: { kind: 'person', id: 'nina', name: 'nina' },
    risks: [{ code: 'higher-role', says: 'nina is an admin.' }],
  };
  const { needs } = withSecondPerson(
    { answer: 'allowed', needs: [], policies: [], why: '' },
    plan,
    listed(asker),
    votes,
  );
  expect(needs).toHaveLength(count);
});

const writes = (shelf: string, value: Json) =>
  recordStep({ shelf, key: 'vera', value }, null, { name: shelf, says: '' });
const [readmission, deletion] = [writes(REMOVAL_RECORDS, null), writes(GRANT_RECORDS, null)];
const lockout = writes(REMOVAL_RECORDS, { accounts: [] });
const aboutVera = (steps: Plan['steps'], more?: Partial<Plan>): Plan => ({
  ...PLAN,
  target: { kind: 'person', id: 'vera', name: 'vera' },
  steps,
  ...more,
});

test.each([
  ['only deletes records', 'vera', [deletion, deletion]],
  ['ends access and locks her out', 'vera', [...steps, lockout]],
  ['readmits her', undefined, [readmission]],
  ['readmits her among other deletions', undefined, [deletion, readmission]],
  ['deletes one note and writes another', undefined, [writes('kept', null), writes('kept', {})]],
])('whose access a plan ends that %s: %s', (_, person, planned) => {
  expect(personLosingAccess({ plan: aboutVera(planned) })).toBe(person);
});

const ALLOWED = { answer: 'allowed', needs: [], policies: [], why: '' } as const;
const warning = { code: 'others-access', says: '' } as const;

// biome-ignore format: this is a table
test.each<[string, Plan, Partial<PolicyVerdict>, Vote[], Partial<PolicyVerdict>]>([
  ['a readmission', aboutVera([deletion, readmission]), {}, [], { answer: 'needs', needs: [approvals()] }],
  ['a readmission that a colleague has only confirmed', aboutVera([readmission]), {}, [vote('alice', 'confirm')], { answer: 'needs', needs: [approvals()] }],
  ['a readmission that a colleague has approved', aboutVera([readmission]), {}, [vote('oscar', 'confirm'), vote('alice')], ALLOWED],
  ['a readmission that needs approvals anyway', aboutVera([readmission]), { answer: 'needs', needs: [{ kind: 'second-factor', of: 'approvers' }, approvals(2)] }, [], { needs: [{ kind: 'second-factor', of: 'approvers' }, approvals(2)] }],
  ['a readmission that needs only a second factor', aboutVera([readmission]), { answer: 'needs', needs: [{ kind: 'second-factor', of: 'approvers' }] }, [], { needs: [{ kind: 'second-factor', of: 'approvers' }, approvals()] }],
  ['a readmission that the policies deny', aboutVera([readmission]), { answer: 'denied' }, [], { answer: 'denied', needs: [] }],
  ['the lockout of a higher role, among other dangers', aboutVera([lockout], { risks: [warning, { code: 'higher-role', says: '' }] }), {}, [], { answer: 'needs', needs: [approvals()] }],
  ['the lockout of anybody else', aboutVera([deletion, lockout], { risks: [warning] }), {}, [], ALLOWED],
])('whether an operator needs a second person for %s', (_, plan, ofPolicies, votes, verdict) => {
  expect(withSecondPerson({ ...ALLOWED, ...ofPolicies }, plan, listed('oscar'), votes)).toMatchObject(verdict);
});
