import type { GuestName } from '../../core/alerts/news.ts';
import type { CommandOffer } from '../../core/chat/card.ts';

export const startGuestOffer = ({ vmid, type }: GuestName): CommandOffer => ({
  label: `Start ${vmid}`,
  style: 'primary',
  command: type === 'qemu' ? 'vm start' : 'ct start',
  options: { vmid: String(vmid) },
});

export const forceRebootOffer = (vmid: number) => ({
  label: `Force reboot ${vmid}`,
  command: 'vm reboot',
  options: { vmid: String(vmid), force: 'yes' },
});
