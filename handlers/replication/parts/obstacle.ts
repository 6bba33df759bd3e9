import type { ClusterReader, GuestDetail } from '../../../src/core/cluster.ts';
import type { Defaults } from '../../../src/core/defaults.ts';
import { begun } from '../../../src/core/slices.ts';
import { attempt } from '../../parts/guests.ts';
import { noOldDisks } from '../../parts/newer-data.ts';
import { replicates, storagesToCopy, targetNode } from '../../parts/replication-targets.ts';
import { mayReplicate } from '../../parts/token-rights.ts';

/** The node of the config to which a guest of this node is replicated. */
export const usualTarget = ({ ct }: Pick<Defaults, 'ct'>, node: string): string | undefined =>
  ct.replicateTo.find((name) => name !== node);

/** Why `replication add` would refuse this guest, so that nobody is offered that. Without a target only its own side counts. */
export async function obstacleToReplication(
  guest: GuestDetail,
  target: string | undefined,
  reader: ClusterReader,
): Promise<string | undefined> {
  const what = `${guest.vmid} cannot be replicated`;
  const allowed = begun(mayReplicate({ everything: reader }, guest, what));
  const tried = await attempt(async () => {
    const there =
      target === undefined ? [] : [targetNode(await reader.nodes(), target, guest.node, what, 'target').name];
    const sides = await Promise.all(
      [guest.node, ...there].map(async (node) => ({ node, storages: await reader.storages(node) })),
    );
    const storages = storagesToCopy(guest, sides[0]!.storages, what);
    for (const storage of storages) replicates(storage, sides, what, '');
    for (const node of there) await noOldDisks({ vmid: guest.vmid, node }, storages, reader, what);
    await allowed;
  });
  return 'failed' in tried ? tried.failed : undefined;
}
