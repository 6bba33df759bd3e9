import { describe, expect, test } from 'vitest';
import { AnswerCache } from '../../policies/answer-cache.ts';
import { cedar } from '../../policies/cedar.ts';
import { GuestEquivalence } from '../../policies/guest-equivalence.ts';
import {
  appliesToAction,
  attributesRead,
  countedRoles,
  dependsOnResource,
  mayReadTime,
  mentionsOf,
} from '../../policies/inspect.ts';
import type { Policy } from '../../policies/read.ts';
import { expandRoles } from '../../policies/roles.ts';
import { splitPolicies } from '../../policies/split.ts';
import { remarksOnUnknownNames } from '../../policies/unknown-names.ts';
import type { PolicyQuestion, PolicyResource } from '../../src/core/people/policy.ts';

/** What the bot reads from the text of a policy by itself. Where it reads too little, it asks Cedar too few questions. */

function parse(condition = 'true', head = 'principal, action, resource') {
  const parsed = cedar().policyToJson(`forbid (${head}) when { ${condition} };`);
  if (parsed.type === 'failure') throw new Error(parsed.errors[0]?.message);
  return parsed.json;
}
const on = (resource: string) => parse('true', `principal, action, ${resource}`);
const policiesOf = (...all: Policy['json'][]) => all.map((json) => ({ json }) as Policy);

// biome-ignore format: this is a table
test.each([
  ['', []],
  [' // only; a comment\n\n', []],
  ['a;b;', [[1, 'a;'], [1, 'b;']]],
  ['// one\n\n// two\n  a\n// within;\n;\nb', [[4, 'a\n// within;\n;'], [7, 'b']]],
  ['a "x;//" ;\n"\\";" ;', [[1, 'a "x;//" ;'], [2, '"\\";" ;']]],
  ['"\\\\"; "\\\n;";', [[1, '"\\\\";'], [1, '"\\\n;";']]],
  ['1 / 2; "open; b', [[1, '1 / 2;'], [1, '"open;'], [1, 'b']]],
])('the file %j has the policies %j', (source, policies) => {
  expect(splitPolicies('f', source).map(({ line, text }) => [line, text])).toEqual(policies);
});

// biome-ignore format: this is a table
test.each([
  ['context.approvals.sre < 2 || context.approvals["a b"] < 1', ['sre', 'a b'], ['a b', 'approvals', 'sre'], false, false],
  ['resource.approvals.sre < 2', [], ['approvals', 'sre'], false, true],
  ['context.other.sre < context.approvers', [], ['approvers', 'other', 'sre'], false, false],
  ['context.a.approvals.sre < 1', [], ['a', 'approvals', 'sre'], false, false],
  ['resource has pool', [], ['pool'], false, true],
  ['context.approvals has sre', [], ['approvals', 'sre'], false, false],
  ['principal.id == "resource"', [], ['id'], false, false],
  ['context.weekday > 5', [], ['weekday'], true, false],
  ['context.minuteOfDay > 5', [], ['minuteOfDay'], true, false],
])('%s counts the roles %j and reads %j; the time: %s, the resource: %s', (condition, roles, attributes, time, resource) => {
  const policy = parse(condition);
  expect([countedRoles(policy), [...new Set(attributesRead(policy))].sort()]).toEqual([roles, attributes]);
  expect([mayReadTime(policy), dependsOnResource(policy)]).toEqual([time, resource]);
});

test.each([
  ['resource is Guest', false],
  ['resource is Guest in Cluster::"off"', true],
  ['resource in Cluster::"off"', true],
  ['resource == Guest::"off/103"', true],
])('a policy for %s depends on the resource: %s', (head, depends) => expect(dependsOnResource(on(head))).toBe(depends));

test.each([
  ['action', true],
  ['action == Action::"ct.stop"', true],
  ['action == Action::"ct.start"', false],
  ['action in Action::"changes"', true],
  ['action in [Action::"read", Action::"changes"]', true],
  ['action in [Action::"read", Action::"help"]', false],
])('a policy for %s applies to ct.stop: %s', (head, applies) => {
  expect(appliesToAction(parse('true', `principal, ${head}, resource`).action, new Set(['ct.stop', 'changes']))).toBe(
    applies,
  );
});

test('the values and entities that a policy names are found on either side, and in its head', () => {
  const condition =
    '"a" == resource.pool || ["b", "c"].contains(resource.pool) || resource.vmid > 100 || principal == Person::"ben"';
  const { texts, numbers, entities } = mentionsOf(parse(condition, 'principal == Person::"al", action, resource'));
  expect([texts('pool'), numbers('pool'), texts('vmid'), numbers('vmid'), texts('name')]).toEqual([
    ['a', 'b', 'c'],
    [],
    [],
    [100],
    [],
  ]);
  expect([entities('Person'), entities('Node')]).toEqual([['al', 'ben'], []]);
});

test.each([
  ['resource in Cluster::"off" || principal == Person::"al" || resource.cluster == "off"', []],
  ['resource in Cluster::"lab" || resource.cluster == "lab"', [/cluster lab, but there is only off$/]],
  ['resource.cluster == "lab"', [/cluster lab/]],
  ['resource == Guest::"a/103" || resource in Node::"b/ovh1"', [/cluster a,/, /cluster b,/]],
  ['principal == Person::"ben" || principal == Person::"slack:U1"', [/person ben/]],
  ['principal == Automation::"nightly"', [/automation nightly, but there is none$/]],
  ['context.effects.containsAny(["interrupts", "explodes"])', [/effect explodes/]],
])('the unknown names in %s', (condition, remarks) => {
  const found = remarksOnUnknownNames(parse(condition), { Cluster: ['off'], Person: ['al'], Automation: [] });
  expect(found).toEqual(remarks.map((remark) => expect.stringMatching(remark)));
});

test('a role has the roles of the roles that it includes, and the config only adds to the built-in ones', () => {
  const roles = expandRoles({ operator: { includes: ['a'] }, a: { includes: ['b'] }, b: { includes: ['a'] }, c: {} });
  expect(Object.fromEntries(roles)).toEqual({
    ...{
      viewer: ['viewer'],
      operator: ['operator', 'viewer', 'a', 'b'],
      admin: ['admin', 'operator', 'viewer', 'a', 'b'],
    },
    ...{ a: ['a', 'b'], b: ['b', 'a'], c: ['c'] },
  });
  expect(() => expandRoles({ a: { includes: ['viewer', 'z'] } })).toThrow('a includes z');
});

const guest = (more: object = {}) =>
  ({
    type: 'Guest',
    cluster: 'off',
    node: 'ovh1',
    vmid: 103,
    name: '',
    tags: [],
    protected: false,
    ...more,
  }) as PolicyResource;

test.each<[string, Policy['json'], object, boolean]>([
  ['nothing', parse(), { node: 'ovh2', vmid: 104, tags: ['prod'] }, false],
  ['nothing', parse(), { cluster: 'lab' }, true],
  ['nothing', parse(), { type: 'Node' }, true],
  ['tags', parse('resource.tags.contains("prod")'), { tags: ['prod'] }, true],
  ['tags', parse('resource.tags.contains("prod")'), { name: 'other' }, false],
  ['a node', on('resource in Node::"off/ovh3"'), { node: 'ovh2' }, true],
  ['a node', on('resource in Node::"off/ovh3"'), { vmid: 104 }, false],
  ['the other guest', on('resource == Guest::"off/104"'), { vmid: 104 }, true],
  ['a third guest', on('resource == Guest::"off/105"'), { vmid: 104 }, false],
])('where a policy names %s, a guest is told from another or not: %#', (_, policy, differs, isToldApart) => {
  const equivalence = new GuestEquivalence(policiesOf(parse(), policy));
  const [one, other] = [guest(), guest(differs)].map((resource) => JSON.stringify(equivalence.relevantPart(resource)));
  expect(one !== other).toBe(isToldApart);
});

test('only guests are reduced to what policies read', () => {
  const equivalence = new GuestEquivalence([]);
  const node = { type: 'Node', cluster: 'off', node: 'ovh1' } as const;
  expect([node, guest()].map((resource) => equivalence.relevantPart(resource))).toEqual([
    node,
    { type: 'Guest', cluster: 'off' },
  ]);
});

test.each([
  ['resource.protected', false, [false]],
  ['resource.protected', 'unknown', [true, false]],
  ['true', 'unknown', [true]],
])('with the condition %s, a protection that is %s is asked as %j', (condition, protection, asked) => {
  const variants = new GuestEquivalence(policiesOf(parse(condition))).variantsToAsk(guest({ protected: protection }));
  expect(variants).toEqual(asked.map((isProtected) => guest({ protected: isProtected })));
});

describe('an answer is used again', () => {
  const actions = ['guest.see', 'ct.show', 'ct.stop'].map((action) => ({ action, risk: 'read' as const }));
  const aboutStops = parse('resource.protected', 'principal, action == Action::"ct.stop", resource');
  const first = {
    person: { id: 'al', roles: ['viewer'] },
    action: 'guest.see',
    resource: guest(),
    context: { channel: 'a' },
  };

  test.each<[string, object, object, boolean]>([
    ['for another guest', {}, { resource: guest({ vmid: 104 }) }, true],
    ['for an equal person', {}, { person: { ...first.person } }, true],
    ['not for another person', {}, { person: { ...first.person, id: 'ben' } }, false],
    ['not for other roles', {}, { person: { ...first.person, roles: [] } }, false],
    ['not for a schedule of that name', {}, { person: { ...first.person, schedule: 'al' } }, false],
    ['not for another action', {}, { action: 'ct.show' }, false],
    ['not for another type', {}, { resource: guest({ type: 'Node' }) }, false],
    ['not in another channel', {}, { context: { channel: 'b' } }, false],
    ['not where a policy reads the resource', { action: 'ct.stop' }, {}, false],
  ])('%s', (_, both, second, isUsedAgain) => {
    const cache = new AnswerCache(policiesOf(parse(), aboutStops), actions);
    expect(cache.answer({ ...first, ...both } as unknown as PolicyQuestion, () => false)).toBe(false);
    expect(cache.answer({ ...first, ...both, ...second } as unknown as PolicyQuestion, () => true)).toBe(!isUsedAgain);
  });

  test.each([
    [256, true],
    [257, false],
  ])('after %i different questions: %s', (count, isUsedAgain) => {
    const cache = new AnswerCache([], actions);
    const inChannel = (channel: number) => ({ ...first, context: { channel } }) as unknown as PolicyQuestion;
    for (let channel = 0; channel < count; channel += 1) cache.answer(inChannel(channel), () => true);
    expect(cache.answer(inChannel(0), () => false)).toBe(isUsedAgain);
  });
});
