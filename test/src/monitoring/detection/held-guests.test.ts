import { expect, test } from 'vitest';
import type { Observation } from '../../../../src/core/alerts/news.ts';
import { withHeldGuests } from '../../../../src/monitoring/detection/held-guests.ts';
import { blankWorldMemory } from '../../../../src/monitoring/detection/world.ts';

const KNOWN = { vmid: 101, type: 'qemu', name: 'erp', node: 'pve2', status: 'unknown', pool: 'prod' } as const;
const AS_BEFORE = { ...KNOWN, tags: 'a;b' };
const NODE = { type: 'node', node: 'pve1' };
const RESTORED = { vmid: 101, node: 'pve1', name: 'erp', status: 'stopped' };

// biome-ignore format: this is a table
test.each([
  ['a guest whose number is free is listed as before', [], AS_BEFORE, undefined],
  ['so is one that a restore has locked', [{ ...RESTORED, lock: 'create' }], AS_BEFORE, undefined],
  ['and one that it has left without a name', [{ ...RESTORED, name: 'VM 101' }], AS_BEFORE, undefined],
  ['a restored guest is listed where it is', [RESTORED], RESTORED, undefined],
  ['a guest that is missing after its restore is gone', [], undefined, 5],
])('%s', (_, rows, expected, releasedAt) => {
  const world = { ...blankWorldMemory(), guests: { 101: { ...KNOWN, tags: ['a', 'b'] } }, held: { 101: { node: 'pve2', releasedAt } } };
  const answer = { endpoint: '/cluster/resources', data: [NODE, ...rows] } as Observation;
  expect(withHeldGuests(world, answer).data).toEqual(expected ? [NODE, expected] : [NODE]);
});
