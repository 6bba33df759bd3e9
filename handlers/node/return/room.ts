import type { Storage } from '../../../src/core/cluster/cluster.ts';

/** Restored guests arrive beside their old disks, so the node needs room for them twice. */

export interface Arrival {
  readonly vmid: number;
  readonly bytesByStorage: ReadonlyMap<string, number>;
}

/** Beside old disks, which can go instead, the moves leave this much of a storage free. Below it, an alert calls people. */
const SPARE_BESIDE_OLD_DISKS = 0.1;

/** Adds the guests up in their order. Returns, by vmid, the storage that has no room left for that guest. */
export function findGuestsWithoutRoom(
  arrivals: readonly Arrival[],
  storages: readonly Pick<Storage, 'id' | 'free' | 'total'>[],
  storagesWithOldDisks: ReadonlySet<string>,
): ReadonlyMap<number, string> {
  const room = new Map<string, number>();
  for (const { id, free, total = 0 } of storages) {
    const spare = storagesWithOldDisks.has(id) ? total * SPARE_BESIDE_OLD_DISKS : 0;
    // The plan names an unknown room as a danger.
    if (free !== undefined) room.set(id, free - spare);
  }
  const roomOn = (id: string) => room.get(id) ?? Infinity;
  const withoutRoom = new Map<number, string>();
  for (const { vmid, bytesByStorage } of arrivals) {
    const [full] = [...bytesByStorage].find(([id, bytes]) => bytes > 0 && bytes >= roomOn(id)) ?? [];
    if (full !== undefined) withoutRoom.set(vmid, full);
    else for (const [id, bytes] of bytesByStorage) room.set(id, roomOn(id) - bytes);
  }
  return withoutRoom;
}
