import type { GuestSetup, NetworkCard } from '../cluster/guests.ts';
import { canonicalIp } from './ip-addresses.ts';

export const connectedCards = ({ networks }: Pick<GuestSetup, 'networks'>): readonly NetworkCard[] =>
  networks.filter(({ bridge, linkDown }) => bridge !== undefined && !linkDown);

/** A bridge carries what has no tag as VLAN 1. */
export const areOnSameNetwork = (card: NetworkCard, other: NetworkCard): boolean =>
  card.bridge === other.bridge && (card.tag ?? 1) === (other.tag ?? 1);

/** Drops the prefix lengths, and spells IPv6 in its shortest way. `dhcp`, `auto`, `manual` and names are left out. */
export const normalizeAddresses = (texts: readonly (string | undefined)[]): readonly string[] =>
  texts.flatMap((text) => canonicalIp(text) ?? []);

export const addressesOfCard = ({ ip, ip6 }: NetworkCard): readonly string[] => normalizeAddresses([ip, ip6]);

export const gatewaysOfCard = ({ gateway, gateway6 }: NetworkCard): readonly string[] =>
  normalizeAddresses([gateway, gateway6]);

const LAST_VLAN = 4094;

/** Trunks are written as `10;20-29`. */
export function vlansOfTrunks(trunks: string | undefined): readonly number[] {
  return (trunks?.split(';') ?? []).flatMap((range) => {
    const [first = 0, last = first] = range.split('-').map(Number);
    return Array.from({ length: Math.min(last, LAST_VLAN) - first + 1 }, (_, offset) => first + offset);
  });
}
