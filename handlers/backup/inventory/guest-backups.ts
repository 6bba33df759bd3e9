import type { Backup, ClusterReader, Guest, UnreadStorage } from '../../../src/core/cluster/cluster.ts';
import { fail } from '../../../src/core/failure.ts';
import { describeSilentStorage } from '../../../src/core/pve/silent-storage.ts';
import { withRefusalTitle } from '../../cluster/reading/attempt.ts';
import { confirmNewestOwners, isOfAnotherCluster } from './owners.ts';

/** These functions list the backups of one guest, and never take a storage that was not read for an empty one. */

type GuestOnNode = Pick<Guest, 'vmid' | 'node'>;

export interface GuestBackups {
  /** The newest comes first. */
  readonly backups: readonly Backup[];
  /** These storages may have more. */
  readonly unread: readonly UnreadStorage[];
}

export async function readGuestBackups(reader: ClusterReader, guest: GuestOnNode): Promise<GuestBackups> {
  const { found, unread } = await reader.backups(guest);
  return { backups: await confirmNewestOwners(found, guest.node, reader), unread };
}

/**
 * For a command that cannot do without a backup. It waits for the storage of `volid`, or for every storage if
 * the others have no backup, and refuses if that stays unread.
 */
export async function readNeededBackups(
  reader: ClusterReader,
  guest: GuestOnNode,
  volid: string | undefined,
  what: string,
): Promise<GuestBackups> {
  const findNeeded = ({ backups, unread }: GuestBackups) =>
    unread.filter(({ id }) => (volid === undefined ? backups.every(isOfAnotherCluster) : volid.startsWith(`${id}:`)));
  const first = await readGuestBackups(reader, guest);
  const ids = findNeeded(first).map(({ id }) => id);
  if (ids.length === 0) return first;
  await withRefusalTitle(what, () => reader.storages(guest.node, ids));
  const second = await readGuestBackups(reader, guest);
  const [unread] = findNeeded(second);
  if (!unread) return second;
  const why = volid === undefined ? `${unread.why}, and no other storage has a backup of it` : unread.why;
  return fail('unavailable', { what, why, next: describeSilentStorage(guest.node, unread.id).next });
}

export const nameStorages = (storages: readonly UnreadStorage[]): string => storages.map(({ id }) => id).join(', ');
