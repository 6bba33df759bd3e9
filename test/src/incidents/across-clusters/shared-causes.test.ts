import { describe, expect, test } from 'vitest';
import { CLUSTERS, openMultiClusterAlerting } from '../several-clusters.ts';
import { offline, silent } from './sample-news.ts';

test('one cause in several clusters is known by the address of the server where only some clusters have its fingerprint', async () => {
  const site = await openMultiClusterAlerting({
    storage: (cluster) => ({ server: 'pbs', ...(cluster === 'a' && { fingerprint: 'AB' }) }),
  });
  await site.report(CLUSTERS, offline);
  expect(site.titles()).toEqual(['Storage NOT AVAILABLE (3 clusters)']);
});

describe('problems that only look alike are posted each', () => {
  test('a lost node here and one there', async () => {
    const site = await openMultiClusterAlerting();
    await site.report(['a', 'b'], () => ({
      kind: 'node-lost',
      severity: 'critical',
      incident: 'node/pve1',
      text: 'Node lost',
    }));
    expect([site.titles().length, site.pages.length]).toEqual([2, 2]);
  });

  test('storages on two servers that have the same private address', async () => {
    const site = await openMultiClusterAlerting({
      storage: (cluster) => ({ server: '192.168.1.9', fingerprint: cluster }),
    });
    await site.report(['a', 'b'], offline);
    expect(site.titles()).toHaveLength(2);
  });

  test('a server that dies after one cluster has missed it for an hour', async () => {
    const site = await openMultiClusterAlerting();
    await site.report(['a'], offline);
    await site.pass(60);
    await site.report(['b', 'c'], offline);
    expect(site.titles()).toEqual(['Storage NOT AVAILABLE', 'Storage NOT AVAILABLE (2 clusters)']);
  });

  test('a site that falls silent ten minutes after another', async () => {
    const site = await openMultiClusterAlerting();
    await site.report(['a'], silent(site.seconds()));
    await site.pass(10);
    await site.report(['b'], silent(site.seconds()));
    expect(site.titles()).toEqual(['NO ANSWER from a', 'NO ANSWER from b']);
  });
});
