import { setImmediate } from 'node:timers/promises';
import { configSchema } from '../../../../src/config/schema.ts';
import type { News, StoredMonitoring } from '../../../../src/core/alerts/news.ts';
import { makeLog } from '../../../../src/core/log.ts';
import { ClusterPoller } from '../../../../src/monitoring/polling/cluster-poller.ts';
import { calmCluster, NOT_THERE } from '../../../support/fakes/healthy-cluster.ts';

/** A calm cluster but for the answers in `instead`, and a store that takes its time. */
export function watching(nodes: number, instead: Record<string, unknown> = {}) {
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
    { observe, observeAllNodes: async () => [], balancedAddresses: async () => new Map() } as never,
    {
      config: configSchema.parse({
        clusters: { off: { urls: ['https://127.0.0.1:1'], token: 'a@pve!b=c' } },
        people: {},
      }),
      store: {
        saveMonitoring,
        loadMonitoring: async () => undefined,
        keptRecords: async () => [],
        incidents: async () => [],
        markNewsTaken: async () => undefined,
        setting: async () => undefined,
        requests: async () => [],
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
