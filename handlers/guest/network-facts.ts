import type { Fact } from '../../src/core/card.ts';
import type { ClusterReader, GuestDetail, NetworkCard } from '../../src/core/cluster.ts';
import { canonicalIp } from '../../src/core/ip-addresses.ts';
import type { NodeReader } from '../../src/core/nodes.ts';
import { attempt } from '../cluster/reading/attempt.ts';
import { asksForAddress, readLeasedAddresses } from './taken-addresses.ts';
import { readAgentAddresses } from './vm-addresses.ts';

/** Describes each network card of a guest, with the addresses that a running container got from its network. */
export const readNetworkFacts = (
  guest: GuestDetail,
  reader: Pick<ClusterReader, 'containerInterfaces'>,
): Promise<readonly Fact[]> =>
  Promise.all(
    guest.networks.map(async (card) => {
      if (guest.type === 'qemu') return networkFact(card, '', '');
      const isAsking = guest.status === 'running' && asksForAddress(card);
      if (!isAsking) return networkFact(card, '');
      const leased = await attempt(() => readLeasedAddresses(guest, reader, [card]));
      if ('failed' in leased) return networkFact(card, '(address cannot be read)');
      return networkFact(card, `(${leased.value.join(', ') || 'no address yet'})`);
    }),
  );

/** Proxmox knows the address of a VM only where cloud-init sets a fixed one. */
export async function readAgentAddressFacts(guest: GuestDetail, nodes: NodeReader): Promise<readonly Fact[]> {
  if (guest.type !== 'qemu' || guest.status !== 'running' || !nodes.has(guest.node)) return [];
  if (guest.networks.every(({ ip }) => canonicalIp(ip) !== undefined)) return [];
  const reported = await readAgentAddresses(guest, nodes);
  if ('failed' in reported) return [{ label: 'Address', value: `unknown: ${reported.failed}` }];
  return [{ label: 'Address', value: `${reported.value.join(', ') || 'none for IPv4'}, says its guest agent` }];
}

function networkFact(
  { name, ip, ip6, bridge, tag, gateway, gateway6, mac }: NetworkCard,
  leases: string,
  none = 'no address',
): Fact {
  const addresses = [ip, ip6 === 'dhcp' ? 'dhcp6' : ip6].filter(Boolean).join(' ') || none;
  const gateways = [gateway, gateway6].filter(Boolean).join(' ');
  const words = [addresses, leases, bridge, tag && `VLAN ${tag}`, gateways && `gw ${gateways}`, mac];
  return { label: name, value: words.filter(Boolean).join(' ') };
}
