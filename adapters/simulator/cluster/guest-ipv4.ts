import { addressesInside } from './leases.ts';
import type { SimulatedGuest } from './state.ts';
import type { World } from './world.ts';

/**
 * Returns the IPv4 addresses on the first card of a guest. A VM without cloud-init was installed by hand, with the
 * address that follows from its number.
 */
export function ipv4OfGuest(world: World, guest: SimulatedGuest): string[] {
  const { net0, ipconfig0 } = guest.config;
  if (net0 === undefined) return [];
  if (guest.kind === 'qemu' && ipconfig0 === undefined) return guest.vmid < 255 ? [`10.1.0.${guest.vmid}`] : [];
  const card = guest.kind === 'qemu' ? `${String(net0)},${String(ipconfig0)},hwaddr=${macOf(net0)}` : String(net0);
  return addressesInside(world, guest, card)
    .filter((cidr) => !cidr.includes(':'))
    .map((cidr) => cidr.replace(/\/.*/, ''));
}

const macOf = (card: unknown): string => /(?:[0-9A-F]{2}:){5}[0-9A-F]{2}/i.exec(String(card))?.[0] ?? '';
