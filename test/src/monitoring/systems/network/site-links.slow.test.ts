import { expect, test } from 'vitest';
import { NetworkDriver } from './network-driver.ts';
import { atThird, fine, NODES, pings } from './sample-answers.ts';

test('a cut between sites is told from a dead node and from a dead site', () => {
  const cluster = new NetworkDriver(NODES, {
    sites: [
      { name: 'Roubaix', nodes: ['n1', 'n2'] },
      { name: 'Lyon', nodes: ['n3', 'n4'] },
    ],
  });
  const silent = pings(() => 'silent');
  cluster.lives(2, pings(fine));
  cluster.offline = ['n3'];
  expect(cluster.lives(5, pings(atThird('silent')))).toEqual([]);
  expect(cluster.report('network')?.lines).toEqual([
    'Site link Roubaix–Lyon works: it is not why the cluster lost n3.',
  ]);
  cluster.offline = ['n3', 'n4'];
  expect(cluster.lives(5, (node, ...rest) => (node > 'n2' ? 0 : silent(node, ...rest)))).toEqual([]);
  expect(cluster.report('network')?.unknown?.[0]).toContain('the link or its nodes may be down');
  expect(cluster.lives(5, silent)).toEqual(['Site link CUT: Roubaix–Lyon']);
  expect(cluster.lives(5, () => 0)).toEqual([]);
  expect(cluster.lives(1, pings(fine))).toEqual(['Site link Roubaix–Lyon works again']);
});
