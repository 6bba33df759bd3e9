import type { ClusterReader, NetworkCard } from '../../../src/core/cluster/cluster.ts';
import type { Subnet } from '../../../src/core/cluster/networks.ts';
import { areOnSameNetwork, connectedCards } from '../../../src/core/network/network-cards.ts';
import type { Defaults } from '../../../src/core/site/house-rules.ts';
import { mapWithLimit } from '../../../src/core/waiting/slices.ts';
import { answerOf, attempt } from '../../cluster/reading/attempt.ts';
import type { NetworkedGuest } from '../../guest/guest-networks.ts';
import { readLeasedAddresses } from '../../guest/taken-addresses.ts';

/** This file finds the networks that are known to lie behind one bridge and VLAN. */

/** The part of a plan's context that the checks of a network need, which `doctor` has too. */
export interface NetworkReaders {
  /** The guests that may be named. */
  readonly reader: Pick<ClusterReader, 'guests'>;
  readonly everything: ClusterReader;
  readonly defaults: Pick<Defaults, 'ct'>;
}

export interface NodeLink {
  readonly node: string;
  readonly bridge: string;
  readonly vlan: number | undefined;
}

export interface NeighbourCard {
  readonly guest: NetworkedGuest;
  readonly card: NetworkCard;
}

/** A few leases show the network of a DHCP server as well as all do. */
const MOST_LEASES_READ = 5;

export const findNeighbourCards = (
  guests: readonly NetworkedGuest[],
  { bridge, vlan }: NodeLink,
): readonly NeighbourCard[] =>
  guests.flatMap((guest) =>
    connectedCards(guest)
      .filter((card) => areOnSameNetwork(card, { name: '', bridge, tag: vlan }))
      .map((card) => ({ guest, card })),
  );

export function fixedSubnetsOf({ card }: NeighbourCard): readonly Subnet[] {
  const subnets = [
    { cidr: card.ip ?? '', gateway: card.gateway },
    { cidr: card.ip6 ?? '', gateway: card.gateway6 },
  ];
  return subnets.filter(({ cidr }) => cidr.includes('/'));
}

export async function readLeasedSubnets(
  neighbours: readonly NeighbourCard[],
  { everything }: NetworkReaders,
): Promise<readonly Subnet[]> {
  const asking = neighbours.filter(
    ({ guest, card }) => guest.type === 'lxc' && guest.status === 'running' && card.ip === 'dhcp',
  );
  const leases = await mapWithLimit(asking.slice(0, MOST_LEASES_READ), ({ guest, card }) =>
    attempt(() => readLeasedAddresses(guest, everything, [card])),
  );
  return leases.flatMap((lease) => answerOf(lease) ?? []).map((cidr) => ({ cidr }));
}

/** Reads the node's own addresses on the link, and the subnets of its vnet. Throws Failed if they cannot be read. */
export async function readConfiguredSubnets(
  { node, bridge, vlan = 1 }: NodeLink,
  { everything }: NetworkReaders,
): Promise<readonly Subnet[]> {
  const interfaces = await everything.nodeInterfaces(node);
  const own = interfaces.find(({ name }) => name === bridge);
  const parents = [bridge, ...(own?.ports ?? [])];
  const onLink = interfaces.filter(({ name, vlanOf }) => {
    if (name === bridge) return vlan === 1;
    // Proxmox names the bridge for one VLAN of a bridge that is not VLAN aware like this.
    return name === `${bridge}v${vlan}` || (vlanOf?.tag === vlan && parents.includes(vlanOf.parent));
  });
  const ofVnet = own?.type === 'vnet' && vlan === 1 ? await everything.vnetSubnets(bridge) : [];
  return [...ofVnet, ...onLink.flatMap(({ subnets }) => subnets)];
}
