import type { ClusterReader, GuestDetail } from '../../src/core/cluster/cluster.ts';
import { readAgentAddresses } from '../../src/core/cluster/vm-addresses.ts';
import type { PlanContext } from '../../src/core/commands/command.ts';
import { canonicalIp, type IpFamily } from '../../src/core/network/ip-addresses.ts';
import { answerOf, attempt } from '../cluster/reading/attempt.ts';
import { asksForAddress } from './guest-networks.ts';
import { readLeasedAddresses, readTakenAddresses } from './taken-addresses.ts';

/** Where a guest is reached, or why that is not known. A leased address came by DHCP or SLAAC, and may change. */
export type CurrentAddress =
  | { readonly ip: string; readonly isLeased: boolean }
  /** Nothing may be opened to an `unchecked` address, but people may try it. */
  | { readonly none: string; readonly unchecked?: string };

/**
 * Finds the address to which a jump host or a proxy may lead, of the first of `families` that has one. Root in a
 * guest can give it any address. So a leased one counts only if no node and no other guest is known to have it.
 */
export async function findCurrentAddress(
  guest: GuestDetail,
  families: readonly IpFamily[],
  context: Pick<PlanContext, 'everything' | 'nodes'>,
): Promise<CurrentAddress> {
  let none = `has no ${families.includes(6) ? 'address' : 'IPv4 address'} in its settings, and asks for none`;
  for (const family of families) {
    const cards = guest.networks.map(({ name, ip, ip6 }) => (family === 4 ? { name, ip } : { name, ip6 }));
    const [fixed] = cards.flatMap(({ ip, ip6 }) => canonicalIp(ip ?? ip6) ?? []);
    if (fixed !== undefined) return { ip: fixed, isLeased: false };
    if (guest.type === 'qemu' || !cards.some(asksForAddress)) continue;
    const leased = await attempt(() => readLeasedAddresses(guest, context.everything, cards));
    if ('failed' in leased)
      return { none: `gets its address from the network, and it cannot be read: ${leased.failed}` };
    const ip = canonicalIp(leased.value[0]);
    if (ip !== undefined) return checkLease(ip, guest, context);
    none = guest.status === 'running' ? 'has got no address from its network yet' : 'has an address only while it runs';
  }
  return guest.type === 'qemu' ? findAddressByAgent(guest, context) : { none };
}

async function findAddressByAgent(
  vm: GuestDetail,
  context: Pick<PlanContext, 'everything' | 'nodes'>,
): Promise<CurrentAddress> {
  if (vm.status !== 'running') return { none: 'reports its address only while it runs' };
  const reported = await readAgentAddresses(vm, context.nodes);
  if ('failed' in reported) return { none: `has no fixed address by cloud-init, and reports none: ${reported.failed}` };
  const [ip] = reported.value;
  return ip === undefined
    ? { none: 'reports no usable IPv4 address on its network cards' }
    : checkLease(ip, vm, context);
}

async function checkLease(
  ip: string,
  { vmid, type }: GuestDetail,
  context: Pick<PlanContext, 'everything'>,
): Promise<CurrentAddress> {
  const { byIp, gateways, ofNodes, shared, unreadInterfaces } = await readTakenAddresses(context, true);
  if (ofNodes.has(ip)) return { none: `reports the address ${ip}, which belongs to a node` };
  const isOfOtherGuest = shared.has(ip) || (byIp.get(ip)?.vmid ?? vmid) !== vmid;
  if (gateways.has(ip) || isOfOtherGuest)
    return { none: `reports the address ${ip}, which belongs to another guest or to a gateway` };
  if (type === 'qemu' && unreadInterfaces.length > 0) {
    const nodes = unreadInterfaces.join(', ');
    return { none: `reports the address ${ip}, and whether ${nodes} has it cannot be read now`, unchecked: ip };
  }
  return { ip, isLeased: true };
}

/** Reads the fixed and the leased addresses of a container. `isWhole` is false where a lease cannot be known now. */
export async function readAllAddresses(guest: GuestDetail, reader: Pick<ClusterReader, 'containerInterfaces'>) {
  const leased = answerOf(await attempt(() => readLeasedAddresses(guest, reader)));
  const written = [...guest.networks.flatMap(({ ip, ip6 }) => [ip, ip6]), ...(leased ?? [])];
  const isWhole = !guest.networks.some(asksForAddress) || (guest.status === 'running' && leased !== undefined);
  return { ips: written.flatMap((cidr) => canonicalIp(cidr) ?? []), isWhole };
}

/** Does the same for any guest. What a VM has beyond its settings, only its agent knows. */
export async function readAddressesWithAgent(
  guest: GuestDetail,
  { reader, nodes }: Pick<PlanContext, 'reader' | 'nodes'>,
) {
  const known = await readAllAddresses(guest, reader);
  if (guest.type === 'lxc') return known;
  const reported = guest.status === 'running' ? (answerOf(await readAgentAddresses(guest, nodes)) ?? []) : [];
  return { ips: [...known.ips, ...reported], isWhole: reported.length > 0 };
}
