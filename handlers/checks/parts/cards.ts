import type { GuestSetup, NetworkCard } from '../../../src/core/guests.ts';
import { bareIp } from '../../parts/address.ts';

/** Network cards, and the addresses on them. */

export const connected = ({ networks }: Pick<GuestSetup, 'networks'>): readonly NetworkCard[] =>
  networks.filter(({ bridge, linkDown }) => bridge !== undefined && !linkDown);

/** A bridge carries what has no tag as VLAN 1. */
export const onOneNetwork = (one: NetworkCard, other: NetworkCard): boolean =>
  one.bridge === other.bridge && (one.tag ?? 1) === (other.tag ?? 1);

/** Without its prefix, and IPv6 in its shortest spelling. There is none of `dhcp`, `auto`, `manual` or a name. */
export function plainAddress(text: string | undefined): string | undefined {
  if (!text?.includes(':')) return bareIp(text);
  return URL.parse(`http://[${text.split('/')[0]!}]`)?.hostname.slice(1, -1);
}

export const plainAddresses = (texts: readonly (string | undefined)[]): readonly string[] =>
  texts.flatMap((text) => plainAddress(text) ?? []);

export const addressesOn = ({ ip, ip6 }: NetworkCard): readonly string[] => plainAddresses([ip, ip6]);

export const gatewaysOn = ({ gateway, gateway6 }: NetworkCard): readonly string[] =>
  plainAddresses([gateway, gateway6]);
