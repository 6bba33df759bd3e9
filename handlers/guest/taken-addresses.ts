import type { ClusterReader, Guest, GuestDetail } from '../../src/core/cluster.ts';
import type { PlanContext } from '../../src/core/command.ts';
import { Failed } from '../../src/core/failure.ts';
import { type NetworkCard, setupAtNextStart } from '../../src/core/guests.ts';
import { canonicalIp } from '../../src/core/ip-addresses.ts';
import { reachableAddresses } from '../../src/core/networks.ts';
import { mapWithLimit } from '../../src/core/slices.ts';
import { answerOf, attempt } from '../cluster/reading/attempt.ts';
import type { RoutedAddresses } from './routed-addresses.ts';

/** This file reads which addresses guests and nodes have. It sees hidden guests too, so its answers are not for cards. */

export interface TakenAddresses {
  /** The guest that has each address. */
  readonly byIp: ReadonlyMap<string, Guest>;
  /** The addresses that more than one guest has. */
  readonly shared: ReadonlySet<string>;
  /** The addresses of the nodes. */
  readonly ofNodes: ReadonlySet<string>;
  /** The addresses that guests have as their gateway. */
  readonly gateways: ReadonlySet<string>;
  /** Nodes on which a guest could not be read. */
  readonly unread: readonly string[];
  /** Nodes of which only the address in the cluster is known, although all were asked for. */
  readonly unreadInterfaces: readonly string[];
  /** The settings of the guests that were read. */
  readonly guests: readonly GuestDetail[];
  /** It is read only for a new guest whose address does not follow from its vmid. */
  readonly routed?: RoutedAddresses;
}

export const NO_TAKEN_ADDRESSES: TakenAddresses = {
  byIp: new Map(),
  shared: new Set(),
  ofNodes: new Set(),
  gateways: new Set(),
  unread: [],
  unreadInterfaces: [],
  guests: [],
};

/** Whether the card gets an address from its network, by DHCP or SLAAC. */
export const asksForAddress = ({ ip, ip6 }: Pick<NetworkCard, 'ip' | 'ip6'>): boolean =>
  ip === 'dhcp' || ip6 === 'dhcp' || ip6 === 'auto';

/**
 * Reads the fixed addresses of every guest, running or not, and what containers got by DHCP. An address that follows
 * from a vmid needs no more. For any other, `thorough` adds pending settings and all interfaces of the nodes.
 */
export async function readTakenAddresses(
  { everything }: Pick<PlanContext, 'everything'>,
  thorough = false,
): Promise<TakenAddresses> {
  const [guests, nodes] = await Promise.all([everything.guests(), everything.nodes()]);
  const onlineNodes = new Set(nodes.filter((node) => node.online).map((node) => node.name));
  const unread = new Set(guests.filter((guest) => !onlineNodes.has(guest.node)).map((guest) => guest.node));
  const readable = guests.filter((guest) => onlineNodes.has(guest.node));
  const [found, ofNodes] = await Promise.all([
    mapWithLimit(readable, async (guest) => ({ guest, read: await readGuestAddresses(guest, everything, thorough) })),
    readAddressesOfNodes(thorough ? nodes : [], everything),
  ]);
  const byIp = new Map<string, Guest>();
  const shared = new Set<string>();
  const details: GuestDetail[] = [];
  for (const { guest, read } of found) {
    if (read === 'unreachable') unread.add(guest.node);
    if (typeof read === 'string') continue;
    details.push(read.detail);
    for (const ip of new Set(read.addresses)) {
      if (byIp.has(ip)) shared.add(ip);
      byIp.set(ip, guest);
    }
  }
  const routers = details.flatMap(({ networks }) => networks.flatMap(({ gateway, gateway6 }) => [gateway, gateway6]));
  const gateways = new Set(routers.flatMap((router) => canonicalIp(router) ?? []));
  return { byIp, shared, ...ofNodes, gateways, unread: [...unread].sort(), guests: details };
}

/** A node may go down between two answers; a guest destroyed meanwhile has no address any more. */
async function readGuestAddresses(guest: Guest, everything: ClusterReader, thorough: boolean) {
  try {
    const mayBePending = thorough && guest.status !== 'stopped';
    const detail = await (mayBePending ? everything.guestDetail(guest) : everything.guestDetailFromConfig(guest));
    const cards = [...detail.networks, ...setupAtNextStart(detail).networks];
    const written = cards.flatMap(({ ip, ip6 }) => [ip, ip6]);
    const readLeases = () => readLeasedAddresses(detail, everything);
    written.push(...(thorough ? await readLeases() : (answerOf(await attempt(readLeases)) ?? [])));
    return { detail, addresses: written.flatMap((cidr) => canonicalIp(cidr) ?? []) };
  } catch (error) {
    if (!(error instanceof Failed)) throw error;
    if (error.failure.kind === 'unavailable') return 'unreachable';
    if (error.failure.kind !== 'not-found') throw error;
    // A guest that has just moved is not found either.
    return !thorough || (await everything.vmidFree(guest.vmid)) ? 'gone' : 'unreachable';
  }
}

/** Reads what a running container got from its networks, with prefix lengths. Throws Failed if it cannot be read. */
export async function readLeasedAddresses(
  guest: GuestDetail,
  reader: Pick<ClusterReader, 'containerInterfaces'>,
  cards = guest.networks,
): Promise<readonly string[]> {
  const asking = cards.filter(asksForAddress);
  if (guest.type !== 'lxc' || guest.status !== 'running' || asking.length === 0) return [];
  const interfaces = await reader.containerInterfaces(guest);
  return asking.flatMap(({ name, ip, ip6 }) =>
    reachableAddresses(interfaces, name).filter((cidr) => asksForAddress(cidr.includes(':') ? { ip6 } : { ip })),
  );
}

export async function readAddressesOfNodes(
  nodes: readonly { readonly name: string; readonly online: boolean }[],
  everything: ClusterReader,
) {
  const [membership, answers] = await Promise.all([
    attempt(() => everything.membership()),
    mapWithLimit(nodes, async ({ name, online }) => ({
      name,
      addresses: online ? answerOf(await attempt(() => everything.nodeAddresses(name))) : undefined,
    })),
  ]);
  const inCluster = answerOf(membership)?.members.map(({ address }) => address) ?? [];
  const written = [...inCluster, ...answers.flatMap(({ addresses }) => addresses ?? [])];
  return {
    ofNodes: new Set(written.flatMap((address) => canonicalIp(address) ?? [])),
    unreadInterfaces: answers.filter(({ addresses }) => addresses === undefined).map(({ name }) => name),
  };
}
