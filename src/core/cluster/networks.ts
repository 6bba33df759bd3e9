import { isLinkLocalIp, parseIpAddress } from '../network/ip-addresses.ts';

export interface NodeInterface {
  readonly name: string;
  /** Proxmox's type: `bridge`, `OVSBridge`, `vnet`, `vlan`, `eth` … */
  readonly type?: string | undefined;
  /** It is up. Proxmox leaves this out for one that is down or missing. */
  readonly active?: boolean | undefined;
  readonly subnets: readonly Subnet[];
  /** It is undefined where Proxmox does not say. */
  readonly vlanAware?: boolean | undefined;
  /** The VLANs that the ports of a VLAN aware bridge carry, as they are written: `2-100 200`. */
  readonly vlans?: string | undefined;
  /** The ports of a Linux bridge. */
  readonly ports?: readonly string[] | undefined;
  /** Set where the interface is one VLAN of another interface. */
  readonly vlanOf?: { readonly parent: string; readonly tag: number } | undefined;
}

export interface Subnet {
  /** The network, or any address in it, with its prefix length. */
  readonly cidr: string;
  readonly gateway?: string | undefined;
}

/** An interface inside a running container. Root in that container decides what it shows. */
export interface ContainerInterface {
  readonly name: string;
  /** Each has its prefix length. */
  readonly addresses: readonly string[];
}

/** An interface inside a VM, as its guest agent tells it. Root in that VM decides what it shows. */
export interface VmInterface extends ContainerInterface {
  readonly mac?: string | undefined;
}

/** Returns the addresses at which others can reach a card: IPv4 first, and none that is link-local, loopback or multicast. */
export function reachableAddresses(interfaces: readonly ContainerInterface[], card: string): readonly string[] {
  const usable = (interfaces.find(({ name }) => name === card)?.addresses ?? []).filter((cidr) => {
    const address = parseIpAddress(cidr.replace(/\/.*/, ''));
    if (!address || isLinkLocalIp(address)) return false;
    if (address.family === 6) return address.value >> 125n === 1n || address.value >> 121n === 0x7en;
    const firstOctet = address.value >> 24n;
    return firstOctet !== 0n && firstOctet !== 127n && firstOctet < 224n;
  });
  return usable.toSorted((a, b) => Number(a.includes(':')) - Number(b.includes(':')));
}

export interface DnsSettings {
  /** Several addresses are separated by blanks. */
  readonly nameserver?: string | undefined;
  readonly searchdomain?: string | undefined;
}
