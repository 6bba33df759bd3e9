import { expect, test, vi } from 'vitest';
import type { ShownCard } from '../../../src/core/chat/chat.ts';
import type { ClusterConnection } from '../../../src/core/cluster/cluster.ts';
import type { TaskFilter } from '../../../src/core/cluster/tasks.ts';
import type { OutboxMessage, Store } from '../../../src/core/store/store.ts';
import { judgeOpenRequest } from '../../../src/restart/request-verdict.ts';
import { compareCard } from '../../../src/restart/shown-cards.ts';
import { readOwnTasks, withoutJournaledTasks } from '../../../src/restart/unknown-tasks.ts';

function storeWith(request: object, steps: readonly object[] = [], audit: readonly object[] = []): Store {
  const record = { id: 'r', state: 'running', fingerprint: 'f', votes: [], plan: { steps: [] }, ...request };
  return {
    request: async () => record,
    requests: async ({ states }: { states: string[] }) => (states.includes(record.state) ? [record] : []),
    steps: async () => steps,
    auditOf: async () => audit,
    hasTask: async (upid: string) => steps.some((step) => 'upid' in step && step.upid === upid),
  } as unknown as Store;
}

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

const typed = (stage: string, count?: number) => ({ decision: { id: 'r', stage, count } });
const WAITING = { state: 'waiting' };
const RUNNING = { startedAt: 1 };
// biome-ignore format: this is a table
test.each([
  ['a waiting request with its buttons', WAITING, { refs: ['r.deny.f'] }, [], 'agrees'],
  ['a waiting request with only Details', WAITING, { refs: ['r.details'] }, [], 'ended'],
  ['a waiting request that starts', WAITING, { isBusy: true }, [], 'further'],
  ['a waiting request that can only be cancelled since its approval', WAITING, { isBusy: true, refs: ['r.withdraw.f'] }, [], 'further'],
  ['a waiting request that is approved for later', { ...WAITING, plan: { at: {} } }, typed('approved'), [], 'voted'],
  ['a waiting request with one vote more', WAITING, typed('waiting', 1), [], 'voted'],
  ['a waiting request with the same votes', { ...WAITING, votes: [{}] }, typed('waiting', 1), [], 'agrees'],
  ['a waiting request that has ended, whatever its buttons', WAITING, { ...typed('ended'), refs: ['r.deny.f'] }, [], 'ended'],
  ['a run whose data show a later step', RUNNING, typed('running', 2), [], 'further'],
  ['a request that was just sent back', WAITING, { isBusy: true }, [{ kind: 'asks-again' }], 'agrees'],
  ['a run that still asks for approval', RUNNING, { refs: ['r.approve.f'] }, [], 'agrees'],
  ['a run at the same step', RUNNING, { isBusy: true, stepsDone: 1 }, [], 'agrees'],
  ['a run at a later step', RUNNING, { isBusy: true, stepsDone: 2 }, [], 'further'],
  ['a run with a result', RUNNING, {}, [], 'ended'],
  ['a run, without tone or progress', RUNNING, { isBusy: undefined }, [], 'unreadable'],
])('the card of %s is compared with the store', async (_, request, card, audit, evidence) => {
  const shown = { footer: '', refs: [], isBusy: false, stepsDone: undefined, ...card } as unknown as ShownCard;
  expect(await compareCard(shown, 'r', storeWith(request, [{ state: 'done' }, { state: 'intent' }], audit))).toBe(evidence);
});

test.each([
  [1, 'agrees'],
  [2, 'further'],
])(
  'an approval on the card of a request that was sent back, with %i of 2 versions delivered: %s',
  async (shows, evidence) => {
    const message = { card: typed('waiting'), shows, version: 2 } as OutboxMessage;
    const store = storeWith(WAITING, [], [{ kind: 'asks-again' }]);
    expect(await compareCard(typed('approved') as ShownCard, 'r', store, message)).toBe(evidence);
  },
);

// biome-ignore format: this is a table
test.each([
  [{ isGapLong: true }, 'goes-on'],
  [{ isProvenOlder: true }, 'closed'],
  [{ tasks: 'awaited' }, 'waits'],
  [{ tasks: 'given-up' }, 'closed'],
  [{ tasks: 'awaited', wouldRun: false }, 'goes-on'],
  [{ card: 'no-answer' }, 'goes-on'],
  [{ card: 'no-answer', isGapLong: true }, 'waits'],
  [{ card: 'no-answer', isProvenOlder: true }, 'waits'],
  [{ card: 'unreadable', isGapLong: true }, 'goes-on'],
  [{ card: 'unreadable', isGapLong: true, needsCard: true }, 'closed'],
  [{ card: 'unreadable', needsCard: true }, 'closed'],
] as const)('with %o an open request %s', (evidence, expected) => {
  const verdict = judgeOpenRequest({ isProvenOlder: false, isGapLong: false, wouldRun: true, needsCard: false, card: 'agrees', tasks: 'read', ...evidence });
  expect(typeof verdict === 'string' ? verdict : 'closed').toBe(expected);
});
