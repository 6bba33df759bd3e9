import type { CardFact, Fact } from '../../src/core/chat/card.ts';
import type { ClusterReader, GuestDetail, NetworkCard } from '../../src/core/cluster/cluster.ts';
import { type AgentAddresses, askAgentForAddresses } from '../../src/core/cluster/vm-addresses.ts';
import type { ReadContext } from '../../src/core/commands/command.ts';
import { canonicalIp } from '../../src/core/network/ip-addresses.ts';
import { untyped } from '../../src/core/text/card-text.ts';
import { listAtMost } from '../../src/core/text/format.ts';
import { attempt } from '../cluster/reading/attempt.ts';
import { asksForAddress } from './guest-networks.ts';
import { readLeasedAddresses } from './taken-addresses.ts';

const MAX_ADDRESSES = 8;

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

/** Proxmox knows the address of a VM only where cloud-init sets a fixed one, and the VM may have taken another. */
export async function readReportedAddresses(
  guest: GuestDetail | undefined,
  sources: Pick<ReadContext, 'reader' | 'nodes'>,
): Promise<AgentAddresses | undefined> {
  if (guest?.type !== 'qemu' || guest.status !== 'running' || guest.networks.length === 0) return undefined;
  return askAgentForAddresses(guest, sources);
}

export function agentAddressFacts(guest: GuestDetail, reported: AgentAddresses | undefined): readonly CardFact[] {
  if (!reported) return [];
  if ('value' in reported) {
    return [
      { label: 'Address', value: `${listAtMost(reported.value, MAX_ADDRESSES) || 'none'}, says its guest agent` },
    ];
  }
  const isFixed = guest.networks.every(({ ip }) => canonicalIp(ip) !== undefined);
  return [
    {
      label: 'Address',
      value: untyped(`${isFixed || reported.agent === 'skipped' ? 'not checked' : 'unknown'}: ${reported.failed}`),
    },
  ];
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
