import { expect, test } from 'vitest';
import type { DetectedNews } from '../../../../../src/core/alerts/news.ts';
import {
  noteLateReplication,
  returnedSendersToAsk,
  seeJobsOfReturnedNode,
} from '../../../../../src/monitoring/detectors/ha/late-replication.ts';
import type { HaContext, HaMemory } from '../../../../../src/monitoring/detectors/ha/memory.ts';

/** A full minute. The node `a` failed two minutes before, and is back since second 10. Its 103 is replicated to `b`. */
const T = 1_800_000_000;
const ENDPOINT = '/nodes/a/replication';

function returnedNode(): HaMemory {
  const earlyReturn = { at: T + 10, listedAt: {}, begun: [] };
  return {
    nodes: { a: { online: true, open: { noticedAt: T - 120, earlyReturn } as never } },
    services: { 'ct:103': { node: 'a', crm: 'fence', state: 'fence' } },
    failed: {},
    jobs: { '103-0': { guest: 103, target: 'b' } },
    replicas: { '103-0': { guest: 103, source: 'a', target: 'b', lastSync: T - 300, due: T - 60 } },
  };
}

const lists =
  (second: number, lastTry: number, status = 200) =>
  (memory: HaMemory) => {
    const job = {
      id: '103-0',
      guest: 103,
      source: 'a',
      target: 'b',
      last_sync: T - 300,
      last_try: T + lastTry,
      fail_count: 0,
    };
    seeJobsOfReturnedNode(memory, {
      cluster: 'off',
      via: 'b',
      endpoint: ENDPOINT,
      status,
      data: [job],
      at: T + second,
    });
  };

// biome-ignore format: this is a table
test.each<[string, boolean, number, (memory: HaMemory) => unknown]>([
  ['its job was seen to begin', true, 30, lists(20, 15)],
  ['its job had not begun, and no full minute has come since', false, 75, lists(65, -300)],
  ['a full minute has come since its job was last listed', true, 65, lists(55, -300)],
  ['the node did not list its job over a full minute', true, 75, lists(65, -300, 595)],
  ['it moves before the first full minute', false, 50, () => {}],
  ['its job is not due', false, 65, ({ replicas }) => Object.assign(replicas['103-0']!, { due: T + 600 })],
  ['its job is disabled', false, 65, ({ jobs }) => Object.assign(jobs['103-0']!, { disabled: true })],
  ['its job leads to another node than the move', false, 65, ({ replicas }) => Object.assign(replicas['103-0']!, { target: 'c' })],
  ['the node is still away', false, 65, ({ nodes }) => delete nodes['a']!.open!.earlyReturn],
])('if %s, the disk of a guest that HA moves is in doubt: %s', (_, isInDoubt, movedAt, happens) => {
  const memory = returnedNode();
  happens(memory);
  const reported: DetectedNews[] = [];
  const context = { memory, at: T + movedAt, world: { guests: {} }, report: (news: DetectedNews) => reported.push(news) };
  noteLateReplication(context as unknown as HaContext, 103, 'a', 'b');
  expect(reported).toMatchObject(isInDoubt ? [{ kind: 'disk-in-doubt', severity: 'error', node: 'b' }] : []);
  expect(memory.nodes['a']?.disksInDoubt).toEqual(isInDoubt ? [{ vmid: 103, node: 'b' }] : undefined);
});

test('the returned node is asked once in each poll, until its guests have left', () => {
  const memory = returnedNode();
  expect(returnedSendersToAsk(memory, T + 10)).toEqual([ENDPOINT]);
  lists(10, -300, 595)(memory);
  expect([11, 20].map((second) => returnedSendersToAsk(memory, T + second))).toEqual([[], [ENDPOINT]]);
  memory.services['ct:103']!.node = 'b';
  expect(returnedSendersToAsk(memory, T + 30)).toEqual([]);
});
