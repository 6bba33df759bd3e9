import { formatAge, listAtMost } from '../text/format.ts';

/**
 * Copies of guests that Proxmox does not make (syncoid, zrepl, zfs send), as monitoring last saw them. Times are epoch
 * seconds.
 */

export interface DiskCopy {
  /** The copy is on another node, or on a machine outside the cluster. */
  readonly host: string;
  readonly dataset: string;
  /** The copy holds the data of this moment. */
  readonly at: number;
  /** Judging by how often it is renewed, the copy counts as current until then. */
  readonly until: number;
  /** If the copy cannot be seen now, this says why. */
  readonly unknown?: string;
  /** The time of its newest shared snapshot, where nothing was written between that and `at`. */
  readonly snapshotAt?: number | undefined;
  /** It has a snapshot of this time, which came too late to be compared with the disk. It may have that data. */
  readonly mayBeAt?: number | undefined;
  /** On a machine outside the cluster, the configs that name it. Such a guest is a standby. */
  readonly usedBy?: readonly CopyUser[] | undefined;
}

export interface CopyUser {
  readonly vmid: number;
  readonly key: string;
  /** A volume id, or a path on that machine. */
  readonly source: string;
}

/** A disk or bind mount that only the guest's own node has. */
export interface CopiedDisk {
  readonly key: string;
  /** A volume id, or a path on the node. */
  readonly source: string;
  /** It is missing if the disk is not on ZFS. */
  readonly dataset?: string;
  /** Where the data set of a bind mount is mounted on the node. */
  readonly mountpoint?: string;
  /** The replication of Proxmox leaves it out. */
  readonly excluded?: boolean;
  /** There is a copy on the guest's own node, which would be lost with that node. */
  readonly isCopiedBeside?: boolean;
  /** If its snapshots cannot be seen now, this says why. */
  readonly unknown?: string;
  /** The newest comes first. */
  readonly copies: readonly DiskCopy[];
}

/** The disk has left its guest, or the guest its cluster. A job names data sets, and so it may go on sending. */
export interface FormerCopy {
  readonly original: GuestOnNode;
  readonly copy: Pick<DiskCopy, 'host' | 'dataset' | 'at' | 'snapshotAt' | 'usedBy'>;
}

export interface ZfsCopyReport {
  /**
   * The key is the vmid. A guest is left out if it has no snapshots and no disk that Proxmox's replication would skip.
   */
  readonly guests: Readonly<Record<number, { readonly node: string; readonly disks: readonly CopiedDisk[] }>>;
  /** Those on machines outside the cluster. No guest comes back from them. */
  readonly formerCopies?: readonly FormerCopy[] | undefined;
  /** For each node that does not report all guests, the ranges of vmids that it does report. */
  readonly only: Readonly<Record<string, readonly (readonly [number, number])[]>>;
  /** These machines could not be read, and may hold copies that were never seen. */
  readonly unread: readonly string[];
  /** The address of each machine outside the cluster, by its name. */
  readonly outside: Readonly<Record<string, string>>;
  /** Those of them that the bot reaches at the address of another cluster's node. */
  readonly outsideNodes?: Readonly<Record<string, NodeOfCluster>> | undefined;
}

export interface NodeOfCluster {
  /** Without it, only the name tells which node is meant. */
  readonly cluster?: string | undefined;
  readonly node: string;
}

/** A copy host may be called anything in the config. Unless its address tells more, it is the node of that name. */
export const nodeOfCopyHost = (host: string, seen: Pick<ZfsCopyReport, 'outsideNodes'>): NodeOfCluster =>
  seen.outsideNodes?.[host] ?? { node: host.replace(/\..*/, '') };

export const isSameNode = (one: NodeOfCluster, other: NodeOfCluster): boolean =>
  one.node.toLowerCase() === other.node.toLowerCase() &&
  (one.cluster === undefined || other.cluster === undefined || one.cluster === other.cluster);

/** The copies of another cluster's guests. They are for deciding: the asker may not be allowed to see that cluster. */
export interface ForeignCopies {
  readonly cluster: string;
  readonly report: ZfsCopyReport;
}

/** It returns undefined if monitoring has not searched for copies. */
export const findZfsCopyReport = (
  reports: readonly { readonly copies?: ZfsCopyReport }[] = [],
): ZfsCopyReport | undefined => reports.find(({ copies }) => copies)?.copies;

export interface GuestOnNode {
  readonly vmid: number;
  readonly node: string;
}

/** What was seen while the guest was on another node does not count, because its copy may be on its current node. */
export function copiedDisks({ vmid, node }: GuestOnNode, seen: ZfsCopyReport | undefined): readonly CopiedDisk[] {
  const guest = seen?.guests[vmid];
  if (guest?.node !== node) return [];
  return guest.disks;
}

/** Whether a copy of this guest would have been found on every machine that the bot knows. */
export function wereCopiesSearched({ vmid, node }: GuestOnNode, seen: ZfsCopyReport | undefined): boolean {
  if (!seen || seen.unread.length > 0) return false;
  const guest = seen.guests[vmid];
  if (guest && guest.node !== node) return false;
  const reportedRanges = seen.only[node];
  if (!reportedRanges) return true;
  return reportedRanges.some(([first, last]) => vmid >= first && vmid <= last);
}

export interface DiskCopyStatus {
  /** `partly` means that some of the disks have a copy and others have none. */
  readonly state: 'current' | 'old' | 'unknown' | 'partly';
  /** The same in words: `copy on ovh3 is 40 min old`. */
  readonly says: string;
}

/** Judges the copies of several disks together, by the worst of them. It returns undefined if no disk has a copy. */
export function diskCopyStatusOf(
  disks: readonly CopiedDisk[],
  now: number,
  searched = true,
): DiskCopyStatus | undefined {
  const isCurrent = ({ until, unknown }: DiskCopy) => unknown === undefined && now <= until;
  const bestCopies = disks.flatMap(({ copies }) => copies.find(isCurrent) ?? copies.slice(0, 1));
  const withoutKnownCopy = disks.filter(({ copies }) => copies.length === 0);
  const withoutCopy = withoutKnownCopy.filter(({ unknown }) => unknown === undefined);
  if (withoutCopy.length === disks.length) return undefined;
  if (bestCopies.length > 0 && withoutCopy.length > 0)
    return {
      state: 'partly',
      says: `${describeMissingCopies(withoutCopy, searched)}; the rest: ${describeAge(bestCopies, now)}`,
    };

  const whyDiskIsUnknown = withoutKnownCopy.find(({ unknown }) => unknown)?.unknown;
  if (whyDiskIsUnknown !== undefined) return { state: 'unknown', says: `unknown: ${whyDiskIsUnknown}` };

  const age = describeAge(bestCopies, now);
  const whyCopyIsUnknown = bestCopies.find(({ unknown }) => unknown)?.unknown;
  if (whyCopyIsUnknown !== undefined)
    return { state: 'unknown', says: `${age} if it is still there: ${whyCopyIsUnknown}` };
  return { state: bestCopies.every(isCurrent) ? 'current' : 'old', says: age };
}

function describeAge(copies: readonly DiskCopy[], now: number): string {
  const hosts = [...new Set(copies.map(({ host }) => host))].sort();
  const oldestAt = Math.min(...copies.map(({ at }) => at));
  return `copy on ${hosts.join(' and ')} is ${formatAge(now - oldestAt)} old`;
}

/** The list is cut, because some containers have 16 bind mounts. */
const MAX_NAMED_DISKS = 3;

/** Names the disks that lack a copy: `no copy of mp0 (tank/images)`. */
export function describeMissingCopies(disks: readonly CopiedDisk[], searched: boolean): string {
  const names = listAtMost(disks.map(describeDisk), MAX_NAMED_DISKS);
  if (searched) return `no copy of ${names}`;
  return `no copy seen of ${names}`;
}

function describeDisk({ key, source, dataset }: CopiedDisk): string {
  const isBindMount = source.startsWith('/');
  if (isBindMount) return `${key} (${dataset ?? source})`;
  return key;
}
