import type { GuestDetail, Storage, Volume } from '../../../src/core/cluster.ts';
import type { PlanContext } from '../../../src/core/command.ts';
import { fail } from '../../../src/core/failure.ts';
import { guestIdentityOf } from '../../../src/core/pve/guest-config.ts';
import { guestLabel } from '../../../src/core/pve/guest-label.ts';
import { diskContentType } from '../../../src/core/pve/volumes.ts';
import { findByName } from '../../../src/core/text/find-by-name.ts';
import { guestTarget } from '../../cards/change-cards.ts';
import { requireGuestReachable } from '../../operations/preconditions.ts';

/** All disk commands find their guest, its disk and a storage in the same way. */

/** `refusal` begins each refusal, and the guest's name completes it: `No disk was added to`. */
export async function findGuestWithDisks(wanted: string, refusal: string, context: PlanContext) {
  const { reader } = context;
  const found = await reader.findGuest(wanted);
  const what = `${refusal} ${guestLabel(found)}`;
  await requireGuestReachable(found, context, what);
  const guest = await reader.guestDetail(found);
  const planBasics = {
    refusal: what,
    target: guestTarget(guest, { identity: guestIdentityOf(guest), protected: guest.protection }),
    guards: [],
    reserves: [],
    locks: [`guest/${reader.name}/${guest.vmid}`],
  };
  return { guest, what, planBasics };
}

export const isUnusedDisk = ({ key }: Volume): boolean => key.startsWith('unused');

/** Writes disks as people can choose them: `volume:mp0 (/srv/data, local-zfs:subvol-103-disk-1)`. */
export function describeDiskChoices(disks: readonly Volume[]): string {
  return disks
    .map(({ key, mountpoint, volid }) => `volume:${key} (${[mountpoint, volid].filter(Boolean).join(', ')})`)
    .join('; ');
}

/** `wanted` is a key, a mount point or a volume id. */
export const findDisk = ({ volumes }: GuestDetail, wanted: string): Volume | undefined =>
  volumes.find(({ key, mountpoint, volid }) => [key, mountpoint, volid].includes(wanted));

/** The storage must be active on the guest's node, and take the disks of such a guest. */
export function requireDiskStorage(
  { node, type }: GuestDetail,
  storages: readonly Storage[],
  wanted: string | undefined,
  what: string,
): Storage {
  const takesDisks = ({ active, content }: Storage) => active && content.includes(diskContentType(type));
  const storage = wanted === undefined ? undefined : findByName(storages, wanted, ({ id }) => id);
  if (storage && takesDisks(storage)) return storage;
  const choices = storages.filter(takesDisks).map(({ id }) => `storage:${id}`);
  let why = 'It has no disk whose storage could be taken';
  if (wanted !== undefined) why = `${node} has no storage ${wanted}`;
  if (storage) why = `Storage ${storage.id} takes no disks of ${type === 'lxc' ? 'containers' : 'VMs'}`;
  if (storage && !storage.active) why = `Storage ${storage.id} is not active on ${node}`;
  const next = choices.length > 0 ? `choose one of ${choices.join(', ')}` : `check the storages of ${node} in Proxmox`;
  return fail('bad-input', { what, why, next });
}

export const LIFTS_PROTECTION_LINE = 'Proxmox demands that its protection is lifted for this. The plan sets it again.';
