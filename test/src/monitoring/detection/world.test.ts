import { expect, test } from 'vitest';
import type { Observation } from '../../../../src/core/alerts/news.ts';
import { runInOneGo } from '../../../../src/core/waiting/give-way.ts';
import { blankWorldMemory, updateWorldMemory } from '../../../../src/monitoring/detection/world.ts';

test('the last run of a job that the cluster no longer has does not count as a replica', () => {
  const world = blankWorldMemory();
  world.syncs['104-0'] = { guest: 104, target: 'pve1', lastSync: 5, at: 5 };
  const isRemovedAfter = (data: unknown, status = 200) => {
    runInOneGo(updateWorldMemory(world, { endpoint: '/cluster/replication', status, data, at: 9 } as Observation));
    return world.syncs['104-0']?.isRemoved;
  };
  expect(isRemovedAfter([], 500)).toBeUndefined();
  expect(isRemovedAfter([])).toBe(true);
  expect(isRemovedAfter([{ id: '104-0' }])).toBeUndefined();
});
