import type { GuestDetail } from '../../src/core/cluster/guests.ts';
import {
  firstOfNetwork,
  formatIpAddress,
  type IpInNetwork,
  lastOfNetwork,
  networkHolds,
  parseIpAddress,
  parseIpInNetwork,
} from '../../src/core/network/ip-addresses.ts';
import { addressRuleOf, SHORTEST_GUEST_PREFIX } from '../../src/core/site/address-rule.ts';
import type { CtRules } from '../../src/core/site/house-rules.ts';

/** The fixed address of a container follows from its vmid, by a pattern such as `10.1.0.{vmid}/24`, or is one of a range. */

export interface GuestAddress {
  /** `10.1.0.112/24` */
  readonly cidr: string;
  /** `10.1.0.112` */
  readonly ip: string;
  readonly prefix: number;
}

export function toGuestAddress(address: IpInNetwork): GuestAddress {
  const ip = formatIpAddress(address);
  return { cidr: `${ip}/${address.prefix}`, ip, prefix: address.prefix };
}

export function deriveAddress(pattern: string, vmid: number): GuestAddress | { readonly problem: string } {
  const cidr = pattern.replaceAll('{vmid}', String(vmid));
  const isIpv6 = pattern.includes(':');
  if (Number(/\/(\d{1,3})$/.exec(cidr)?.[1] ?? Number.POSITIVE_INFINITY) > (isIpv6 ? 128 : 32)) {
    return { problem: `the address pattern of the config, ${pattern}, gives no address with a prefix length` };
  }
  const address = parseIpInNetwork(cidr);
  if (!address) {
    const room = isIpv6 ? 'a group of four digits' : 'an octet (0 to 255)';
    return { problem: `${cidr} is no address: ${vmid} does not fit ${room}` };
  }
  if (address.prefix < SHORTEST_GUEST_PREFIX)
    return { problem: `Proxmox refuses ${cidr}: the shortest prefix length is /${SHORTEST_GUEST_PREFIX}` };
  if (vmid > 254 && endsWithVmid(pattern)) return { problem: `${vmid} does not fit the last octet (1 to 254)` };
  const problem = whyNoHostAddress(address);
  return problem === undefined ? toGuestAddress(address) : { problem };
}

export function whyNoHostAddress(address: IpInNetwork): string | undefined {
  const { family, prefix, value } = address;
  if (prefix >= (family === 4 ? 31 : 127)) return undefined;
  if (value === firstOfNetwork(address)) return `${formatIpAddress(address)} is the network's own address`;
  if (family === 4 && value === lastOfNetwork(address)) return `${formatIpAddress(address)} is the broadcast address`;
  return undefined;
}

const endsWithVmid = (pattern: string): boolean => /\.\{vmid\}\//.test(pattern);

/** An octet holds three digits at most, so no larger vmid can be part of one. */
export const LARGEST_IN_OCTET = 255;

export function isInSameNetwork({ cidr }: Pick<GuestAddress, 'cidr'>, otherIp: string): boolean {
  const [own, other] = [parseIpInNetwork(cidr), parseIpAddress(otherIp)];
  return own !== undefined && other !== undefined && networkHolds(own, other);
}

/** The IPv4 of a network card's `ip`, without its prefix; undefined for `dhcp`, `manual` and IPv6. */
export function bareIp(cidr: string | undefined): string | undefined {
  const ip = cidr?.split('/')[0];
  return ip !== undefined && parseIpAddress(ip)?.family === 4 ? ip : undefined;
}

/** Says how the fixed address of a container's first card differs from what the config gives new ones. */
export function describeAddressMismatch(
  { networks: [card], vmid }: Pick<GuestDetail, 'networks' | 'vmid'>,
  ct: Pick<CtRules, 'address' | 'address6'>,
): string | undefined {
  for (const family of [4, 6] as const) {
    const rule = addressRuleOf(family === 4 ? ct.address : ct.address6, family);
    const own = parseIpAddress((family === 4 ? card?.ip : card?.ip6)?.split('/')[0] ?? '');
    if (!own || rule.kind === 'none') continue;
    const ip = formatIpAddress(own);
    if (rule.kind === 'range') {
      if (own.value < rule.first.value || own.value > rule.last.value) return `${ip} is outside the range`;
    } else if (rule.kind === 'pattern') {
      const wanted = deriveAddress(rule.text, vmid);
      if ('ip' in wanted && wanted.ip !== ip) return `address ${ip}, not ${wanted.ip}`;
    } else {
      return `address ${ip}, not ${rule.text}`;
    }
  }
  return undefined;
}
