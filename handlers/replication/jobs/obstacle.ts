import type { ClusterReader, GuestDetail, Node } from '../../../src/core/cluster/cluster.ts';
import type { Defaults } from '../../../src/core/site/house-rules.ts';
import { findByName } from '../../../src/core/text/find-by-name.ts';
import { awaitLater } from '../../../src/core/waiting/slices.ts';
import { answerOf, attempt } from '../../cluster/reading/attempt.ts';
import { checkReplicationRight } from '../../operations/token-rights.ts';
import { requireReplicableStorage, requireReplicationTarget, storagesToReplicate } from '../safeguards/new-job.ts';
import { assertNoOldDisks } from '../safeguards/newer-data.ts';

type Site = Pick<Defaults, 'ct'>;

export const configuredTargets = ({ ct }: Site, node: string): readonly string[] =>
  ct.replicateTo.filter((name) => name.toLowerCase() !== node.toLowerCase());

/** Takes the one planned before, else the first that is up. If all are off, it returns one, for the refusal to name. */
export function defaultReplicationTarget(site: Site, node: string, nodes: readonly Node[], planned?: string | null) {
  const targets = configuredTargets(site, node);
  const up = targets.filter((target) => findByName(nodes, target, ({ name }) => name)?.online !== false);
  return up.find((name) => name.toLowerCase() === planned?.toLowerCase()) ?? up[0] ?? targets[0];
}

/** Nothing speaks against a replica, but the bot's token may add none. */
export const ONLY_BY_HAND = 'The bot may not add replication: add it in Proxmox, Datacenter → Replication';

/**
 * Says why `replication add` would refuse this guest, so that nobody is offered that command. Without a target only
 * the guest's own node is checked.
 */
export async function whyCannotReplicate(
  guest: GuestDetail,
  target: string | undefined,
  reader: ClusterReader,
): Promise<string | undefined> {
  const what = `${guest.vmid} cannot be replicated`;
  const mayNever = await mayReplicateNowhere(reader);
  const rightChecked = mayNever ? undefined : awaitLater(checkReplicationRight({ everything: reader }, guest, what));
  const result = await attempt(async () => {
    const targets: string[] = [];
    if (target !== undefined)
      targets.push(requireReplicationTarget(await reader.nodes(), target, guest.node, what, 'target').name);
    const readSide = async (node: string) => ({ node, storages: await reader.storages(node) });
    const sides = await Promise.all([readSide(guest.node), ...targets.map(readSide)]);
    const [source] = sides;
    const storages = storagesToReplicate(guest, source.storages, what);
    for (const storage of storages) requireReplicableStorage(storage, sides, what, '');
    for (const node of targets) await assertNoOldDisks({ vmid: guest.vmid, node }, storages, reader, what);
    await rightChecked;
  });
  if ('failed' in result) return result.failed;
  return mayNever ? ONLY_BY_HAND : undefined;
}

async function mayReplicateNowhere(reader: ClusterReader): Promise<boolean> {
  const rights = answerOf(await attempt(() => reader.permissions()));
  if (!rights || rights.size === 0) return false;
  return [...rights.values()].every((held) => !held.has('VM.Replicate') && !held.has('Datastore.Allocate'));
}
