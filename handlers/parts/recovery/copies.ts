import type { Storage } from '../../../src/core/cluster.ts';
import type { PlanContext } from '../../../src/core/command.ts';
import type { LostGuest, LostGuestArgs, ZfsSnapshot } from '../../../src/core/nodes.ts';
import { isMedium } from '../../../src/core/pve/volumes.ts';
import { setupOf } from './lost-guest.ts';

/** What other nodes have of a guest whose node is off. */

export interface Copy {
  readonly node: string;
  readonly guest: LostGuest;
  /** When its disks were replicated there, the oldest of them; epoch seconds. Undefined: all are on shared storage. */
  readonly taken?: number;
  /** The last replication ended half way: its disks are of different times. */
  readonly uneven: boolean;
  /** Disks that this node lacks: then the guest cannot start there. */
  readonly missing: readonly string[];
}

export async function copyOn(node: string, lost: LostGuestArgs, context: PlanContext): Promise<Copy> {
  const { nodes, everything } = context;
  const [guest, zfs, storages] = await Promise.all([
    nodes.lostGuest(node, lost),
    nodes.zfsSnapshots(node, lost.vmid),
    everything.storages(node),
  ]);
  const disks = disksOf(guest).filter(({ storage }) => !isShared(storages, storage));
  // Each storage numbers its disks by itself. Where the node tells no storages, each disk of a name needs a copy.
  const tellsStorages = zfs.snapshots.every(({ storage }) => storage !== undefined);
  const nameOf = ({ storage, volume }: Named) => (tellsStorages ? `${storage ?? ''}:${volume}` : volume);
  const named = [...Map.groupBy(disks, nameOf)].map(([name, same]) => ({
    keys: same.map(({ key }) => key),
    copies: lastReplications(zfs.snapshots.filter((one) => nameOf(one) === name)),
  }));
  const last = named.flatMap(({ copies }) => copies);
  return {
    node,
    guest,
    ...(last.length > 0 ? { taken: Math.min(...last.map(({ taken }) => taken)) } : {}),
    uneven: new Set(last.map(({ name }) => name)).size > 1,
    missing: named.flatMap(({ keys, copies }) =>
      copies.length >= keys.length ? [] : copies.length === 0 ? keys : [keys.join(' or ')],
    ),
  };
}

const isShared = (storages: readonly Storage[], id: string): boolean =>
  storages.some((storage) => storage.id === id && storage.shared && storage.active);

type Named = Pick<ZfsSnapshot, 'storage' | 'volume'>;

/** One for each data set. Without any replication it is somebody's leftover, and no copy. */
function lastReplications(snapshots: readonly ZfsSnapshot[]): readonly ZfsSnapshot[] {
  const all = snapshots.filter((one) => one.class === 'replication');
  return [...Map.groupBy(all, ({ dataset }) => dataset).values()].map((own) => own.at(-1)!);
}

/** Media in a drive are no disks, and a folder of the node has no storage. `volume` is the name that ZFS has. */
function disksOf(guest: LostGuest) {
  return setupOf(guest).volumes.flatMap(({ key, storage, volid }) => {
    if (storage === undefined || isMedium(volid) || key.startsWith('unused')) return [];
    return [{ key, storage, volume: volid.split(/[:/]/).at(-1)! }];
  });
}
