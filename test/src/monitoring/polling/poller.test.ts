import { expect, test } from 'vitest';
import type { News, Observation, StoredMonitoring } from '../../../../src/core/alerts/news.ts';
import type { Clock } from '../../../../src/core/clock.ts';
import { Poller } from '../../../../src/monitoring/polling/poller.ts';
import { config, seen } from './one-cluster.ts';

/** Time passes as soon as everybody waits. */
function rushing(): Clock & { at: number } {
  const clock = {
    at: 1_800_000_000_000,
    now: () => clock.at,
    async wait(ms: number, signal?: AbortSignal) {
      await new Promise((resolve) => setImmediate(resolve));
      if (!signal?.aborted) clock.at += ms;
    },
  };
  return clock;
}

async function runs(
  answers: (endpoint: string, n: number, not?: readonly string[]) => Partial<Observation>,
  looks: number,
  backupServer: readonly object[] | undefined = undefined,
  webhook?: Observation,
) {
  const clock = rushing();
  const read: string[] = [];
  const kept: StoredMonitoring[] = [];
  const news: News[] = [];
  const asked: { endpoint: string; at: number }[] = [];
  let under = 0;
  const overlaps: string[] = [];
  let done = () => {};
  const enough = new Promise<void>((resolve) => (done = resolve));
  const poller: Poller = new Poller({
    config,
    clusters: new Map([
      [
        'off',
        {
          name: 'off',
          observeAllNodes: async () => [],
          balancedAddresses: async () => new Map(),
          async observe(endpoint: string, { not }: { not?: readonly string[] } = {}) {
            if (endpoint === '/cluster/status') {
              if (under > 0) overlaps.push(endpoint);
              if (webhook) await poller.hear(webhook);
              if (asked.filter((one) => one.endpoint === endpoint).length + 1 >= looks) done();
            }
            asked.push({ endpoint, at: clock.at });
            // It hangs, as without monitors, and must hold up no look.
            if (endpoint === '/cluster/ceph/status') await new Promise(() => undefined);
            under += 1;
            await new Promise((resolve) => setImmediate(resolve));
            under -= 1;
            return { ...seen(endpoint, []), at: clock.at / 1000, ...answers(endpoint, asked.length, not) };
          },
        } as never,
      ],
    ]),
    pbs: new Map([
      [
        'vault',
        {
          name: 'vault',
          observe: async () => [
            { ...seen('/nodes/localhost/tasks', backupServer, backupServer ? 200 : 0), via: 'pbs:vault' },
          ],
          read: async (endpoint: string) => {
            read.push(endpoint);
            return { ...seen(endpoint, [{ t: "sync datastore 'a' to 'offsite/b'" }]), via: 'pbs:vault' };
          },
          close: async () => undefined,
        },
      ],
    ]),
    store: {
      loadMonitoring: async () => undefined,
      keptRecords: async () => [],
      incidents: async () => [],
      saveMonitoring: async (_: string, stored: StoredMonitoring) => void kept.push(structuredClone(stored)),
      markNewsTaken: async () => undefined,
      setting: async () => undefined,
      requests: async () => [],
    } as never,
    clock,
    log: { error: () => undefined } as never,
    onNews: async (_, some) => void news.push(...some),
    onBroken: (error) => {
      throw error;
    },
  });
  poller.start();
  await enough;
  await poller.stop();
  return { asked, kept, news, overlaps, poller, read };
}

const healthy = (endpoint: string): Partial<Observation> =>
  endpoint === '/cluster/status'
    ? {
        data: [
          { type: 'cluster', quorate: 1, nodes: 1 },
          { type: 'node', name: 'ovh1', online: 1 },
        ],
      }
    : endpoint === '/cluster/ha/status/current'
      ? { data: [{ type: 'quorum', node: 'ovh1', quorate: 1 }] }
      : { data: endpoint === '/cluster/resources' ? [{ type: 'node', node: 'ovh1', status: 'online' }] : [] };

test('the poller looks every ten seconds or less, never twice at once, and writes its memory about once a minute', async () => {
  const { asked, kept, overlaps } = await runs(healthy, 40);
  const looks = asked.filter(({ endpoint }) => endpoint === '/cluster/status').map(({ at }) => at);
  const gaps = looks.slice(1).map((at, n) => at - looks[n]!);
  expect(Math.max(...gaps)).toBeLessThanOrEqual(10_000);
  expect(Math.min(...gaps)).toBeGreaterThanOrEqual(9_000);
  expect(overlaps).toEqual([]);
  const minutes = (looks.at(-1)! - looks[0]!) / 60_000;
  expect(kept.length).toBeGreaterThan(minutes - 2);
  expect(kept.length).toBeLessThan(minutes + 4);
});

test('a webhook has the cluster checked early, but at most every two seconds', async () => {
  const { asked } = await runs(healthy, 2, undefined, { ...seen('/hooks/pve/off', '{}'), via: 'webhook' });
  const [first, second] = asked.filter(({ endpoint }) => endpoint === '/cluster/status');
  expect(second!.at - first!.at).toBeCloseTo(2000);
});

test('the poller backs off from a cluster that does not answer; a backup server that is down is not a blind cluster', async () => {
  const dead = await runs(() => ({ status: 0, data: undefined, error: 'no route' }), 10);
  const looks = dead.asked.map(({ at }) => at);
  expect(new Set(dead.asked.map(({ endpoint }) => endpoint))).toEqual(new Set(['/cluster/status']));
  expect(looks.at(-1)! - looks.at(-2)!).toBeGreaterThan(20_000);
  expect(looks.at(-1)! - looks.at(-2)!).toBeLessThanOrEqual(30_000);
  expect(dead.news.map(({ kind }) => kind)).toContain('cluster-blind');
  const fine = await runs(healthy, 40);
  expect(fine.news.map(({ kind }) => kind)).not.toContain('cluster-blind');
});

test('the poller reads the log of a sync that failed on a backup server once', async () => {
  const upid = 'UPID:pbs1:000003A9:00000612:00000002:6B1A09F8:syncjob:offsite\\x3ab\\x3aa\\x3a\\x3as1:root@pam:';
  const { news, read } = await runs(healthy, 20, [{ upid, starttime: 1, endtime: 2, status: 'timeout' }]);
  expect(read.filter((one) => one.includes('/log'))).toEqual([
    `/nodes/localhost/tasks/${encodeURIComponent(upid)}/log?start=0&limit=5000`,
  ]);
  expect(news.filter(({ kind }) => kind === 'backup-sync-failed').at(-1)!.text).toContain('a to offsite/b');
});

test('the poller leaves a node that has quorum and yet tells a frozen past for one that tells the present', async () => {
  const ha = (node: string, timestamp: number) => [
    { type: 'quorum', node, quorate: 1 },
    { type: 'lrm', node: 'ovh2', status: 'ovh2 (active)', timestamp },
    { type: 'service', sid: 'ct:103', node: 'ovh2', state: 'started', request_state: 'started' },
  ];
  // As the real connection does, it goes on with the node that answered last.
  let first = 'ovh1';
  const frozen =
    (others: boolean) =>
    (endpoint: string, n: number, not: readonly string[] = []) => {
      if (not.includes('ovh1') && not.includes('ovh2')) return { status: 0, data: undefined };
      if (not.includes(first)) first = first === 'ovh1' ? 'ovh2' : 'ovh1';
      const timestamp = first === 'ovh1' || others ? 1 : n;
      return endpoint === '/cluster/ha/status/current'
        ? { via: first, data: ha(first, timestamp) }
        : { ...healthy(endpoint), via: first };
    };
  const switched = await runs(frozen(false), 40);
  expect(first).toBe('ovh2');
  expect(switched.news.map(({ kind }) => kind)).not.toContain('cluster-blind');
  const lost = await runs(frozen(true), 40);
  expect(lost.news.filter(({ kind }) => kind === 'cluster-blind')).toHaveLength(1);
});
