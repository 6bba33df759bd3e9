import { MINUTE } from '../basics/time-units.ts';
import {
  type CopiedDisk,
  type DiskCopy,
  type NodeOfCluster,
  nodeOfCopyHost,
  type ZfsCopyReport,
} from '../systems/zfs-copies.ts';
import { listFirstNames } from '../text/format.ts';

/** What the ZFS copies of a guest's disks are worth together. `judgeComeback` compares that with its backups. */

export interface ChosenCopy {
  readonly disk: CopiedDisk;
  readonly copy: DiskCopy;
}

export interface SentCopy {
  readonly disks: readonly ChosenCopy[];
  /** It is as old as its oldest disk, in epoch seconds. */
  readonly at: number;
  /** Its disks are of different runs of the job. */
  readonly isUneven: boolean;
}

/** The snapshots of one run are made within this time. */
const ONE_RUN = 5 * MINUTE;

/** Takes the newest copy of each disk, and one that can be seen first. It is undefined unless every disk has one. */
export function findSentCopy(
  all: readonly CopiedDisk[],
  isUsable: (copy: DiskCopy, disk: CopiedDisk) => boolean = () => true,
): SentCopy | undefined {
  const disks = all.flatMap((disk) => {
    const usable = disk.copies.filter((copy) => isUsable(copy, disk));
    const copy = usable.find(({ unknown }) => unknown === undefined) ?? usable[0];
    return copy ? { disk, copy } : [];
  });
  if (disks.length === 0 || disks.length < all.length) return undefined;
  const at = Math.min(...disks.map(({ copy }) => copy.at));
  return { disks, at, isUneven: disks.some(({ copy }) => (copy.snapshotAt ?? copy.at) > at + ONE_RUN) };
}

/** Whether any disk has a copy with something that was written after this time. */
export const isCopiedAfter = (disks: readonly CopiedDisk[], at: number): boolean =>
  disks.some(({ copies }) => copies.some((copy) => copy.at > at));

const parentOf = (dataset: string): string => dataset.replace(/\/[^/]*$/, '');

/** Gives `tank/copies on beech`. Guests that one job sends share these words. */
export function describePlaceOfCopy({ disks }: SentCopy): string {
  const places = disks.map(({ copy }) => `${parentOf(copy.dataset)} on ${copy.host}`);
  return listFirstNames([...new Set(places)], 3);
}

/** A guest of another cluster or host whose config names copies of a guest's disks. */
export interface StandbyConfig extends NodeOfCluster {
  readonly vmid: number;
  /** The guest whose disks are sent there, and its node. */
  readonly original: { readonly vmid: number; readonly node: string };
  /** Its disks that are such copies. `source` is how its config names one. */
  readonly disks: readonly { readonly source: string; readonly dataset: string; readonly at: number }[];
  /** When the newest of their snapshots was made. */
  readonly sentAt: number;
}

/** Lists every config that names a copy, also of only one disk: the sender overwrites that all the same. */
export function listStandbyConfigs(seen: ZfsCopyReport): readonly StandbyConfig[] {
  return Object.entries(seen.guests).flatMap(([number, { node, disks }]) => {
    const uses = disks.flatMap(({ copies }) =>
      copies.flatMap((copy) => copy.usedBy?.map((user) => ({ copy, user })) ?? []),
    );
    return [...Map.groupBy(uses, ({ copy, user }) => `${copy.host} ${user.vmid}`).values()].map((own) => ({
      // A group has at least one entry.
      ...nodeOfCopyHost(own[0]!.copy.host, seen),
      vmid: own[0]!.user.vmid,
      original: { vmid: Number(number), node },
      disks: own.map(({ copy: { at, dataset }, user: { source } }) => ({ source, dataset, at })),
      sentAt: Math.max(...own.map(({ copy }) => copy.snapshotAt ?? copy.at)),
    }));
  });
}
