import type { ClusterReader, GuestDetail } from '../../../src/core/cluster.ts';
import type { Defaults } from '../../../src/core/defaults.ts';
import { begun } from '../../../src/core/slices.ts';
import { attempt } from '../../parts/attempt.ts';
import { noOldDisks } from '../../parts/newer-data.ts';
import { replicates, storagesToCopy, targetNode } from '../../parts/replication-targets.ts';
import { mayReplicate } from '../../parts/token-rights.ts';

/** Returns the node to which the config replicates a guest of this node. */
export const usualTarget = ({ ct }: Pick<Defaults, 'ct'>, node: string): string | undefined =>
  ct.replicateTo.find((name) => name !== node);

/**
 * Says why `replication add` would refuse this guest, so that nobody is offered that command. Without a target only
 * the guest's own node is checked.
 */
export async function obstacleToReplication(
  guest: GuestDetail,
  target: string | undefined,
  reader: ClusterReader,
): Promise<string | undefined> {
  const what = `${guest.vmid} cannot be replicated`;
  const rightChecked = begun(mayReplicate({ everything: reader }, guest, what));
  const result = await attempt(async () => {
    const targets: string[] = [];
    if (target !== undefined) targets.push(targetNode(await reader.nodes(), target, guest.node, what, 'target').name);
    const readSide = async (node: string) => ({ node, storages: await reader.storages(node) });
    const sides = await Promise.all([readSide(guest.node), ...targets.map(readSide)]);
    const [source] = sides;
    const storages = storagesToCopy(guest, source.storages, what);
    for (const storage of storages) replicates(storage, sides, what, '');
    for (const node of targets) await noOldDisks({ vmid: guest.vmid, node }, storages, reader, what);
    await rightChecked;
  });
  if ('failed' in result) return result.failed;
  return undefined;
}
