import { OVERWRITE_FILL_LIMIT, RESTORE_FILL_LIMIT, roomForRestores } from '../../core/backups/restore-room.ts';
import type { Storage } from '../../core/cluster/cluster.ts';
import { hasTrait } from '../../core/pve/storage-types.ts';

/** Decides which of the restores that write to a thin storage has to stop. */

/** A restore that is under way, as far as it concerns one storage. */
export interface WritingRestore {
  readonly kind: 'test' | 'restore' | 'overwrite';
  /** Its plan has warned that it may not fit. */
  readonly mayNotFit: boolean;
  /** The size of its new disks on this storage. */
  readonly fullSize: number;
}

export interface FillScene {
  readonly storage: Storage;
  /** The other restores that write there and were not stopped, of any run. */
  readonly others: readonly WritingRestore[];
  /** A restore there was stopped, and the storage's figures may not show its room yet. */
  readonly isRoomComing: boolean;
  /** The storage has less room than at some time since this restore began. */
  readonly hasGrown: boolean;
  /** The bytes by which its last report was fuller than the one before. */
  readonly lastAdded: number;
}

const fillLimitOf = ({ kind }: Pick<WritingRestore, 'kind'>): number =>
  kind === 'overwrite' ? OVERWRITE_FILL_LIMIT : RESTORE_FILL_LIMIT;

/** The next report comes in 10 s, is read up to 5 s later, and a stop takes as long again. */
export const isFullSoon = (free: number, lastAdded: number): boolean => free < 2 * lastAdded;

function hasReached(storage: Storage, limit: number): boolean {
  const room = roomForRestores(storage, limit);
  return room !== undefined && room <= 0;
}

/** A test is missed least. After it come the restores that had no room of their own, and among equals the largest. */
function stopsSooner(one: WritingRestore, other: WritingRestore): boolean {
  if (one.kind !== other.kind) return one.kind === 'test';
  if (one.mayNotFit !== other.mayNotFit) return one.mayNotFit;
  return one.fullSize > other.fullSize;
}

export function mustStopForRoom(own: WritingRestore, scene: FillScene): boolean {
  const { hasGrown, isRoomComing, lastAdded, others, storage } = scene;
  if (!storage.active || !storage.total || storage.free === undefined || hasTrait(storage.type, 'thick')) return false;
  // A restore that is known to fit ends before the limit, however fast it writes.
  if (own.mayNotFit && isFullSoon(storage.free, lastAdded)) return true;
  if (!hasReached(storage, fillLimitOf(own))) return false;
  // The figures may be from before its old disks were deleted.
  if (own.kind === 'overwrite') return hasGrown;
  // So little is left that nobody can wait for another restore to make room.
  if (hasReached(storage, OVERWRITE_FILL_LIMIT)) return true;
  if (isRoomComing) return false;
  return !others.some((other) => stopsSooner(other, own));
}
