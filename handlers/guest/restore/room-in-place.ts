import type { ArchivedGuest } from '../../../src/core/backups/backups.ts';
import {
  describeFillLimit,
  judgeRestoreRoom,
  leastDataOf,
  needOfRestore,
  OVERWRITE_FILL_LIMIT,
  RESTORE_FILL_LIMIT,
  storageOfRestoredDisk,
} from '../../../src/core/backups/restore-room.ts';
import type { Backup, GuestDetail, Storage, Volume } from '../../../src/core/cluster/cluster.ts';
import type { PlanContext } from '../../../src/core/commands/command.ts';
import { throwRefusal } from '../../../src/core/failure.ts';
import type { ApiCall, PlanDanger } from '../../../src/core/plans/plan.ts';
import { hasTrait } from '../../../src/core/pve/storage-types.ts';
import { formatBytes } from '../../../src/core/text/format.ts';
import { answerOf, attempt } from '../../cluster/reading/attempt.ts';
import { disksDeletedByRestore } from './spared-disks.ts';

/**
 * Proxmox deletes a VM's disks before it allocates the new ones (qemu-server 9.2, source), so their room counts. It deletes
 * a container's after that, but before it unpacks, so their room counts only on thin storage.
 */

/** What the overwrite of a guest does to one storage, in bytes. */
export interface RoomNeed {
  readonly storage: Storage;
  /** The sizes of the new disks. */
  readonly fullSize: number;
  /** The backup is known to hold at least so much. */
  readonly leastData: number;
  /** What the deleted disks give back. It is undefined if that is unknown. */
  readonly freed: number | undefined;
  /** The sizes of the deleted disks, which bound that. */
  readonly deletedSize: number;
  /** The guest has its disks on other storages now. */
  readonly isNewThere: boolean;
}

/** `params` are those of the restore. */
export async function judgeRoomOverGuest(
  guest: GuestDetail,
  source: { readonly backup: Backup; readonly archived: ArchivedGuest; readonly params: ApiCall['params'] },
  context: PlanContext,
): Promise<readonly PlanDanger[]> {
  const { archived, backup, params } = source;
  const deleted = disksDeletedByRestore(guest, archived);
  // A container gets an empty disk in place of one that was not backed up.
  const made = archived.disks.filter(({ held, storage }) => (held || guest.type === 'lxc') && storage !== undefined);
  const byStorage = Map.groupBy(made, (disk) => storageOfRestoredDisk(params, disk));
  const storages = (await context.everything.storages(guest.node)).filter(({ id }) => byStorage.has(id));
  const needs = storages.map(async (storage): Promise<RoomNeed> => {
    const there = deleted.filter((disk) => disk.storage === storage.id);
    return {
      storage,
      fullSize: sum((byStorage.get(storage.id) ?? []).map(({ size }) => size)) ?? 0,
      // The size of an archive cannot be divided among storages.
      leastData: byStorage.size > 1 ? 0 : leastDataOf(backup),
      freed: await readFreedBytes(guest, there, storage, context),
      deletedSize: there.reduce((total, { bytes }) => total + (bytes || Infinity), 0),
      isNewThere: deleted.length > 0 && there.length === 0,
    };
  });
  const warnings = (await Promise.all(needs)).flatMap((need) => judgeRoom(need, guest) ?? []);
  return warnings.length > 0 ? [{ code: 'may-not-fit', says: warnings.join(' ') }] : [];
}

/** Refuses where the disks are known not to fit, and returns a warning where they may not. */
function judgeRoom(
  { storage, fullSize, leastData, freed, deletedSize, isNewThere }: RoomNeed,
  { node, type }: GuestDetail,
): string | undefined {
  const { free, id } = storage;
  if (free === undefined) return undefined;
  const room = free + (freed ?? 0);
  const need = needOfRestore(storage, fullSize, leastData);
  const judgeWith = (givenBack: number, limit: number) =>
    judgeRestoreRoom({ ...storage, free: free + givenBack }, [need], limit);
  const has = `${id} of ${node} has ${formatBytes(room)} free${freed ? ' once the old ones are deleted' : ''}`;
  const next = 'free space there, or choose another storage:';
  // The guest may come back to its own storage as long as the run would let it. Any other keeps a margin, as for a copy.
  const fillLimit = isNewThere ? RESTORE_FILL_LIMIT : OVERWRITE_FILL_LIMIT;
  const isTooLarge = judgeWith(freed ?? deletedSize, fillLimit) === 'does-not-fit';
  if (isTooLarge && hasTrait(storage.type, 'thick')) {
    const why = `The new disks need ${formatBytes(fullSize)} at once, and ${has}`;
    if (type === 'lxc') throwRefusal('conflict', { why, next: `free space there, or ${CONTAINER_NEEDS_BOTH}` });
    throwRefusal('conflict', { why: `${why}. The VM would be left without disks`, next });
  }
  if (isTooLarge) {
    const needs = leastData > 0 ? `at least ${formatBytes(leastData)}` : 'room';
    throwRefusal('conflict', { why: `The new disks need ${needs}, and ${has}, which its other guests need too`, next });
  }
  if (judgeWith(freed ?? 0, OVERWRITE_FILL_LIMIT) === 'fits') return undefined;
  const unknown = freed === undefined ? ' How much the old disks give back is unknown.' : '';
  const limit = `${describeFillLimit(storage, OVERWRITE_FILL_LIMIT)} The guest then has no disks until a backup is restored.`;
  return `The restored disks may grow to ${formatBytes(need.most)}, and ${has}.${unknown} ${limit}`;
}

const CONTAINER_NEEDS_BOTH =
  'choose another storage:. Proxmox makes a container’s new disks before it deletes the old ones. To need room for one set only, back it up, destroy it, and ask again with from:';

/** Proxmox lists what a thin disk holds only if it is a file. For ZFS, the node program tells. */
async function readFreedBytes(
  { node, type: guestType, vmid }: GuestDetail,
  disks: readonly Volume[],
  { id, type, wipesRemoved }: Storage,
  { everything, nodes }: PlanContext,
): Promise<number | undefined> {
  if (disks.length === 0 || wipesRemoved) return 0;
  if (hasTrait(type, 'thick')) return guestType === 'lxc' ? 0 : sum(disks.map(({ bytes = 0 }) => bytes));
  if (hasTrait(type, 'image-files')) {
    const volumes = answerOf(await attempt(() => everything.contents(node, id)));
    return sum(disks.map(({ volid }) => volumes?.find((volume) => volume.volid === volid)?.used));
  }
  if (type !== 'zfspool' || !nodes.has(node)) return undefined;
  const volumes = answerOf(await attempt(() => nodes.zfsSnapshots(node, vmid)))?.volumes;
  const usedBy = ({ volid }: Volume) =>
    volumes?.find(({ storage, volume }) => storage === id && volume === volid.split(/[:/]/).at(-1))?.used;
  return sum(disks.map(usedBy));
}

/** The sum is unknown if a part is. */
const sum = (parts: readonly (number | undefined)[]): number | undefined =>
  parts.reduce((total, part) => (total === undefined || part === undefined ? undefined : total + part), 0);
