import type { ClusterReader } from '../../../src/core/cluster.ts';
import { fewAtOnce } from '../../../src/core/slices.ts';

/**
 * The reader asks each thing once for a plan. What is begun here is there by the time it is needed, and whoever needs
 * it then also hears of its failure.
 */

/** What the checks of a node that leaves will ask for. */
export function readAheadToLeave(node: string, reader: ClusterReader): void {
  void Promise.allSettled([reader.ceph(), reader.nodeAddresses(node)]);
}

/** What the moves of its guests will ask for. */
export function readAheadToMove(node: string, reader: ClusterReader): void {
  const read = async () => {
    const [guests, nodes] = await Promise.all([reader.guests(), reader.nodes()]);
    const here = guests.filter((guest) => guest.node === node);
    const hasVms = here.some(({ status, type }) => type === 'qemu' && status !== 'stopped');
    await Promise.allSettled([
      fewAtOnce(here, (guest) => reader.guestDetail(guest)),
      fewAtOnce(hasVms ? nodes.filter(({ online }) => online) : [], ({ name }) => reader.movesConnections(name)),
    ]);
  };
  void Promise.allSettled([read()]);
}
