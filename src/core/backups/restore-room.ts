import { GIB } from '../basics/byte-units.ts';
import { asText } from '../basics/json.ts';
import type { Storage } from '../cluster/storages.ts';
import type { ApiCall } from '../plans/plan.ts';
import { hasTrait } from '../pve/storage-types.ts';
import { formatBytes, formatPercent } from '../text/format.ts';
import type { ArchivedDisk, Backup } from './backups.ts';

/**
 * Whether a restore fits on a storage. Nothing tells how much a backup holds once it is unpacked. So a plan refuses only
 * what surely does not fit, and the run measures a thin storage while it writes there.
 */

/** A thin storage that is full stops every guest on it, so a restore may fill it only this far. */
export const RESTORE_FILL_LIMIT = 0.95;
/** An overwrite has deleted the old disks, so stopping it costs more. */
export const OVERWRITE_FILL_LIMIT = 0.99;

/** On a larger storage, the same share would dwarf the guests that it is kept for. */
const RESERVE_FROM_AT_MOST = 1024 * GIB;

/** The bytes that must stay free at such a limit. */
export const reserveOn = ({ total = 0 }: Pick<Storage, 'total'>, limit = RESTORE_FILL_LIMIT): number =>
  Math.round(Math.min(total, RESERVE_FROM_AT_MOST) * (1 - limit));

/** The result of a restore that the bot has stopped at such a limit. */
export const STORAGE_FULL = 'storage-full';

/** What a restore writes to one storage, in bytes. */
export interface RestoreNeed {
  readonly least: number;
  readonly most: number;
}

export type RoomVerdict = 'fits' | 'may-not-fit' | 'does-not-fit';

/** A Backup Server lists the backup of a VM at the size of its disks, however empty they are. */
export const isListedAtFullSize = ({ volid }: Pick<Backup, 'volid'>): boolean => volid.includes(':backup/vm/');

/** Unpacked, a backup is at least as large as it is listed. */
export const leastDataOf = (backup: Pick<Backup, 'volid' | 'size'>): number =>
  isListedAtFullSize(backup) ? 0 : backup.size;

/** `fullSize` is that of the new disks on this storage, and `leastData` what they are known to hold. */
export function needOfRestore({ type }: Pick<Storage, 'type'>, fullSize: number, leastData: number): RestoreNeed {
  if (hasTrait(type, 'thick')) return { least: fullSize, most: fullSize };
  // A container's disk without a limit has the size 0.
  return { least: leastData, most: Math.max(fullSize, leastData) };
}

export const sumOfNeeds = (needs: readonly RestoreNeed[]): RestoreNeed => ({
  least: needs.reduce((sum, { least }) => sum + least, 0),
  most: needs.reduce((sum, { most }) => sum + most, 0),
});

/** The bytes that restores may write. It is negative beyond the limit, and undefined if the storage reports no figures. */
export function roomForRestores(storage: Storage, limit = RESTORE_FILL_LIMIT): number | undefined {
  const { free, type } = storage;
  if (free === undefined || hasTrait(type, 'thick')) return free;
  return free - reserveOn(storage, limit);
}

/** `needs` are those of all restores that go there. It is undefined if the storage reports no figures. */
export function judgeRestoreRoom(
  storage: Storage,
  needs: readonly RestoreNeed[],
  limit = RESTORE_FILL_LIMIT,
): RoomVerdict | undefined {
  const room = roomForRestores(storage, limit);
  if (room === undefined) return undefined;
  const { least, most } = sumOfNeeds(needs);
  if (least > room) return 'does-not-fit';
  return most > room ? 'may-not-fit' : 'fits';
}

/** It follows the sentence of a `may-not-fit` danger. */
export function describeFillLimit(storage: Storage, limit = RESTORE_FILL_LIMIT): string {
  const isLarge = (storage.total ?? 0) > RESERVE_FROM_AT_MOST;
  const when = isLarge ? `with ${formatBytes(reserveOn(storage, limit))} left` : `at ${formatPercent(limit)}`;
  return `A full storage stops every guest on it, so Bascule tries to stop the restore in time: ${when}, or sooner if it fills fast.`;
}

/** A container's disks are parameters of the call. A VM's go to its `storage`, or else each to its own. */
export function storageOfRestoredDisk(params: ApiCall['params'], disk: ArchivedDisk): string | undefined {
  const given = params[disk.key] ?? params['storage'];
  return given === undefined ? disk.storage : asText(given).split(':')[0];
}
