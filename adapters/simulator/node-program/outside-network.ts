import { ipv4OfGuest } from '../cluster/guest-ipv4.ts';
import type { World } from '../cluster/world.ts';

/** The network as a container sees it. A test changes it by replacing one of these functions. */
export interface OutsideNetwork {
  /** Resolves a name. The list is empty if DNS does not know it. */
  addresses: (domain: string) => readonly string[];
  open: (address: string, port: number) => boolean;
  /** Returns why certbot gets no certificate and what helps, or undefined when it gets one. */
  certbot: (domain: string) => { readonly why: string; readonly next: string } | undefined;
}

/** Every name below example.org resolves to this address. */
export const PUBLIC_ADDRESS = '203.0.113.10';

const OPEN_PORTS = [22, 80];

export const defaultOutsideNetwork = (world: World): OutsideNetwork => ({
  addresses: (domain) => (domain.endsWith('.example.org') ? [PUBLIC_ADDRESS] : []),
  open: (address, port) =>
    OPEN_PORTS.includes(port) &&
    [...world.state.guests.values()].some((guest) => guest.running && ipv4OfGuest(world, guest).includes(address)),
  certbot: () => undefined,
});
