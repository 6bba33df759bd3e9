import { expect, test, vi } from 'vitest';
import type { ClusterConnection } from '../../../src/core/cluster/cluster.ts';
import type { TaskFilter } from '../../../src/core/cluster/tasks.ts';
import { readOwnTasks, withoutJournaledTasks } from '../../../src/restart/unknown-tasks.ts';
import { storeWith } from './scripted-store.ts';

test.each([
  ['has its task', { state: 'intent', sent: 1, upid: 'a' }, [], ['b']],
  ['lost its answer', { state: 'intent', sent: 1 }, [], ['b']],
  ['lost two answers', { state: 'in-doubt', sent: 2, endedAt: 5000 }, [], []],
  ['was sent again after a failed task', { state: 'intent', sent: 1, upid: 'b' }, [{ at: 0, body: { upid: 'a' } }], []],
  ['ended earlier without a task', { state: 'done', sent: 1, endedAt: 5000 }, [], ['a', 'b']],
  ['began later', { state: 'intent', sent: 1, startedAt: 30_000 }, [], ['a', 'b']],
])('a step that %s explains only the tasks that it can have started', async (_, step, audit, unknown) => {
  const tasks = [
    { upid: 'a', at: 10_000 },
    { upid: 'b', at: 20_000 },
  ];
  const found = await withoutJournaledTasks(tasks, storeWith({}, [{ n: 0, startedAt: 0, ...step }], audit));
  expect(found.map(({ upid }) => upid)).toEqual(unknown);
});

test.each([
  ['on a node that is away', 'away', 'bot@pve!a', 1010, 0, 1],
  ['of another token', 'up', 'bot@pve!b', 1010, 0, 0],
  ['of the token before a rotation', 'up', 'bot@pve!a-gen2', 1010, 0, 1],
  ['from before the gap', 'up', 'bot@pve!a', 990, 0, 0],
  ['that only a fast clock puts into the gap', 'up', 'bot@pve!a', 1050, 60_000, 0],
  ['that only a slow clock puts before the gap', 'up', 'bot@pve!a', 950, -60_000, 1],
])('a task %s is counted rightly', async (_, node, who, starttime, aheadMs, count) => {
  const upid = `UPID:${node}:00000001:00000001:${starttime.toString(16).padStart(8, '0')}:vzstop:120:${who}:`;
  const nodes = async () => [
    { name: 'up', online: true },
    { name: 'away', online: false },
  ];
  const cluster = {
    reader: () => ({ tokenId: 'bot@pve!a', nodes, clockAheadMs: async () => aheadMs }),
    observe: async () => ({ via: 'up', data: [{ upid, node, starttime, type: 'vzstop' }] }),
  } as unknown as ClusterConnection;
  expect(await readOwnTasks(cluster, { from: 1_000_000, notBefore: 0 })).toHaveLength(count);
});

test('a change is found behind any number of downloads and of other users’ tasks', async () => {
  const task = (n: number, type: string, who: string) => ({
    upid: `UPID:up:${n.toString(16).padStart(8, '0')}:00000001:000003F2:${type}:120:${who}:`,
    who,
  });
  const many = (type: string, who: string) => Array.from({ length: 600 }, (_, n) => task(n, type, who));
  const change = task(0, 'vzstop', 'bot@pve!a');
  const all = [...many('vzsnapshot', 'root@pam'), ...many('pbs-download', 'bot@pve!a-gen2'), change];
  const tasks = vi.fn(async (_node: string, { user = '', skip = 0 }: TaskFilter) => {
    const page = all.filter(({ who }) => who.includes(user)).slice(skip, skip + 500);
    return { tasks: page, cutAt: page.length < 500 ? undefined : 1010 };
  });
  const nodes = async () => [{ name: 'up', online: true }];
  const cluster = {
    reader: () => ({ tokenId: 'bot@pve!a-gen2', nodes, tasks, clockAheadMs: async () => 0 }),
    observe: async () => ({ via: 'up', data: [] }),
  } as unknown as ClusterConnection;
  expect(await readOwnTasks(cluster, { from: 1_000_000, notBefore: 0 })).toEqual([
    { upid: change.upid, at: 1_010_000 },
  ]);
  expect(tasks).toHaveBeenCalledTimes(2);
});
