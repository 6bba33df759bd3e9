import type { ArchivedCard, ArchivedDisk, ArchivedGuest } from '../../../src/core/backups/backups.ts';
import { GIB } from '../../../src/core/basics/byte-units.ts';
import type { ApiCall, GuestType } from '../../../src/core/plans/plan.ts';
import { type GuestAddress, isInSameNetwork } from '../address.ts';

/**
 * A copy must do no harm beside its original. It gets other addresses, no network, no start with its node, and none of
 * the node's folders and devices. What Proxmox makes of the parameters is from the source of pve-container 6.1 and
 * qemu-server 9.1.
 */

export interface CopySettings {
  readonly type: GuestType;
  readonly name: string;
  readonly storage: string;
  /** Whether its network cards are connected. */
  readonly network: boolean;
  /** It is only tested, and never connected, so a container keeps its fixed addresses. */
  readonly brief?: boolean | undefined;
  /** The fixed address that the config has for it, if there is one. */
  readonly address: GuestAddress | undefined;
  readonly pool: string | undefined;
  readonly description: string;
}

/** Each network card is sent, since `unique=1` leaves a container its old addresses. */
export function copyParameters(archived: ArchivedGuest, copy: CopySettings): ApiCall['params'] {
  const { type, name, storage, pool, description } = copy;
  const params: Record<string, string | number> = { storage };
  if (type === 'lxc') {
    params['hostname'] = name;
    // Otherwise the copy takes the identity of an original that is gone.
    if (archived.setup.pveIdentity) params['unique'] = 1;
  } else {
    params['name'] = name;
    params['unique'] = 1;
  }
  Object.assign(params, copyCardSettings(archived, copy));
  if (type === 'lxc') {
    // With disks of our own choice Proxmox leaves out folders of the node, which only root may restore.
    for (const disk of disksOnStorages(archived)) params[disk.key] = restoredDiskSetting(disk, storage);
  }
  params['onboot'] = 0;
  params['protection'] = 0;
  if (pool) params['pool'] = pool;
  return { ...params, description, start: 0 };
}

/** The first card gets the copy's address if its old one was of that network. DHCP stays, and other cards get none. */
export function copyAddressSetting(
  { ip, gateway }: ArchivedCard,
  { address }: Pick<CopySettings, 'address'>,
  isFirst: boolean,
): string {
  if (ip === 'dhcp') return 'ip=dhcp';
  const old = ip?.split('/')[0];
  if (!address || !isFirst || old === undefined || !isInSameNetwork(address, old)) return '';
  if (gateway) return `ip=${address.cidr},gw=${gateway}`;
  return `ip=${address.cidr}`;
}

/** A service that listens on a fixed address would fail without it. With DHCP or a gateway, the test would wait in vain. */
function testAddressSetting({ ip, ip6 }: ArchivedCard): string {
  const settings = [ip && `ip=${ip.includes('/') ? ip : 'manual'}`, ip6?.includes('/') && `ip6=${ip6}`];
  return settings.filter(Boolean).join(',');
}

export function copyCardSettings(
  { cards, setup: { networks } }: ArchivedGuest,
  copy: Pick<CopySettings, 'type' | 'network' | 'address' | 'brief'>,
): Record<string, string> {
  const entries = cards.map((card, index) => {
    let address = '';
    if (copy.type === 'lxc')
      address = copy.brief ? testAddressSetting(card) : copyAddressSetting(card, copy, index === 0);
    // A card that was disconnected beside others that were not is so on purpose.
    const staysDown = networks[index]?.linkDown && networks.some(({ linkDown }) => !linkDown);
    const settings = [card.rest, address].filter((setting) => setting !== '');
    if (!copy.network || staysDown) settings.push('link_down=1');
    return [card.key, settings.join(',')];
  });
  return Object.fromEntries(entries);
}

export const disksOnStorages = ({ disks }: ArchivedGuest): readonly ArchivedDisk[] =>
  disks.filter(({ storage }) => storage !== undefined);

export function restoredDiskSetting({ size, rest }: ArchivedDisk, storage: string): string {
  const newDisk = `${storage}:${size / GIB}`;
  return rest === '' ? newDisk : `${newDisk},${rest}`;
}

/** Proxmox restores these settings too, and lets only root remove them. Two running guests must not share them. */
export function settingsTiedToNode({ argsUseNode, setup }: ArchivedGuest): readonly string[] {
  const keys: string[] = [];
  if (setup.snippets?.some(({ key }) => key === 'hookscript')) keys.push('hookscript');
  if (argsUseNode) keys.push('args');
  for (const { key, mapping } of setup.devices ?? []) {
    // With a PCI or USB device that is not mapped, no token can restore a VM at all.
    if (mapping || !/^(hostpci|usb)\d/.test(key)) keys.push(key);
  }
  return keys;
}
