import type { ClusterReader } from '../../../src/core/cluster/cluster.ts';
import { asOptional } from '../../../src/core/waiting/bystanders.ts';
import { mapWithLimit } from '../../../src/core/waiting/slices.ts';

/**
 * The reader asks each thing once for a plan. So a question that is begun here is answered by the time it is needed,
 * and the code that needs it then also gets its failure.
 */

/** Begins the questions that the checks will ask about a node that leaves. */
export function prefetchForNodeChecks(node: string, reader: ClusterReader): void {
  void Promise.allSettled([reader.ceph(), reader.nodeAddresses(node), reader.membership('each-node')]);
}

/** Begins the questions that planning the moves of its guests will ask. */
export function prefetchForDrainMoves(node: string, reader: ClusterReader): void {
  const read = async () => {
    const [guests, nodes] = await Promise.all([reader.guests(), reader.nodes()]);
    const guestsOfNode = guests.filter((guest) => guest.node === node);
    const hasVms = guestsOfNode.some(({ status, type }) => type === 'qemu' && status !== 'stopped');
    const up = nodes.filter(({ online }) => online);
    const readGuestsAndVersions = async () => {
      const details = await mapWithLimit(guestsOfNode, (guest) => reader.guestDetail(guest));
      // Such a guest can only go to a node whose version keeps its identity.
      if (details.some(({ pveIdentity }) => pveIdentity)) await mapWithLimit(up, ({ name }) => reader.node(name));
    };
    await Promise.allSettled([
      readGuestsAndVersions(),
      mapWithLimit(hasVms ? up : [], ({ name }) => reader.canMigrateConntrack(name)),
    ]);
  };
  void Promise.allSettled([asOptional(read)]);
}
