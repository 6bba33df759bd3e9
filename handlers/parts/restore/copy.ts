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
    ...Object.fromEntries(archived.cards.map((card, index) => [card.key, cardText(card, copy, index === 0)])),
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

function cardText(card: ArchivedCard, copy: Copy, isFirst: boolean): string {
  const address = copy.type === 'lxc' ? newAddress(card, copy, isFirst) : '';
  return [card.rest, address, copy.network ? '' : 'link_down=1'].filter((part) => part !== '').join(',');
}

export const ownDisks = ({ disks }: ArchivedGuest): readonly ArchivedDisk[] =>
  disks.filter(({ storage }) => storage !== undefined);

export const diskText = ({ size, rest }: ArchivedDisk, storage: string): string =>
  `${storage}:${size / GIB}${rest === '' ? '' : `,${rest}`}`;

export interface Missing {
  /** Disks whose data the backup does not hold: a container gets them empty, a VM not at all. */
  readonly empty: readonly string[];
  /** Folders of the node. */
  readonly folders: readonly string[];
  /** What Proxmox restores too, lets only root take away, and must not be there twice while it runs. */
  readonly tied: readonly string[];
}

export function missingIn({ argsUseNode, disks, setup }: ArchivedGuest): Missing {
  const label = ({ key, mountpoint }: ArchivedDisk) => `${key}${mountpoint ? ` ${mountpoint}` : ''}`;
  return {
    empty: disks.filter(({ storage, held }) => storage !== undefined && !held).map(label),
    folders: disks.filter(({ storage }) => storage === undefined).map(label),
    tied: [
      ...(setup.snippets?.some(({ key }) => key === 'hookscript') ? ['hookscript'] : []),
      ...(argsUseNode ? ['args'] : []),
      ...(setup.devices ?? []).map(({ key }) => key),
    ],
  };
}
