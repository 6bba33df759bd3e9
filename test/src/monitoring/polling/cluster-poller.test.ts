import { expect, test } from 'vitest';
import { watching } from './calm-poller.ts';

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
