import { expect, test } from 'vitest';
import {
  guestsToSee,
  overrideVote,
  requestResource,
  sceneForAction,
  tallyVotes,
  targetResource,
} from '../../../src/access/policy-questions.ts';
import type { Vote } from '../../../src/core/plans/request.ts';
import { guest, PLAN, sample, vote } from '../requests/samples.ts';

const withCode = { factor: true };
const approves = (person: string, more: Partial<Vote> = {}) => vote(person, 'approve', more);

// biome-ignore format: this is a table
test.each<[string, Vote[], object]>([
  ['no vote counts for nothing', [], { approvals: {}, approvers: 0, confirmed: false, typed: false, secondFactor: false, proven: false }],
  ['an approval counts for each role of the approver', [approves('nina', { roles: ['admin', 'operator'] }), approves('oscar')], { approvals: { admin: 1, operator: 2 }, approvers: 2 }],
  ['a person counts once', [approves('nina'), approves('nina')], { approvals: { operator: 1 }, approvers: 1 }],
  ['the requester cannot approve', [approves('alice', withCode)], { approvers: 0, confirmed: false, secondFactor: false }],
  ['a denial is no approval', [vote('nina', 'deny')], { approvers: 0 }],
  ['a vote for another plan is left out', [approves('nina', { fingerprint: 'f0' }), vote('alice', 'confirm', { fingerprint: 'f0' })], { approvers: 0, confirmed: false }],
  ['the second factor is given if every approver has entered a code', [approves('nina', withCode), approves('oscar', withCode)], { secondFactor: true }],
  ['the code of one approver does not serve another', [approves('nina', withCode), approves('oscar')], { approvers: 2, secondFactor: false }],
  ['the requester’s code does not serve an approver', [vote('alice', 'confirm', withCode), approves('nina')], { secondFactor: false }],
  ['without approvers, the requester’s code counts', [vote('alice', 'confirm', withCode)], { confirmed: true, secondFactor: true }],
  ['only the requester confirms', [vote('nina', 'confirm', { typed: true })], { confirmed: false, typed: false }],
  ['an emergency override confirms', [vote('alice', 'break-glass', { typed: true })], { confirmed: true, typed: true, approvers: 0 }],
  ['the requester proves an account', [vote('alice', 'proof')], { proven: true, confirmed: false }],
  ['nobody proves it for the requester', [vote('nina', 'proof')], { proven: false }],
])('in the tally of Alice’s request, %s', (_, votes, tally) => {
  expect(tallyVotes(votes, 'alice', 'f1')).toMatchObject(tally);
});

test('an override counts only for the plan that it was given for', () => {
  const votes = [vote('oscar'), vote('alice', 'break-glass', { fingerprint: 'f0' })];
  expect(['f0', 'f1'].map((fingerprint) => overrideVote({ votes, fingerprint })?.person)).toEqual(['alice', undefined]);
});

test.each([
  ['alert.silence', true, false],
  ['alert.silence', false, true],
  ['ct.stop', true, true],
])('for %s, where only the config is read-only (%s), read-only mode holds: %s', (action, maySilence, holds) => {
  expect(sceneForAction({ readonly: true, maySilence } as never, action).readonly).toBe(holds);
});

test('policies judge the target of a plan by its own tags, not by those of another guest of the plan', () => {
  const guests = [guest(110), guest(103, { cluster: 'lab' }), guest(103, { tags: ['prod'], pool: 'data' })];
  expect(targetResource({ ...PLAN, guests })).toMatchObject({
    cluster: 'off',
    vmid: 103,
    tags: ['prod'],
    pool: 'data',
  });
});

test('a decider has to see every guest of a plan, except the copies that it makes', () => {
  const guests = [guest(103, { isNew: true }), guest(110), guest(900, { isNew: true }), guest(901, { isNew: true })];
  expect(guestsToSee({ ...PLAN, guests }).map(({ vmid }) => vmid)).toEqual([103, 110]);
});

test('a guest that joins a pool is decided on under the rules of both pools', () => {
  const { guests } = requestResource(sample({}, { guests: [guest(103, { pool: 'dev', joins: 'data' }), guest(110)] }));
  expect(guests?.map(({ vmid, pool }) => [vmid, pool])).toEqual([
    [103, 'dev'],
    [110, undefined],
    [103, 'data'],
  ]);
});
