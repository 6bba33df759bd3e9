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

test.each<[string, object, number | undefined]>([
  ['the restore of a container', {}, 20],
  ['the restore of a VM', { type: 'qmrestore' }, 20],
  ['a restore with warnings', { status: 'WARNINGS: 1' }, 20],
  ['no restore that has failed', { status: 'command failed' }, 10],
  ['no restore that still runs', { status: undefined, endtime: undefined }, 10],
  ['no restore on another node', { node: 'pve3' }, 10],
  ['no restore of a guest without a replica', { id: '105' }, 10],
  ['no restore before the last one', { starttime: 8 }, 10],
  ['no backup', { type: 'vzdump' }, 10],
])('%s counts as an overwrite', (_, change, expected) => {
  const world = { ...blankWorldMemory(), replacedDisks: { 104: 10 } };
  world.syncs['104-0'] = { guest: 104, source: 'pve2', target: 'pve1', lastSync: 15, at: 15 };
  const data = [{ node: 'pve2', type: 'vzrestore', id: '104', starttime: 20, endtime: 25, status: 'OK', ...change }];
  runInOneGo(updateWorldMemory(world, { endpoint: '/cluster/tasks', status: 200, data, at: 30 } as Observation));
  expect(world.replacedDisks).toEqual({ 104: expected });
});
