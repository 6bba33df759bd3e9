import { linkToConsole, linkToGuest } from '../src/core/chat/proxmox-links.ts';
import { defineCommand } from '../src/core/commands/command.ts';
import { guestLabel } from '../src/core/pve/guest-label.ts';
import { cardText, commandText } from '../src/core/text/card-text.ts';
import { guestOption } from './options/index.ts';

export const guestConsole = defineCommand({
  name: 'console',
  summary: 'A link to the console of a container or VM in Proxmox, where you log in yourself',
  examples: ['console 103'],
  options: { vmid: guestOption },
  positional: ['vmid'],
  action: 'guest.console',
  aliases: ['pct console {vmid}', 'qm terminal {vmid}', 'ct console {vmid}', 'vm console {vmid}'],
  risk: 'read',
  private: true,
  async answer({ vmid }, { reader }) {
    const guest = await reader.findGuest(vmid);
    const title = `Console of ${guestLabel(guest)} on ${guest.node}`;
    const lines = [
      cardText`${linkToConsole(guest, 'Open the console')} with your own login. If it asks for a ticket, first ${linkToGuest(guest, 'log in to Proxmox')}.`,
    ];
    if (guest.status === 'stopped') {
      const start = commandText(`${guest.type === 'lxc' ? 'ct' : 'vm'} start`, { vmid: guest.vmid });
      lines.unshift('It is stopped, so its console is empty.', cardText`To start it: ${start}`);
    }
    if (guest.status !== 'unknown') return { title, tone: 'plain', lines };
    lines.unshift(`Proxmox has no status of it, so the console may not open. Check ${guest.node}.`);
    return { title, tone: 'warning', lines, nodes: [guest.node] };
  },
});
