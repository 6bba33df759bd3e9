import type { Fact } from '../../src/core/chat/card.ts';
import type { GuestSettings } from '../../src/core/cluster/guest-settings.ts';
import { capitalize } from '../../src/core/text/format.ts';

/** One `ostype` of a VM stands for several versions. That of a container is the name of its distribution. */
const SYSTEM_NAMES: ReadonlyMap<string, string> = new Map([
  ['l24', 'Linux 2.4'],
  ['l26', 'Linux'],
  ['w2k', 'Windows 2000'],
  ['wxp', 'Windows XP or 2003'],
  ['w2k3', 'Windows 2003'],
  ['w2k8', 'Windows Vista or 2008'],
  ['wvista', 'Windows Vista'],
  ['win7', 'Windows 7 or 2008 R2'],
  ['win8', 'Windows 8 or 2012'],
  ['win10', 'Windows 10, 2016 or 2019'],
  ['win11', 'Windows 11, 2022 or 2025'],
  ['archlinux', 'Arch Linux'],
  ['centos', 'CentOS or a relative'],
  ['nixos', 'NixOS'],
  ['opensuse', 'openSUSE'],
]);

/** It is what the guest's settings say, so the label is that of the setting in Proxmox. */
export function operatingSystemFacts(settings: GuestSettings | undefined): readonly Fact[] {
  const ostype = settings?.get('ostype')?.now;
  if (!ostype || ostype === 'other' || ostype === 'unmanaged') return [];
  return [{ label: 'OS type', value: SYSTEM_NAMES.get(ostype) ?? capitalize(ostype) }];
}
