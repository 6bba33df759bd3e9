import type { ArchivedCard, ArchivedDisk, ArchivedGuest } from '../../../src/core/backups.ts';
import type { Call, GuestType } from '../../../src/core/plan.ts';
import { type Address, inside } from '../address.ts';

/**
 * A copy that does no harm beside its original: other addresses, no network, no start with its node, none of the node's
 * folders and devices. What Proxmox makes of the parameters: pve-container 6.1 and qemu-server 9.1, source.
 */

export interface Copy {
  readonly type: GuestType;
  readonly name: string;
  readonly storage: string;
  /** Whether its network cards are connected. */
  readonly network: boolean;
  /** By the house rules; undefined: its number has none. */
  readonly address: Address | undefined;
  readonly pool: string | undefined;
  readonly description: string;
}

const GIB = 1024 ** 3;

/** `unique=1` would give a container the old addresses back, so each network card is sent. */
export function copyParameters(archived: ArchivedGuest, copy: Copy): Call['params'] {
  const { type, name, storage, pool, description } = copy;
  return {
    storage,
    ...(type === 'lxc' ? { hostname: name } : { name, unique: 1 }),
    ...Object.fromEntries(archived.cards.map((card, index) => [card.key, cardText(card, index, archived, copy)])),
    // With disks of our own choice Proxmox leaves out folders of the node, which only root may restore.
    ...(type === 'lxc'
      ? Object.fromEntries(ownDisks(archived).map((disk) => [disk.key, diskText(disk, storage)]))
      : {}),
    onboot: 0,
    protection: 0,
    ...(pool ? { pool } : {}),
    description,
    start: 0,
  };
}

/** The address by the house rules, where the old one was of that network; DHCP stays, and every other has none. */
export function newAddress(
  { ip, gateway }: ArchivedCard,
  { address }: Pick<Copy, 'address'>,
  isFirst: boolean,
): string {
  if (ip === 'dhcp') return 'ip=dhcp';
  const old = ip?.split('/')[0];
  if (!address || !isFirst || old === undefined || !inside(address, old)) return '';
  return `ip=${address.cidr}${gateway ? `,gw=${gateway}` : ''}`;
}

function cardText(card: ArchivedCard, index: number, { setup: { networks } }: ArchivedGuest, copy: Copy): string {
  const address = copy.type === 'lxc' ? newAddress(card, copy, index === 0) : '';
  // A card that was disconnected beside others that were not is so on purpose.
  const staysDown = networks[index]?.linkDown && networks.some(({ linkDown }) => !linkDown);
  return [card.rest, address, copy.network && !staysDown ? '' : 'link_down=1'].filter((part) => part !== '').join(',');
}

export const ownDisks = ({ disks }: ArchivedGuest): readonly ArchivedDisk[] =>
  disks.filter(({ storage }) => storage !== undefined);

export const diskText = ({ size, rest }: ArchivedDisk, storage: string): string =>
  `${storage}:${size / GIB}${rest === '' ? '' : `,${rest}`}`;

/** What Proxmox restores too, lets only root take away, and must not be there twice while the guest runs. */
export const tiedToNode = ({ argsUseNode, setup }: ArchivedGuest): readonly string[] => [
  ...(setup.snippets?.some(({ key }) => key === 'hookscript') ? ['hookscript'] : []),
  ...(argsUseNode ? ['args'] : []),
  // With the others no token can restore a VM at all.
  ...(setup.devices ?? []).filter(({ key, mapping }) => mapping || !/^(hostpci|usb)\d/.test(key)).map(({ key }) => key),
];
