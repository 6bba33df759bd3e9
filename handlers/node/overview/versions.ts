import type { ClusterReader, Node } from '../../../src/core/cluster/cluster.ts';
import { answerOf, attempt } from '../../cluster/reading/attempt.ts';
import { nodeState } from './list-card.ts';

/** Each node costs a call. Few clusters have more, and `node show` has the versions of any. */
const MOST_NODES = 32;

/** Nodes that run the same versions share a line, so the one that has missed an update stands out. */
export async function describeVersions(
  nodes: readonly Node[],
  reader: Pick<ClusterReader, 'node'>,
): Promise<readonly string[]> {
  if (nodes.length > MOST_NODES) return [];
  const up = nodes.filter((node) => nodeState(node) === 'up');
  const described = await Promise.all(
    up.map(async ({ name }) => {
      const { pveVersion = 'unknown', kernel = 'unknown' } = answerOf(await attempt(() => reader.node(name))) ?? {};
      return { name, says: `Proxmox VE ${pveVersion}, kernel ${kernel}` };
    }),
  );
  return [...Map.groupBy(described, ({ says }) => says)].map(
    ([says, same]) => `${same.map(({ name }) => name).join(', ')}: ${says}`,
  );
}
