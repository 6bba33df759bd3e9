import type { CardText } from '../../../src/core/chat/card.ts';
import { throwRefusal } from '../../../src/core/failure.ts';
import { asCode, cardText } from '../../../src/core/text/card-text.ts';

/** Where the settings are that the table lacks. `net#` stands for `net0`, `net1` and so on. */

const BY_TOOL = cardText`${asCode('qm set')} or ${asCode('pct set')} on its node`;

/** These give access or reach the node, so they never become rows. */
export const NEVER_SET = {
  'sshkeys sshkey ciuser cipassword password': 'the VM → Cloud-Init, or inside the guest',
  'cicustom hookscript args ivshmem parallel#': BY_TOOL,
  'hostpci# usb# serial# virtiofs# rng# audio#': 'the VM → Hardware',
  'dev# mp#': 'the container → Resources',
  'features nesting keyctl': cardText`the container → Options. To allow Docker: ${asCode('{root}set GUEST docker:yes')}`,
  'unprivileged cmode entrypoint env': 'the container → Options',
};

const IN_PROXMOX = {
  'bios machine vga scsihw cdrom virtio# efidisk# tpmstate#': 'the VM → Hardware',
  'ide# sata# scsi#': cardText`the VM → Hardware. To change a CD: ${asCode('{root}set GUEST cdrom:NAME.iso')}`,
  'vcpus affinity smp': 'the VM → Hardware → Processors',
  'shares allow-ksm': 'the VM → Hardware → Memory',
  'acpi amd-sev intel-tdx boot bootdisk freeze kvm localtime smbios# spice_enhancements startdate tablet vmstatestorage':
    'the VM → Options',
  'nameserver searchdomain ciupgrade': 'the VM → Cloud-Init',
  'ostype arch console tty': 'the guest → Options',
  'rootfs unused#': 'the guest → Hardware or Resources',
  'mtu trunks queues hwaddr macaddr model': 'the guest → Hardware or Network',
  'citype debug hugepages keephugepages keyboard migrate_downtime migrate_speed numa# reboot tdf template timezone vmgenid watchdog':
    BY_TOOL,
};

const IN_BASCULE = {
  'cores memory swap': cardText`${asCode('{root}resize')} changes cores, memory and swap`,
  'name hostname': cardText`${asCode('{root}rename')} changes the name`,
  protection: cardText`use ${asCode('{root}protect')} or ${asCode('{root}unprotect')}`,
  lock: cardText`${asCode('{root}unlock')} removes a lock`,
  description: 'use notes:',
  link_down: 'use network:no to disconnect the guest, or network:yes to connect it',
  autostart: 'use onboot:',
  tag: 'use vlan: for a VLAN tag, or tags: for the tags of the guest',
  'net#': 'use bridge:, vlan:, firewall: or rate:, with card: for another card than net0',
  'ipconfig#': 'use address: and gateway:, with card: for another card than net0',
};

const lookUp = <T>(table: Readonly<Record<string, T>>, name: string): T | undefined =>
  Object.entries(table).find(([names]) => names.split(' ').includes(name.replace(/\d+$/, '#')))?.[1];

export const placeOfSetting = (name: string): CardText | undefined =>
  lookUp(NEVER_SET, name) ?? lookUp(IN_PROXMOX, name);

/** Throws if Proxmox has a setting of this name. Its value is never repeated, since that may be a password. */
export function refuseOtherSetting(name: string): void {
  const instead = lookUp(IN_BASCULE, name);
  // Bad input is answered with a guess, which would know only one of the two meanings of `tag`.
  if (instead) throwRefusal(name === 'tag' ? 'conflict' : 'bad-input', { why: '', next: instead });
  refuseSettingOfProxmox(name);
}

export function refuseSettingOfProxmox(name: string): void {
  const neverSet = lookUp(NEVER_SET, name);
  const place = neverSet ?? lookUp(IN_PROXMOX, name);
  if (!place) return;
  const why = neverSet
    ? 'This setting can give access or reach the node, so it is never changed from chat'
    : 'Bascule does not change this setting';
  throwRefusal('conflict', { why, next: cardText`change it in Proxmox: ${place}` });
}
