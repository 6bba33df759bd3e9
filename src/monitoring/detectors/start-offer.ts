import type { CommandOffer } from '../../core/card.ts';
import type { GuestName } from '../../core/news.ts';

/** The button of an alert that starts a guest where it is. */
export const startGuestOffer = ({ vmid, type }: GuestName): CommandOffer => ({
  label: `Start ${vmid}`,
  style: 'primary',
  command: type === 'qemu' ? 'vm start' : 'ct start',
  options: { vmid: String(vmid) },
});
