import type { z } from 'zod';
import type { Snapshot, Snapshots } from '../../src/core/cluster/cluster.ts';
import type { SnapshotsAnswer } from '../../src/core/pve/answers/for-commands.ts';
import { naturalOrder } from '../../src/core/text/order.ts';

type Row = z.output<typeof SnapshotsAnswer>[number];

/** The row `current` is no snapshot, but its parent is where the guest has gone on from. */
export function snapshotsFrom(rows: readonly Row[]): Snapshots {
  const base = rows.find((row) => row.name === 'current')?.parent;
  const snapshots = rows.filter((row) => row.name !== 'current').map(snapshotFrom);
  const parents = new Map(snapshots.map(({ name, parent }) => [name, parent]));
  const all = snapshots.toSorted(
    // Of two that were made in one second, the one that descends from the other is the newer.
    (a, b) => a.at - b.at || countAncestors(a, parents) - countAncestors(b, parents) || naturalOrder(a.name, b.name),
  );
  return { all, base };
}

/** The count goes no further than there are snapshots, should the config hold a circle. */
function countAncestors({ parent }: Snapshot, parents: ReadonlyMap<string, string | undefined>): number {
  let name = parent;
  let count = 0;
  while (name !== undefined && count < parents.size) {
    count += 1;
    name = parents.get(name);
  }
  return count;
}

/** The description loses the line feed that Proxmox appends. */
function snapshotFrom(row: Row): Snapshot {
  return {
    name: row.name,
    at: row.snaptime ?? 0,
    description: (row.description ?? '').trimEnd(),
    usable: !row.snapstate,
    memory: row.vmstate,
    parent: row.parent,
  };
}
