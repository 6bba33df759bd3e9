import { expect, test } from 'vitest';
import { visibleClusterOf } from '../../../src/access/visible-cluster.ts';
import type { ClusterReader } from '../../../src/core/cluster/cluster.ts';
import { failureOf } from '../../support/fakes/failures.ts';

/** How people name a guest. */

const guests = [
  { vmid: 103, name: 'nutrition', type: 'lxc' },
  { vmid: 104, name: 'twin', type: 'lxc' },
  { vmid: 105, name: 'Twin', type: 'lxc' },
  { vmid: 201, name: 'docker-prod', type: 'qemu' },
];
const reader = visibleClusterOf(
  { name: 'off', guests: async () => guests, guestTemplates: async () => [] } as unknown as ClusterReader,
  () => true,
  () => true,
);

test.each([
  ['103', undefined, 103],
  [' NutriTion ', 'lxc', 103],
  ['docker-prod', 'qemu', 201],
] as const)('%j is found by number or name, whatever the case', async (wanted, type, vmid) => {
  expect((await reader.findGuest(wanted, type)).vmid).toBe(vmid);
});

test.each([
  ['nutritio', { kind: 'not-found', next: 'did you mean 103 nutrition?' }],
  ['zzzzzzzzzz', { kind: 'not-found', next: 'list them with {root}ct list' }],
  ['docker-prod', { kind: 'not-found', why: '201 docker-prod is a VM' }],
  ['twin', { kind: 'conflict', why: '104, 105 have that name' }],
])('%j is no container that is meant, and what could be is told', async (wanted, told) => {
  expect(await failureOf(reader.findGuest(wanted, 'lxc'))).toMatchObject(told);
});
