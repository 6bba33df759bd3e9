import { expect, test } from 'vitest';
import { refuseMoveToOtherCluster } from '../../../../src/chat/refusals/move-to-other-cluster.ts';

const NODES: Record<string, string[]> = { prod: ['virt1', 'both'], spare: ['virt2', 'both'], hidden: ['virt3'] };
const nodesOf = (cluster: string) => NODES[cluster]!.map((name) => ({ name }));
const parts = {
  clusters: new Map(Object.keys(NODES).map((name) => [name, { reader: () => ({ nodes: async () => nodesOf(name) }) }])),
  memories: { lastSeen: (name: string) => ({ nodes: nodesOf(name) }) },
  planning: { visibleClusters: () => ['prod', 'spare'] },
};

test.each([
  ['another cluster', 'spare', true],
  ['another cluster in capitals', 'SPARE', true],
  ['a node of another cluster', 'virt2', true],
  ['a node that this cluster has too', 'both', false],
  ['a cluster that the asker may not see', 'hidden', false],
  ['an unknown node', 'virt9', false],
])('a migration to %s (%s) names the way through a backup: %s', async (_, target, isRefused) => {
  const asked = {
    ask: {},
    cluster: 'prod',
    parsed: { command: { name: 'ct migrate' }, options: { vmid: 'wiki', target } },
  };
  const offers = await refuseMoveToOtherCluster(asked as never, parts as never).catch((error) => error.offers);
  expect(offers?.[0].options).toEqual(
    isRefused ? { vmid: 'wiki', backup: 'yes', aside: 'yes', cluster: 'prod' } : undefined,
  );
});

test.each([
  ['another command with a target', 'replication add', 'prod'],
  ['a migration in a cluster that the asker may not see', 'ct migrate', 'hidden'],
])('%s is left to its own refusal', async (_, name, cluster) => {
  const asked = { ask: {}, cluster, parsed: { command: { name }, options: { vmid: 'wiki', target: 'spare' } } };
  await expect(refuseMoveToOtherCluster(asked as never, parts as never)).resolves.toBeUndefined();
});
