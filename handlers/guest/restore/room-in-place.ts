import type { ArchivedGuest } from '../../../src/core/backups/backups.ts';
import type { Backup, GuestDetail, Storage, Volume } from '../../../src/core/cluster/cluster.ts';
import type { PlanContext } from '../../../src/core/commands/command.ts';
import { throwRefusal } from '../../../src/core/failure.ts';
import type { PlanDanger } from '../../../src/core/plans/plan.ts';
import { hasTrait } from '../../../src/core/pve/storage-types.ts';
import { formatBytes } from '../../../src/core/text/format.ts';
import { answerOf, attempt } from '../../cluster/reading/attempt.ts';
import { disksDeletedByRestore } from './spared-disks.ts';
import { isListedAtFullSize, leavesTooLittleRoom } from './storage.ts';

/** Proxmox deletes a VM's disks before it allocates the new ones (qemu-server 9.2, source), so their room counts. */

/** What the overwrite of a VM does to one storage, in bytes. */
export interface RoomNeed {
  readonly storage: Storage;
  /** The sizes of the new disks. */
  readonly fullSize: number;
  /** The backup is known to hold at least so much. */
  readonly leastData: number;
  /** What the deleted disks give back. It is undefined if that is unknown. */
  readonly freed: number | undefined;
  /** The VM has its disks on other storages now. */
  readonly isNewThere: boolean;
}

/** `target` takes all disks. Without it, each returns to the storage that it was backed up from. */
export async function judgeRoomOverVm(
  vm: GuestDetail,
  source: { readonly backup: Backup; readonly archived: ArchivedGuest; readonly target: string | undefined },
  context: PlanContext,
): Promise<readonly PlanDanger[]> {
  const { archived, backup, target } = source;
  const deleted = disksDeletedByRestore(vm, archived);
  const made = archived.disks.filter(({ held, storage }) => held && storage !== undefined);
  const byStorage = Map.groupBy(made, ({ storage }) => target ?? storage);
  const storages = (await context.everything.storages(vm.node)).filter(({ id }) => byStorage.has(id));
  const needs = storages.map(async (storage): Promise<RoomNeed> => {
    const there = deleted.filter((disk) => disk.storage === storage.id);
    return {
      storage,
      fullSize: sum((byStorage.get(storage.id) ?? []).map(({ size }) => size)) ?? 0,
      // The size of an archive cannot be divided among storages.
      leastData: byStorage.size > 1 || isListedAtFullSize(backup) ? 0 : backup.size,
      freed: await readFreedBytes(vm, there, storage, context),
      isNewThere: deleted.length > 0 && there.length === 0,
    };
  });
  const warnings = (await Promise.all(needs)).flatMap((need) => judgeRoom(need, vm.node) ?? []);
  return warnings.length > 0 ? [{ code: 'may-not-fit', says: warnings.join(' ') }] : [];
}

/** Refuses where the disks are known not to fit, and returns a warning where they may not. */
export function judgeRoom(
  { storage, fullSize, leastData, freed, isNewThere }: RoomNeed,
  node: string,
): string | undefined {
  const { free, id } = storage;
  if (free === undefined) return undefined;
  const room = free + (freed ?? 0);
  const has = `${id} of ${node} has ${formatBytes(room)} free${freed ? ' once the old ones are deleted' : ''}`;
  const next = 'free space there, or choose another storage:';
  if (hasTrait(storage.type, 'thick')) {
    if (fullSize <= room) return undefined;
    const why = `The new disks need ${formatBytes(fullSize)} at once, and ${has}. The VM would be left without disks`;
    throwRefusal('conflict', { why, next });
  }
  // The VM may come back to its own storage however full that is. Any other keeps a margin, as for a copy.
  const needs = isNewThere ? leastData || fullSize : leastData;
  const isTooLarge = isNewThere ? leavesTooLittleRoom(storage, needs) : freed !== undefined && needs > room;
  if (isTooLarge) {
    const why = `The new disks ${leastData ? 'need at least' : 'may need'} ${formatBytes(needs)}, and ${has}, which its other guests need too`;
    throwRefusal('conflict', { why, next });
  }
  if (fullSize <= room) return undefined;
  const unknown = freed === undefined ? ' How much the old disks give back is unknown.' : '';
  return `The restored disks may grow to ${formatBytes(fullSize)}, and ${has}.${unknown}`;
}

/** Proxmox lists what a thin disk holds only if it is a file. For ZFS, the node program tells. */
async function readFreedBytes(
  { node, vmid }: GuestDetail,
  disks: readonly Volume[],
  { id, type, wipesRemoved }: Storage,
  { everything, nodes }: PlanContext,
): Promise<number | undefined> {
  if (disks.length === 0 || wipesRemoved) return 0;
  if (hasTrait(type, 'thick')) return sum(disks.map(({ bytes = 0 }) => bytes));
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
