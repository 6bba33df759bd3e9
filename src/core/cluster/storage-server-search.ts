import { unlessFailed } from '../failure.ts';
import { canonicalIp } from '../network/ip-addresses.ts';
import { asOptional } from '../waiting/bystanders.ts';
import { mapWithLimit } from '../waiting/slices.ts';
import type { ClusterReader, Guest, GuestDetail } from './cluster.ts';
import { reachableAddresses } from './networks.ts';
import { isHostOf } from './storage-servers.ts';
import { AGENTS_AT_ONCE, type AgentWays, askAgentForAddresses } from './vm-addresses.ts';

/** Finds the node or the guest that has the address or the name of a storage's server. */

export type HostOwner = { readonly node: string; readonly vmid?: undefined } | Pick<Guest, 'vmid' | 'name'>;

export interface HostSearch {
  readonly owners: ReadonlyMap<string, HostOwner>;
  /** The nodes and vmids whose addresses are all known. Any other may have one that was not found. */
  readonly known: ReadonlySet<string | number>;
}

interface Sources {
  readonly reader: ClusterReader;
  readonly nodes?: AgentWays['nodes'];
}

const ifReadable = <T>(read: () => Promise<T>) => unlessFailed(() => asOptional(read));

/**
 * The cheap ways come first, and the search ends as soon as every host has its owner.
 * With `suspects`, only the guests with these vmids are read.
 */
export async function searchHostOwners(
  hosts: readonly string[],
  sources: Sources,
  suspects?: readonly number[],
): Promise<HostSearch> {
  const { reader } = sources;
  const owners = new Map<string, HostOwner>();
  const known = new Set<string | number>();
  const isOpen = () => owners.size < hosts.length;
  const note = (owner: HostOwner, name: string, addresses: readonly (string | undefined)[]) => {
    for (const host of hosts) if (!owners.has(host) && isHostOf(host, name, addresses)) owners.set(host, owner);
  };

  const { members } = await reader.membership();
  await mapWithLimit(members, async ({ name, online, address }) => {
    const addresses = online ? await ifReadable(() => reader.nodeAddresses(name)) : undefined;
    note({ node: name }, name, [address, ...(addresses ?? [])]);
    if (members.length === 1) note({ node: name }, 'localhost', ['127.0.0.1', '::1']);
    if (addresses) known.add(name);
  });

  // A copy of the server has its name and address too, so a guest that runs comes first.
  const isStopped = ({ status }: Guest) => Number(status === 'stopped');
  const guests = (await reader.guests()).toSorted((a, b) => isStopped(a) - isStopped(b));
  for (const { vmid, name } of guests) note({ vmid, name }, name, []);
  if (hosts.every((host) => owners.has(host) || !canonicalIp(host))) return { owners, known };

  const isReadable = ({ node }: Guest) => members.some(({ name, online }) => online && name === node);
  const isSuspect = ({ vmid }: Guest) => suspects?.includes(vmid) ?? true;
  const readOne = (guest: Guest) => ifReadable(() => reader.guestDetailFromConfig(guest));
  const details = (await mapWithLimit(guests.filter(isSuspect).filter(isReadable), readOne)).flatMap(
    (detail) => detail ?? [],
  );
  const noteGuest = ({ vmid, name }: Guest, addresses: readonly string[]) => note({ vmid, name }, name, addresses);
  const noteFixed = (guest: GuestDetail) => noteGuest(guest, fixedAddresses(guest));
  const running = details.filter(({ status }) => status === 'running');
  running.forEach(noteFixed);
  const askInside = async (guest: GuestDetail) => {
    const addresses = isOpen() ? await readAddressesInside(guest, sources) : undefined;
    noteGuest(guest, addresses ?? []);
    if (addresses) known.add(guest.vmid);
  };
  await mapWithLimit(running, askInside, AGENTS_AT_ONCE);
  details.forEach(noteFixed);
  return { owners, known };
}

const fixedAddresses = ({ networks }: GuestDetail): string[] =>
  networks.flatMap(({ ip, ip6, linkDown }) => (linkDown ? [] : [ip, ip6].flatMap((cidr) => canonicalIp(cidr) ?? [])));

/** The addresses that a running guest's settings do not show. It is undefined if they cannot be read. */
async function readAddressesInside(guest: GuestDetail, sources: Sources): Promise<readonly string[] | undefined> {
  const unset = guest.networks.filter(({ ip, linkDown }) => !linkDown && !canonicalIp(ip));
  if (unset.length === 0) return [];
  if (guest.type === 'lxc') {
    const interfaces = await ifReadable(() => sources.reader.containerInterfaces(guest));
    return interfaces && unset.flatMap(({ name }) => reachableAddresses(interfaces, name));
  }
  const reported = await askAgentForAddresses(guest, sources);
  return 'value' in reported ? reported.value : undefined;
}
