import { expect, test } from 'vitest';
import {
  appliesToAction,
  attributesRead,
  countedRoles,
  dependsOnResource,
  mayReadTime,
  mentionsOf,
} from '../../policies/inspect.ts';
import { on, parse } from './parsed-policies.ts';

/** What the bot reads from the text of a policy by itself. Where it reads too little, it asks Cedar too few questions. */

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
