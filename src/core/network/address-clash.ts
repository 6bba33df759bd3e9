import type { Guest, NetworkCard } from '../cluster/guests.ts';
import { judgeKinship, type Lineage } from '../pve/copy-notes.ts';
import { addressesOfCard, areOnSameNetwork, connectedCards } from './network-cards.ts';

interface ComparedGuest {
  readonly guest: { readonly vmid: number; readonly type?: Guest['type'] | undefined };
  readonly networks: readonly NetworkCard[];
  /** The vmid of its original, if it is a restored copy. */
  readonly copyOf: number | undefined;
  /** Where it is not known of both guests, the vmid decides. */
  readonly lineage?: Lineage | undefined;
}

/** Says what two guests have in common on one network, as the words between their names: `shares the address 10.1.0.102 with`. */
export function describeAddressClash(first: ComparedGuest, second: ComparedGuest): string | undefined {
  const pairs = connectedCards(first).flatMap((card) =>
    connectedCards(second)
      .filter((otherCard) => areOnSameNetwork(card, otherCard))
      .map((otherCard) => [card, otherCard] as const),
  );
  for (const [card, otherCard] of pairs) {
    const address = addressesOfCard(card).find((candidate) => addressesOfCard(otherCard).includes(candidate));
    if (address) return `shares the address ${address} with`;
    if (card.mac !== undefined && card.mac === otherCard.mac) return `shares the MAC address ${card.mac} with`;
  }
  const isInside = pairs.some(([card, otherCard]) => keepsAddressInside(first.guest, card, otherCard));
  if (!isInside || !areCopies(first, second)) return undefined;
  const kinship = first.lineage && second.lineage && judgeKinship(first.lineage, second.lineage);
  if (kinship === 'unsure') return 'may have the same address inside as';
  return kinship === 'unrelated' ? undefined : `has the same address inside as ${describeKinship(first, second)},`;
}

/** Says what the second guest is to the first. */
function describeKinship(first: ComparedGuest, second: ComparedGuest): string {
  if (first.copyOf === second.guest.vmid) return 'its original';
  if (second.copyOf === first.guest.vmid) return 'its copy';
  return 'another copy of its original';
}

/** Proxmox knows the address of a VM only where cloud-init sets it. Two such that differ were set apart on purpose. */
function keepsAddressInside({ type }: ComparedGuest['guest'], card: NetworkCard, otherCard: NetworkCard): boolean {
  if (type === 'lxc') return card.ip === 'manual' && otherCard.ip === 'manual';
  return addressesOfCard(card).length === 0 || addressesOfCard(otherCard).length === 0;
}

/** One is a restored copy of the other, or both are copies of one guest. */
function areCopies(first: ComparedGuest, second: ComparedGuest): boolean {
  const family = ({ copyOf, guest }: ComparedGuest) => [guest.vmid, copyOf ?? guest.vmid];
  return first.guest.type === second.guest.type && family(first).some((vmid) => family(second).includes(vmid));
}
