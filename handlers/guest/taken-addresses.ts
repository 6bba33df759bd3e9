import { toMs } from '../../src/core/basics/time-units.ts';
import type { ClusterReader, Guest, GuestDetail } from '../../src/core/cluster/cluster.ts';
import { reachableAddresses } from '../../src/core/cluster/networks.ts';
import { AGENTS_AT_ONCE, askAgentForAddresses } from '../../src/core/cluster/vm-addresses.ts';
import type { PlanContext } from '../../src/core/commands/command.ts';
import { Failed } from '../../src/core/failure.ts';
import { canonicalIp } from '../../src/core/network/ip-addresses.ts';
import { asOptional, outsideDeadline } from '../../src/core/waiting/bystanders.ts';
import { mapWithLimit } from '../../src/core/waiting/slices.ts';
import { within } from '../../src/core/waiting/within.ts';
import { answerOf, attempt } from '../cluster/reading/attempt.ts';
import {
  asksForAddress,
  type NetworkedGuest,
  type NetworkSources,
  networkedGuestOf,
  readNetworksAtOnce,
} from './guest-networks.ts';
import type { RoutedAddresses } from './routed-addresses.ts';

/** This file reads which addresses guests and nodes have. It sees hidden guests too, so its answers are not for cards. */

export interface TakenAddresses {
  readonly byIp: ReadonlyMap<string, Guest>;
  /** The addresses that more than one guest has. */
  readonly shared: ReadonlySet<string>;
  readonly ofNodes: ReadonlySet<string>;
  readonly gateways: ReadonlySet<string>;
  /** Nodes on which a guest could not be read. */
  readonly unread: readonly string[];
  /** Nodes of which only the address in the cluster is known, although all were asked for. */
  readonly unreadInterfaces: readonly string[];
  /** The settings of the guests that were read. */
  readonly guests: readonly NetworkedGuest[];
  /** It is read only where a guest gets a new address. */
  readonly routed?: RoutedAddresses;
  /** So is what guest agents report. Root in a VM can claim any address, so these are only avoided and warned of. */
  readonly reported?: ReadonlyMap<string, Guest> | undefined;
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

/**
 * When a plan is made again with the same addresses, a node that was read for its approval and has only fallen silent
 * since is no reason to ask people again. This returns the other nodes among the `unread`.
 */
export async function withoutReadForApproval(
  unread: readonly string[],
  cidrs: readonly (string | undefined)[],
  { everything, previous }: Pick<PlanContext, 'everything' | 'previous'>,
): Promise<readonly string[]> {
  const approved = Object.values(previous?.intent ?? {});
  if (!previous || !cidrs.every((cidr) => cidr !== undefined && approved.includes(cidr))) return unread;
  const members = (await everything.nodes()).filter(({ online }) => online).map(({ name }) => name);
  const wasUnread = (node: string) => previous.risks.some(({ code }) => code === `addresses-unread:${node}`);
  return unread.filter((node) => !members.includes(node) || wasUnread(node));
}

/**
 * Reads the fixed addresses of every guest, running or not, and what containers got by DHCP. An address that follows
 * from a vmid needs no more. For any other, `thorough` adds pending settings and all interfaces of the nodes.
 */
export async function readTakenAddresses(sources: NetworkSources, thorough = false): Promise<TakenAddresses> {
  const { everything } = sources;
  const [guests, nodes] = await Promise.all([everything.guests(), everything.nodes()]);
  const onlineNodes = new Set(nodes.filter((node) => node.online).map((node) => node.name));
  const readGuests = async () => {
    const told = await readNetworksAtOnce(guests, sources);
    return mapWithLimit(guests, async (guest) => {
      if (!onlineNodes.has(guest.node) && !told.has(guest.vmid)) return { guest, read: 'unreachable' as const };
      return {
        guest,
        read: await asOptional(() => readGuestAddresses(guest, told.get(guest.vmid), everything, thorough)),
      };
    });
  };
  const [found, ofNodes] = await Promise.all([readGuests(), readAddressesOfNodes(thorough ? nodes : [], everything)]);
  const unread = new Set<string>();
  const byIp = new Map<string, Guest>();
  const shared = new Set<string>();
  const details: NetworkedGuest[] = [];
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

/** Whichever agents have not answered by then are passed over. */
const AGENTS_MS = toMs(4);

/** Asks the agents of the running VMs other than `ownVmid`, since an address that was set inside is in no config. */
export async function readReportedAddresses(
  { everything, nodes, silentAgents }: Pick<PlanContext, 'everything' | 'nodes' | 'silentAgents'>,
  ownVmid?: number,
): Promise<ReadonlyMap<string, Guest>> {
  const guests = await everything.guests();
  const vms = guests.filter(({ status, type, vmid }) => type === 'qemu' && status === 'running' && vmid !== ownVmid);
  // A few dead agents would use up the time, so those that are known are asked last.
  const silent = new Set(silentAgents());
  vms.sort((a, b) => Number(silent.has(a.vmid)) - Number(silent.has(b.vmid)));
  const reported = new Map<string, Guest>();
  let isLate = false;
  const askAgent = async (vm: GuestDetail) => {
    if (isLate) return;
    let question: ReturnType<ClusterReader['vmInterfaces']> | undefined;
    const reader = { vmInterfaces: () => (question = everything.vmInterfaces(vm)) };
    for (const ip of answerOf(await askAgentForAddresses(vm, { reader, nodes })) ?? []) reported.set(ip, vm);
    // A question that was given up still holds its worker.
    await Promise.allSettled([question]);
  };
  const askOnNode = async (ofNode: readonly Guest[]) => {
    const details = await mapWithLimit(ofNode, (vm) => attempt(() => everything.guestDetailFromConfig(vm)));
    const readable = details.flatMap((detail) => answerOf(detail) ?? []);
    await outsideDeadline(() => mapWithLimit(readable, askAgent, AGENTS_AT_ONCE));
  };
  await within(AGENTS_MS, Promise.all([...Map.groupBy(vms, ({ node }) => node).values()].map(askOnNode)));
  isLate = true;
  return new Map(reported);
}

/** A node may go down between two answers; a guest destroyed meanwhile has no address any more. */
async function readGuestAddresses(
  guest: Guest,
  told: NetworkedGuest | undefined,
  everything: ClusterReader,
  thorough: boolean,
) {
  try {
    const mayBePending = thorough && guest.status !== 'stopped';
    const askApi = () => (mayBePending ? everything.guestDetail(guest) : everything.guestDetailFromConfig(guest));
    const detail = told ?? networkedGuestOf(await askApi());
    const cards = [...detail.networks, ...(detail.nextNetworks ?? [])];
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
  guest: Guest & Pick<NetworkedGuest, 'networks'>,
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
