import type { Guest, NetworkCard } from '../../../src/core/guests.ts';
import { originalOf } from '../../parts/restore/copy-mark.ts';
import { addressesOn, connected, onOneNetwork } from './cards.ts';
import type { ComingUp } from './coming-up.ts';

/** What two guests have in common on one network, as the words between their names: `shares the address 10.1.0.102 with`. */
export function clashOf(one: ComingUp, other: ComingUp): string | undefined {
  const pairs = connected(one).flatMap((card) =>
    connected(other)
      .filter((theirs) => onOneNetwork(card, theirs))
      .map((theirs) => [card, theirs] as const),
  );
  for (const [card, theirs] of pairs) {
    const address = addressesOn(card).find((own) => addressesOn(theirs).includes(own));
    if (address) return `shares the address ${address} with`;
    if (card.mac !== undefined && card.mac === theirs.mac) return `shares the MAC address ${card.mac} with`;
  }
  const isInside = pairs.some(([card, theirs]) => keepsAddressInside(one.guest, card, theirs));
  return isInside && areCopies(one, other) ? `has the same address inside as ${kinOf(one, other)},` : undefined;
}

/** What the other is to the one. */
function kinOf(one: ComingUp, other: ComingUp): string {
  if (originalOf(one.description)?.vmid === other.guest.vmid) return 'its original';
  return originalOf(other.description)?.vmid === one.guest.vmid ? 'its copy' : 'another copy of its original';
}

/** Proxmox knows the address of a VM only where cloud-init sets it. Two such that differ were set apart on purpose. */
function keepsAddressInside({ type }: Guest, card: NetworkCard, theirs: NetworkCard): boolean {
  if (type === 'lxc') return card.ip === 'manual' && theirs.ip === 'manual';
  return addressesOn(card).length === 0 || addressesOn(theirs).length === 0;
}

/** One is a restored copy of the other, or both are copies of one guest. */
function areCopies(one: ComingUp, other: ComingUp): boolean {
  const family = ({ description, guest }: ComingUp) => [guest.vmid, originalOf(description)?.vmid ?? guest.vmid];
  return one.guest.type === other.guest.type && family(one).some((vmid) => family(other).includes(vmid));
}
