import { span } from './text/format.ts';

/** Copies of guests that Proxmox does not make (syncoid, zrepl, zfs send), as monitoring last saw them. Times: epoch seconds. */

export interface DiskCopy {
  /** Another node, or a machine outside the cluster. */
  readonly host: string;
  readonly dataset: string;
  /** It holds the data of this moment. */
  readonly at: number;
  /** By its own rhythm it counts as current until then. */
  readonly until: number;
  /** Why it cannot be seen now. */
  readonly unknown?: string;
}

/** A disk or bind mount that only the guest's own node has. */
export interface CopiedDisk {
  readonly key: string;
  /** A volume id, or a path of the node. */
  readonly source: string;
  /** It has none where it is not on ZFS. */
  readonly dataset?: string;
  /** Where the data set of a bind mount is mounted on the node. */
  readonly mountpoint?: string;
  /** The replication of Proxmox leaves it out. */
  readonly excluded?: boolean;
  /** Its own node has a copy, which is lost with that node. */
  readonly isCopiedBeside?: boolean;
  /** Why its snapshots cannot be seen now. */
  readonly unknown?: string;
  /** The newest comes first. */
  readonly copies: readonly DiskCopy[];
}

export interface SeenCopies {
  /** By vmid. A guest is left out if it has no snapshots, and nothing that Proxmox's replication would leave out. */
  readonly guests: Readonly<Record<number, { readonly node: string; readonly disks: readonly CopiedDisk[] }>>;
  /** By node, the first and last numbers of the guests that it tells of, where those are not all. */
  readonly only: Readonly<Record<string, readonly (readonly [number, number])[]>>;
  /** Machines that may hold copies which were never seen. */
  readonly unread: readonly string[];
  /** By name, the address of each machine outside the cluster. */
  readonly outside: Readonly<Record<string, string>>;
}

/** It is undefined where monitoring has not looked for them. */
export const seenCopies = (reports: readonly { readonly copies?: SeenCopies }[] = []): SeenCopies | undefined =>
  reports.find(({ copies }) => copies)?.copies;

/** So the lines of a lost node begin that tell of them. The card of a failover takes them over. */
export const SENT_COPY = 'Copied by zfs send: ';

interface Placed {
  readonly vmid: number;
  readonly node: string;
}

/** What was seen while the guest was on another node does not count: its copy may be on this one. */
export function copiedDisks({ vmid, node }: Placed, seen: SeenCopies | undefined): readonly CopiedDisk[] {
  const guest = seen?.guests[vmid];
  return guest?.node === node ? guest.disks : [];
}

/** Whether a copy of this guest would have been found on every machine that the bot knows. */
export function isSearched({ vmid, node }: Placed, seen: SeenCopies | undefined): boolean {
  if (!seen || seen.unread.length > 0 || (seen.guests[vmid]?.node ?? node) !== node) return false;
  return seen.only[node]?.some(([first, last]) => vmid >= first && vmid <= last) ?? true;
}

export interface CopyStanding {
  /** partly: some of these disks have a copy, and others none. */
  readonly state: 'current' | 'old' | 'unknown' | 'partly';
  /** `copy on ovh3 is 40 min old` */
  readonly says: string;
}

/** How well these disks are copied together: as the worst of them. It is undefined where none has a copy. */
export function standingOf(disks: readonly CopiedDisk[], now: number, searched = true): CopyStanding | undefined {
  const isCurrent = ({ until, unknown }: DiskCopy) => unknown === undefined && now <= until;
  const best = disks.flatMap(({ copies }) => copies.find(isCurrent) ?? copies.slice(0, 1));
  const bare = disks.filter(({ copies }) => copies.length === 0);
  const lacking = bare.filter(({ unknown }) => unknown === undefined);
  if (lacking.length === disks.length) return undefined;
  if (best.length > 0 && lacking.length > 0)
    return { state: 'partly', says: `${noCopyOf(lacking, searched)}; the rest: ${ageOf(best, now)}` };
  const hidden = bare.find(({ unknown }) => unknown)?.unknown;
  if (hidden !== undefined) return { state: 'unknown', says: `unknown: ${hidden}` };
  const unknown = best.find((copy) => copy.unknown)?.unknown;
  if (unknown !== undefined) return { state: 'unknown', says: `${ageOf(best, now)} if it is still there: ${unknown}` };
  return { state: best.every(isCurrent) ? 'current' : 'old', says: ageOf(best, now) };
}

function ageOf(copies: readonly DiskCopy[], now: number): string {
  const hosts = [...new Set(copies.map(({ host }) => host))].sort();
  return `copy on ${hosts.join(' and ')} is ${span(now - Math.min(...copies.map(({ at }) => at)))} old`;
}

/** Some containers have 16 bind mounts. */
const NAMED = 3;

/** `NO copy of mp0 (tank/images)` */
export function noCopyOf(disks: readonly CopiedDisk[], searched: boolean): string {
  const names = disks
    .slice(0, NAMED)
    .map(({ key, source, dataset }) => (source.startsWith('/') ? `${key} (${dataset ?? source})` : key));
  const more = disks.length > NAMED ? ` and ${disks.length - NAMED} more` : '';
  return `${searched ? 'NO copy' : 'no copy seen'} of ${names.join(', ')}${more}`;
}
