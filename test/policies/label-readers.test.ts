import { expect, test } from 'vitest';
import { policiesEscaped, policiesReadingLabels, readsLabelChange } from '../../policies/label-readers.ts';
import type { GuestLabels } from '../../src/core/cluster/guests.ts';
import { forbid, only, permit, smallPolicies } from '../support/fakes/small-policies.ts';

type Labels = Partial<GuestLabels>;

function reads(text: string, before: Labels, after: Labels): boolean {
  const guest = { name: 'db', tags: [] };
  return policiesReadingLabels(smallPolicies({ mine: text })).some((policy) =>
    readsLabelChange(policy, { ...guest, ...before }, { ...guest, ...after }),
  );
}

const tags = (...names: string[]) => ({ tags: names });

test.each<[string, Labels, Labels, Labels]>([
  ['resource.tags.contains("a") && context.weekday == 3', {}, tags('a'), tags('b')],
  ['resource has tags && resource["tags"].contains("a")', {}, tags('a'), tags('b')],
  ['resource.tags.containsAll(["a", "b"])', {}, tags('a'), tags('c')],
  ['["a", "b"].containsAny(resource.sharedTags)', tags('a'), tags('a', 'b'), tags('a', 'c')],
  ['["a"].containsAll(resource.tags)', tags('b'), {}, tags('c')],
  ['resource.tags == ["a"]', tags('a', 'b'), tags('a'), tags('a', 'c')],
  ['resource.tags.isEmpty()', tags('a'), {}, tags('b')],
  ['resource.tags.contains(principal.id)', {}, tags('bob'), { name: 'x' }],
  ['resource.tags.contains(resource.name)', {}, tags('db'), tags('x')],
  ['{ of: resource }.of.tags.isEmpty()', {}, tags('a'), { pool: 'x' }],
  ['{ name: resource.tags }.name.contains("a")', {}, tags('a'), { pool: 'x' }],
  ['(if context.early then ["a"] else resource.tags).contains("a")', {}, tags('a'), { pool: 'x' }],
  ['context.riskCodes.contains("103:prod-tag")', {}, tags('Production'), tags('web')],
  ['resource has pool', { pool: 'a' }, {}, { pool: 'b' }],
  ['resource has pool && context.early && resource.pool == "a"', {}, { pool: 'a' }, { pool: 'b' }],
  ['resource has pool && resource.pool != "a"', { pool: 'b' }, {}, { pool: 'c' }],
  ['!(resource has pool) || resource.pool != "a"', {}, { pool: 'a' }, { pool: 'b' }],
  ['if resource has pool then resource.pool like "a*" else false', {}, { pool: 'ab' }, { pool: 'ba' }],
  ['resource.pools.contains("")', { pool: 'a' }, {}, { pool: 'b' }],
  ['resource.name like "*.prod"', {}, { name: 'db.prod' }, { name: 'db-prod' }],
  ['["a", "b"].contains(resource.name)', {}, { name: 'b' }, { name: 'c' }],
  ['resource.name == principal.id', {}, { name: 'bob' }, tags('a')],
])('%s reads the change from %j to %j, and not to %j', (condition, before, read, unread) => {
  for (const text of [forbid(`when { ${condition} }`), forbid(`unless { ${condition} }`)]) {
    const answers = [reads(text, before, read), reads(text, read, before), reads(text, before, unread)];
    expect(answers).toEqual([true, true, false]);
  }
});

test.each([
  'forbid (principal, action, resource is Node) when { resource.name like "pve*" };',
  'forbid (principal, action, resource == Cluster::"a") when { resource.name like "pve*" };',
  forbid('when { resource is Node && resource.name like "pve*" }'),
  forbid('when { resource.name like "pve*" }', only('cluster.see')),
])('the name of a guest is not read by %s', (text) => {
  expect(reads(text, {}, { name: 'pve-docs' })).toBe(false);
});

const ORIGINAL = { type: 'Guest', cluster: 'a', vmid: 117, name: 'db', node: 'n1', tags: [], protected: true } as const;

// biome-ignore format: this is a table
test.each<[string, boolean]>([
  [forbid('when { resource.protected }'), true],
  [forbid('unless { resource.protected }'), false],
  [forbid('when { context.weekday == 3 && resource.vmid == 117 }'), true],
  [forbid('when { resource.vmid == 120 }'), false],
  [forbid('when { resource.vmid == 130 } unless { context.typed }'), false],
  [forbid('when { resource.vmid >= 100 && resource.vmid <= 117 }'), true],
  [forbid('when { resource.vmid > 100 && resource.vmid < 131 }'), false],
  [forbid('when { resource.vmid < context.cores }'), true],
  [forbid('when { resource.node == "n1" }'), true],
  [forbid('when { resource.cluster == "a" }'), false],
  [forbid('when { resource.vmids.contains(117) }', only('approve')), true],
  [forbid('when { resource.requester == principal.id }', only('approve')), false],
  [forbid('when { resource == Guest::"a/117" }'), true],
  [forbid('when { resource != Guest::"a/117" }'), false],
  [forbid('when { [Guest::"a/117", Guest::"a/1"].contains(resource) }'), true],
  [forbid('when { resource in [Node::"a/n1"] }'), true],
  [forbid('when { resource is Guest in Cluster::"a" }'), false],
  ['forbid (principal, action, resource == Guest::"a/117");', true],
  ['forbid (principal, action, resource == Guest::"a/120");', false],
  ['forbid (principal, action, resource is Guest in Node::"a/n1");', true],
  ['forbid (principal, action, resource in Cluster::"a");', false],
  ['permit (principal, action, resource == Guest::"a/117");', false],
  [permit('when { resource.vmid >= 130 }'), true],
  [permit('unless { resource.protected }'), true],
])('the unprotected copy 130 on another node escapes %s: %s', (text, escapes) => {
  const resource = { ...ORIGINAL, vmid: 130, node: 'n2', protected: false };
  const escaped = policiesEscaped(ORIGINAL, { resource, types: ['lxc'], isCopy: true }, smallPolicies({ mine: text }));
  expect(escaped.length > 0).toBe(escapes);
});
