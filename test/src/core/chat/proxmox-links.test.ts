import { expect, test } from 'vitest';
import { linkToConsole, linkToGuest, urlOfLink } from '../../../../src/core/chat/proxmox-links.ts';

const VM = { vmid: 200, type: 'qemu', node: 'ovh4' } as const;
const CT = { vmid: 103, type: 'lxc', node: 'ovh1' } as const;

// biome-ignore format: this is a table
test.each([
  [linkToGuest(VM, ''), 'https://ovh4:8006', 'https://ovh4:8006/#v1:0:=qemu%2F200'],
  [linkToGuest(CT, ''), 'https://[2001:db8::1]:8006/#v1:0:18:4', 'https://[2001:db8::1]:8006/#v1:0:=lxc%2F103'],
  [linkToConsole(VM, ''), 'https://example.org/pve', 'https://example.org/pve/?console=kvm&novnc=1&vmid=200&node=ovh4'],
  [linkToConsole(CT, ''), 'https://me:secret@ovh1/?ticket=x', 'https://ovh1/?console=lxc&xtermjs=1&vmid=103&node=ovh1'],
])('the link %# at %s leads to %s', (link, address, url) => expect(urlOfLink(link, address)).toBe(url));
