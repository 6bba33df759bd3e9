import { describe, expect, test } from 'vitest';
import { cedar } from '../../policies/cedar.ts';
import { contextFor, entitiesFor } from '../../policies/entities.ts';
import type { Policy } from '../../policies/read.ts';
import { expandRoles } from '../../policies/roles.ts';
import { SampleQuestions, schedulesNamedIn } from '../../policies/sample-questions.ts';
import type { SchemaAction } from '../../policies/schema.ts';
import { NOTHING_APPROVED, type PolicyCircumstances, type PolicyQuestion } from '../../src/core/policy.ts';

/** What Cedar is told of a question, and which questions the linter makes up. */

const roles = expandRoles({ sre: {} });
const uidOf = (uid: unknown) => Object.values(uid as object).join(' ');
const CLUSTER = ['Cluster off', [], { name: 'off' }];
const NODE = ['Node off/ovh1', ['Cluster off'], { name: 'ovh1', cluster: 'off' }];
const guest = { cluster: 'off', node: 'ovh1', vmid: 103, name: 'web', tags: ['a'], protected: false };
const request = {
  id: 'r1',
  requester: 'al',
  cluster: 'off',
  command: 'ct stop',
  action: 'ct.stop',
  risk: 'routine',
  person: '',
};
const guests = [
  { vmid: 1, pool: 'dev', tags: ['a', 'b'] },
  { vmid: 2, tags: ['a'] },
];

function entitiesOf(person: object, resource: object) {
  const entities = entitiesFor({ person, resource } as PolicyQuestion, roles);
  return entities.map(({ uid, parents, attrs }) => [uidOf(uid), parents.map(uidOf), attrs]);
}

// biome-ignore format: this is a table
test.each<[object, unknown[]]>([
  [{ type: 'Bot' }, [['Bot bascule', [], {}]]],
  [{ type: 'Cluster', cluster: 'off' }, [CLUSTER]],
  [{ type: 'Node', cluster: 'off', node: 'ovh1' }, [NODE, CLUSTER]],
  [{ type: 'Guest', ...guest }, [['Guest off/103', ['Node off/ovh1'], guest], NODE, CLUSTER]],
  [{ type: 'Guest', ...guest, pool: 'dev', protected: 'unknown' }, [['Guest off/103', ['Node off/ovh1'], { ...guest, pool: 'dev', protected: true }], NODE, CLUSTER]],
  [{ type: 'Request', ...request }, [['Request r1', ['Cluster off'], { ...request, vmids: [], pools: [], tags: [], sharedTags: [] }], CLUSTER]],
  [{ type: 'Request', ...request, guests }, [['Request r1', ['Cluster off'], { ...request, vmids: [1, 2], pools: ['dev', ''], tags: ['a', 'b'], sharedTags: ['a'] }], CLUSTER]],
])('a resource comes with all its ancestors: %#', (resource, entities) => {
  expect(entitiesOf({ id: 'al', roles: [] }, resource).slice(1)).toStrictEqual(entities);
});

test.each([
  [{ id: 'al', roles: ['operator', 'unknown'] }, ['Person al', ['Role operator', 'Role viewer'], { id: 'al' }]],
  [{ id: 'al', roles: ['admin'], automation: 'nightly' }, ['Automation nightly', [], { id: 'al' }]],
])('who asks has the roles that theirs include, unless it is a schedule: %#', (person, entity) => {
  expect(entitiesOf(person, { type: 'Bot' })[0]).toEqual(entity);
});

test('what a question does not say is zero or empty in its context', () => {
  const bare = { ...NOTHING_APPROVED, riskCodes: ['a'], approvals: { sre: 2 } } as unknown as PolicyCircumstances;
  const none = { cores: 0, memoryMiB: 0, diskGiB: 0, accessMinutes: 0 };
  const sizes = { cores: 1, memoryMiB: 2, diskGiB: 3, accessMinutes: 4 };
  const approvals = { sre: 2, constructor: 0 };
  expect(contextFor(bare, ['sre', 'constructor'])).toMatchObject({ ...none, riskCodes: ['a'], effects: [], approvals });
  expect(contextFor({ ...bare, sizes, effects: ['interrupts'] }, [])).toMatchObject({
    ...sizes,
    effects: ['interrupts'],
  });
});

describe('the questions of the linter', () => {
  const actions: SchemaAction[] = [
    { action: 'ct.stop', risk: 'disruptive', on: ['Guest', 'Node', 'Cluster'] },
    { action: 'approve', risk: 'control', on: ['Request'] },
    { action: 'help', risk: 'read', on: ['Bot'] },
  ];
  function parse(text: string) {
    const parsed = cedar().policyToJson(text);
    if (parsed.type === 'failure') throw new Error(parsed.errors[0]?.message);
    return parsed.json;
  }
  const nightly = parse(
    'permit (principal == Automation::"nightly", action == Action::"ct.stop", resource) when { context.riskCodes.contains("own") };',
  );

  /** Lists every value that stands at such a path in the questions about a policy. */
  function valuesAt(path: string, condition: string, head = 'principal, action, resource'): unknown[] {
    const policy = parse(`forbid (${head}) when { ${condition} };`);
    const samples = new SampleQuestions(policy, roles, actions, schedulesNamedIn([{ json: nightly } as Policy]));
    let values: unknown[] = Array.from({ length: 600 }, () => samples.next());
    for (const key of path.split('.'))
      values = values.flatMap((value) => (value as Record<string, unknown>)[key] ?? []);
    return [...new Set(values)].sort();
  }

  // biome-ignore format: this is a table
  test.each<[string, string, unknown[], string?]>([
    ['action', 'true', ['approve', 'ct.stop', 'help']],
    ['action', 'true', ['approve'], 'principal, action == Action::"approve", resource'],
    ['action', 'true', ['help'], 'principal, action == Action::"gone", resource'],
    ['resource.type', 'true', ['Bot', 'Cluster', 'Guest', 'Node', 'Request']],
    ['person.id', 'principal == Person::"al"', ['al', 'somebody']],
    ['person.roles', 'true', ['admin', 'operator', 'sre', 'viewer']],
    ['person.automation', 'true', [], 'principal is Person, action, resource'],
    ['person.automation', 'principal == Automation::"nightly"', ['nightly']],
    ['context.riskCodes', 'context.riskCodes.contains("x")', ['own', 'x'], 'principal is Automation, action, resource'],
    ['context.effects', 'context.effects.contains("x")', ['x']],
    ['resource.cluster', 'resource in Cluster::"a" || resource.cluster == "b" || resource in Node::"c/n"', ['a', 'a cluster', 'b', 'c']],
    ['resource.node', 'resource in Node::"c/n" || resource.node == "m"', ['m', 'n']],
    ['resource.vmid', 'resource == Guest::"c/103"', [103]],
    ['resource.vmid', 'resource.vmid > 200', [100, 199, 200, 201]],
    ['resource.name', 'resource.name == "x"', ['web', 'x']],
    ['resource.pool', 'resource.pool == "x"', ['x']],
    ['resource.tags', 'resource.tags.contains("x")', ['x']],
    ['resource.protected', 'true', [false, true]],
    ['resource.requester', 'resource.requester == "x"', ['another', 'somebody', 'x']],
    ['resource.command', 'resource.command == "x"', ['ct stop', 'x']],
    ['resource.action', 'resource.action == "x"', ['ct.stop', 'x']],
    ['resource.risk', 'resource.risk == "x"', ['disruptive', 'x']],
    ['resource.person', 'resource.person == "x"', ['', 'somebody', 'x']],
    ['resource.guests.vmid', 'resource.vmids.contains(200)', [100, 199, 200, 201]],
    ['resource.guests.pool', 'resource.pools.contains("x")', ['', 'x']],
    ['resource.guests.tags', 'resource.tags.contains("x") || resource.sharedTags.contains("y")', ['x', 'y']],
    ['context.platform', 'context.platform == "x"', ['slack', 'x']],
    ['context.channel', 'context.channel == "x"', ['C0', 'x']],
    ['context.reason', 'context.reason == "x"', ['', 'because', 'x']],
    ...['cores', 'memoryMiB', 'diskGiB', 'accessMinutes'].map((size): [string, string, unknown[]] => [`context.sizes.${size}`, `context.${size} > 5`, [0, 4, 5, 6]]),
    ['context.weekday', 'true', [1, 3, 6]],
    ['context.weekday', 'context.weekday == 7 || context.weekday == 1', [1, 2, 3, 6, 7]],
    ['context.minuteOfDay', 'context.minuteOfDay < 1439', [1438, 1439, 180, 720]],
    ['context.approvers', 'true', [0, 1, 2, 3]],
    ...['confirmed', 'typed', 'secondFactor', 'proven', 'readonly', 'early'].map((flag): [string, string, unknown[]] => [`context.${flag}`, 'true', [false, true]]),
  ])('%s, for the condition %s', (...[path, condition, values, head]) => expect(valuesAt(path, condition, head)).toEqual(values));
});
