import { MINUTE } from '../basics/time-units.ts';
import type { GuestDetail, Volume } from '../cluster/guests.ts';
import { isAttachedDisk } from '../pve/volumes.ts';
import {
  type CopiedDisk,
  type DiskCopy,
  type FormerCopy,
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

/** The same for a last run of the job that nothing proves. */
export const mayBeCopiedAfter = (disks: readonly CopiedDisk[], at: number): boolean =>
  disks.some(({ copies }) => copies.some((copy) => latestTimeOf(copy) > at));

export const latestTimeOf = ({ at, mayBeAt = at }: DiskCopy): number => Math.max(at, mayBeAt);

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
  const uses = listTargets(seen).flatMap((target) => target.copy.usedBy?.map((user) => ({ ...target, user })) ?? []);
  const byConfig = Map.groupBy(uses, ({ copy, original, user }) => `${original.vmid} ${copy.host} ${user.vmid}`);
  return [...byConfig.values()].map((own) => ({
    // A group has at least one entry.
    ...nodeOfCopyHost(own[0]!.copy.host, seen),
    vmid: own[0]!.user.vmid,
    original: own[0]!.original,
    disks: own.map(({ copy: { at, dataset }, user: { source } }) => ({ source, dataset, at })),
    sentAt: Math.max(...own.map(({ copy }) => copy.snapshotAt ?? copy.at)),
  }));
}

/** Every data set that a job may write to. */
export function listTargets({ formerCopies = [], guests }: ZfsCopyReport): readonly FormerCopy[] {
  const present = Object.entries(guests).flatMap(([vmid, { node, disks }]) =>
    disks.flatMap(({ copies }) => copies.map((copy) => ({ original: { vmid: Number(vmid), node }, copy }))),
  );
  return [...present, ...formerCopies];
}

/** `pools` has the data set of each ZFS storage. */
export function datasetOfDisk({ storage = '', volid }: Volume, pools: ReadonlyMap<string, string> | undefined) {
  const parent = pools?.get(storage);
  return parent === undefined ? undefined : `${parent}/${volid.replace(/.*[:/]/, '')}`;
}

/**
 * The disks of a guest that are this copy, which is on its node. Its config may have changed since monitoring read it,
 * and root may have written it only a minute ago.
 */
export function disksOnCopy(
  { vmid, volumes }: Pick<GuestDetail, 'vmid' | 'volumes'>,
  { dataset, usedBy = [] }: Pick<DiskCopy, 'dataset' | 'usedBy'>,
  pools: ReadonlyMap<string, string> | undefined,
): readonly Volume[] {
  const isNamed = ({ volid }: Volume) => usedBy.some((user) => user.vmid === vmid && user.source === volid);
  return volumes.filter(isAttachedDisk).filter((disk) => isNamed(disk) || datasetOfDisk(disk, pools) === dataset);
}
