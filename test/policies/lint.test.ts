import { expect, test } from 'vitest';
import { lint } from '../../policies/lint.ts';
import { forbid, permit, smallPolicies } from '../support/fakes/small-policies.ts';

/** What the linter says of one policy of a site, beside a few others. */

const remarksOn = (mine: string, others: Record<string, string> = {}) =>
  lint(smallPolicies({ ...others, mine }), {}).map(({ says }) => says);

const EVERYBODY = [expect.stringMatching(/^permits this to everybody/)];
const EVERYTHING = [expect.stringMatching(/^permits every change to everything/)];

test.each([
  ['(principal, action, resource)', EVERYBODY],
  ['(principal is Person, action == Action::"ct.start", resource)', EVERYBODY],
  ['(principal, action == Action::"approve", resource)', EVERYBODY],
  ['(principal, action in [Action::"read", Action::"changes"], resource)', EVERYBODY],
  ['(principal, action in [Action::"help", Action::"destructive"], resource)', EVERYBODY],
  ['(principal, action in Action::"read", resource)', []],
  ['(principal, action == Action::"help", resource)', []],
  ['(principal, action == Action::"whoami", resource)', []],
  ['(principal, action, resource) when { context.confirmed }', []],
  ['(principal in Role::"sre", action in Action::"changes", resource)', EVERYTHING],
  ['(principal in Role::"sre", action in Action::"destructive", resource is Guest)', EVERYTHING],
  ['(principal in Role::"sre", action in Action::"routine", resource)', []],
  ['(principal in Role::"sre", action in Action::"changes", resource in Cluster::"off")', []],
])('permit %s has limits or gets a remark', (rest, remarks) => expect(remarksOn(`permit ${rest};`)).toEqual(remarks));

const TOO_MANY = [expect.stringMatching(/^no approvals lift it: it wants more than 9,/)];

test.each([
  ['', []],
  ['unless { context.approvals.sre >= 9 }', []],
  ['unless { context.approvals.sre >= 10 }', TOO_MANY],
  ['unless { context.approvers >= 9 }', []],
  ['unless { context.approvers >= 10 }', TOO_MANY],
  ['when { context.channel == "C1" && context.weekday == 7 && context.approvers < 10 }', TOO_MANY],
  ['when { context.approvers >= 1 }', []],
])(
  'a forbid of all that is permitted %s asks for no more approvals than are counted, or gets a remark',
  (rest, says) => {
    expect(remarksOn(forbid(rest), { all: permit() })).toEqual(says);
  },
);

test('a permit is not lifted by approvals, however many it names', () => {
  expect(remarksOn(permit('when { context.approvers < 10 }'))).toEqual([]);
});

test('a forbid for guests whose names fit a pattern gets no remark', () => {
  expect(remarksOn(forbid('when { resource is Guest && resource.name like "db-*" }'), { all: permit() })).toEqual([]);
});

test('a remark says where its policy stands, and names are compared with those of the config', () => {
  const loaded = smallPolicies({ mine: permit('when { resource in Cluster::"lab" }') });
  expect(lint(loaded, { Cluster: ['off', 'home'] })).toEqual([
    { file: 'mine', line: 1, policy: 'mine', says: 'names the cluster lab, but there is only off, home' },
  ]);
  expect(lint(loaded, { Person: [] })).toEqual([]);
});
