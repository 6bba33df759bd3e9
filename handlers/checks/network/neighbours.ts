import type { CheckContext } from '../../../src/core/changes/check.ts';
import type { Guest } from '../../../src/core/cluster/cluster.ts';
import { normalizeAddresses } from '../../../src/core/network/network-cards.ts';
import { mapWithLimit } from '../../../src/core/waiting/slices.ts';
import { answerOf, attempt } from '../../cluster/reading/attempt.ts';
import {
  type NetworkedGuest,
  type NetworkSources,
  networkedGuestOf,
  readNetworksAtOnce,
} from '../../guest/guest-networks.ts';

/** The networks of other guests, as far as they were read. */
export interface Neighbours {
  readonly read: readonly NetworkedGuest[];
  /** Their node is off, or did not answer. */
  readonly unreadable: readonly Guest[];
  /** How many were left out, since the cluster has too many. */
  readonly skipped: number;
}

/** Of those that the node program does not tell, only the first `most` are read: put the likeliest first. */
export async function readNeighbours(
  guests: readonly Guest[],
  most: number,
  sources: NetworkSources,
): Promise<Neighbours> {
  const { everything } = sources;
  const online = new Set((await everything.nodes()).filter((node) => node.online).map(({ name }) => name));
  const reachable = guests.filter(({ node }) => online.has(node));
  const known = new Map(await readNetworksAtOnce(reachable, sources));
  const untold = reachable.filter(({ vmid }) => !known.has(vmid));
  const asked = untold.slice(0, most);
  await mapWithLimit(asked, async (guest) => {
    const detail = answerOf(await attempt(() => everything.guestDetailFromConfig(guest)));
    if (detail) known.set(guest.vmid, networkedGuestOf(detail));
  });
  const offline = guests.filter(({ node }) => !online.has(node));
  return {
    read: reachable.flatMap(({ vmid }) => known.get(vmid) ?? []),
    unreadable: [...offline, ...asked.filter(({ vmid }) => !known.has(vmid))],
    skipped: untold.length - asked.length,
  };
}

/**
 * Reads every address of a node. Where its interfaces cannot be read, `whole` is false, and there is only the address
 * by which the cluster knows it.
 */
export async function readNodeAddresses(
  node: string,
  { everything }: Pick<CheckContext, 'everything'>,
): Promise<{ readonly addresses: readonly string[]; readonly whole: boolean }> {
  const [interfaces, { members }] = await Promise.all([
    attempt(() => everything.nodeAddresses(node)),
    everything.membership(),
  ]);
  const inCluster = members.find(({ name }) => name === node)?.address;
  if ('failed' in interfaces) return { addresses: normalizeAddresses([inCluster]), whole: false };
  return { addresses: normalizeAddresses([...interfaces.value, inCluster]), whole: true };
}

/** Without a node, HA chooses one, so every node must have the address. */
export async function nodeHasAddress(
  node: string | undefined,
  address: string,
  context: CheckContext,
): Promise<boolean> {
  const nodes = node === undefined ? (await context.everything.nodes()).map(({ name }) => name) : [node];
  const ofEachNode = await mapWithLimit(nodes, (name) => readNodeAddresses(name, context));
  return ofEachNode.every(({ addresses }) => addresses.includes(address));
}
