import { setImmediate } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { configSchema } from '../../../../src/config/schema.ts';
import type { News, StoredMonitoring } from '../../../../src/core/alerts/news.ts';
import { makeLog } from '../../../../src/core/log.ts';
import { askInOrder } from '../../../../src/monitoring/polling/ask-in-order.ts';
import { ClusterPoller } from '../../../../src/monitoring/polling/cluster-poller.ts';
import { calmCluster, NOT_THERE } from '../../../support/fakes/healthy-cluster.ts';

/** A calm cluster but for the answers in `instead`, and a store that takes its time. */
function watching(nodes: number, instead: Record<string, unknown> = {}) {
  const calm = calmCluster({ nodes, guests: nodes, type: 'qemu' });
  const [asked, news, stored] = [[] as string[], [] as News[], [] as string[][]];
  let at = 1_790_000_000;
  const answer = (endpoint: string, data: unknown) => ({
    cluster: 'off',
    at,
    via: 'node1',
    endpoint,
    ...(data ? { status: 200, data } : { status: 500, error: NOT_THERE }),
  });
  const observe = async (endpoint: string) => {
    asked.push(endpoint);
    return answer(endpoint, instead[endpoint] ?? calm(endpoint, at));
  };
  const writing = Promise.withResolvers<void>();
  const saveMonitoring = async (_: string, { memory, untaken }: StoredMonitoring) => {
    writing.resolve();
    await setImmediate();
    stored.push([JSON.stringify(memory), JSON.stringify(untaken)]);
  };
  const poller = new ClusterPoller(
    'off',
    { observe, observeAllNodes: async () => [] } as never,
    {
      config: configSchema.parse({
        clusters: { off: { urls: ['https://127.0.0.1:1'], token: 'a@pve!b=c' } },
        people: {},
      }),
      store: {
        saveMonitoring,
        loadMonitoring: async () => undefined,
        incidents: async () => [],
        markNewsTaken: async () => undefined,
        setting: async () => undefined,
      },
      clock: { now: () => at * 1000 },
      log: makeLog('error'),
      onNews: async (_: string, told: News[]) => void news.push(...told),
    } as never,
  );
  const looks = (seconds = 60) => {
    at += seconds;
    return poller.poll();
  };
  return { poller, asked, news, stored, answer, looks, writing: writing.promise };
}

test('the first look at a hundred nodes reaches the data errors in the pool of the last one', async () => {
  const pool = { name: 'rpool', state: 'ONLINE', errors: '2 data errors, use -v for a list', children: [] };
  const { looks, news } = watching(100, { '/nodes/node100/disks/zfs/rpool': pool });
  await looks();
  expect(news).toMatchObject([{ kind: 'zfs-degraded', node: 'node100' }]);
});

test('no node is asked about replication until the look that finds the first job', async () => {
  const instead: Record<string, unknown> = { '/cluster/replication': [] };
  const { looks, asked } = watching(3, instead);
  await looks();
  asked.length = 0;
  await looks();
  expect(asked).not.toContain('/nodes/node3/replication');
  delete instead['/cluster/replication'];
  await looks();
  expect(asked).toContain('/nodes/node3/replication');
});

test('of sixty nodes only one whose job fails is asked between two runs, and all when they are due or a job changes', async () => {
  const job = { id: '102-0', guest: 102, target: 'node3', last_sync: 1, fail_count: 1, next_sync: 1_800_000_000 };
  const instead: Record<string, unknown> = { '/nodes/node2/replication': [job] };
  const { looks, asked } = watching(60, instead);
  const askedNext = async () => {
    await looks();
    return asked.splice(0).filter((endpoint) => /^\/nodes\/.*\/replication$/.test(endpoint)).length;
  };
  const counts: number[] = [];
  while (counts.length < 8) counts.push(await askedNext());
  expect(counts).toEqual([60, 60, 1, 1, 1, 1, 60, 1]);
  instead['/cluster/replication'] = [job];
  expect(await askedNext()).toBe(60);
});

test('all questions about the cluster are out before another node is tried, which may be one without quorum', async () => {
  const ha = '/cluster/ha/status/current';
  const { looks, asked } = watching(3, { [ha]: [{ type: 'quorum', quorate: 0 }] });
  await looks();
  expect(asked.lastIndexOf(ha)).toBeGreaterThan(asked.indexOf('/cluster/replication'));
});

test('the guests are listed afresh before a node that is back is asked which of them it runs', async () => {
  const nodes = [1, 2, 3].map((n) => ({ type: 'node', name: `node${n}`, online: Number(n < 3) }));
  const instead: Record<string, unknown> = { '/cluster/status': [{ type: 'cluster', quorate: 1 }, ...nodes] };
  const { looks, asked } = watching(3, instead);
  await looks();
  asked.length = 0;
  delete instead['/cluster/status'];
  await looks(10);
  expect(asked.filter((one) => /resources|netstat/.test(one))).toEqual(['/cluster/resources', '/nodes/node3/netstat']);
});

test('what is heard while the store writes is never stored as told without its news', async () => {
  const { poller, stored, answer, writing } = watching(3);
  const degraded = (name: string) =>
    poller.processWebhook(answer('/nodes/node1/disks/zfs', [{ name, health: 'DEGRADED' }]));
  await Promise.all([degraded('first'), writing.then(() => degraded('later'))]);
  expect(stored.map((pair) => pair.map((json) => json.includes('node1/later')))).toEqual([
    [false, false],
    [true, true],
  ]);
});

test('a node that hangs holds up no question to the others, and answers keep their order', async () => {
  const lastAsked = Promise.withResolvers<void>();
  const answers = askInOrder([1, 2, 3], async (node) => {
    if (node === 1) await lastAsked.promise;
    if (node === 3) lastAsked.resolve();
    return node;
  });
  expect(await Promise.all(answers)).toEqual([1, 2, 3]);
});
