import { expect, test } from 'vitest';
import { watching } from './calm-poller.ts';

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
