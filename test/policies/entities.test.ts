import { expect, test } from 'vitest';
import { contextFor, entitiesFor } from '../../policies/entities.ts';
import { expandRoles } from '../../policies/roles.ts';
import { NOTHING_APPROVED, type PolicyCircumstances, type PolicyQuestion } from '../../src/core/people/policy.ts';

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
  [{ id: 'al', roles: ['admin'], schedule: 'nightly' }, ['Automation nightly', [], { id: 'al' }]],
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
