import type { GuestType } from './guests.ts';

/**
 * Clusters that share a backup storage may each have a guest with the same vmid, and Proxmox files their backups
 * together. This file says whose a backup is, for commands and for monitoring alike.
 */

/** It is absent where a backup is this cluster's own. */
export type OtherOwner = 'another-cluster' | 'unknown';

export interface BackupCandidate {
  readonly name?: string | undefined;
  readonly cluster?: string | undefined;
}

/** A guest of another cluster that has the same backup storage. It is for judging, and must never be shown. */
export interface ForeignGuest extends BackupCandidate {
  readonly vmid: number;
  readonly type: GuestType;
  /** No backup job of its cluster writes to that storage, as at a standby site that only restores from it. */
  readonly isOnlyReading?: boolean;
}

/** The vmids that other clusters use where this one keeps its backups. */
export interface SharedVmids {
  /** The value is the id of that storage in this cluster. */
  readonly storageByVmid: ReadonlyMap<number, string>;
  /** Nothing is known of some cluster, which may have the same storage. */
  readonly hasGap: boolean;
}

interface NotedBackup {
  readonly volid: string;
  readonly at: number;
  readonly notes?: string | undefined;
}

export const UNKNOWN_OWNER_LINE =
  "Backups that may be of another cluster's guest with the same number do not count. Give each cluster its own namespace, or put {{cluster}} and {{guestname}} in the notes of its jobs.";

export const isOwnBackup = ({ owner }: { readonly owner?: OtherOwner | undefined }): boolean => owner === undefined;

export const guestTypeOfBackup = (volid: string): GuestType =>
  /vzdump-qemu-|:backup\/vm\//.test(volid) ? 'qemu' : 'lxc';

export const notesMention = (notes: string | undefined, word: string | undefined): boolean =>
  Boolean(word) && (notes ?? '').split(/[^\w.-]+/).some((one) => one.toLowerCase() === word?.toLowerCase());

/**
 * Judges all backups that one vmid has on one storage, and returns those that are not known to be ours with their
 * `owner`. The notes hold the guest's name unless somebody changed the template (PVE 9.2).
 */
export function judgeBackupOwners<B extends NotedBackup>(
  backups: readonly B[],
  ours: BackupCandidate | undefined,
  twins: readonly ForeignGuest[],
): readonly (B & { readonly owner?: OtherOwner | undefined })[] {
  const strays = findStrays(backups, ours?.name);
  if (twins.length === 0 && strays.size === 0) return backups;
  return backups.map((backup) => {
    const rivals = twins.filter(({ type }) => type === guestTypeOfBackup(backup.volid));
    if (rivals.length === 0) return strays.has(backup) ? { ...backup, owner: 'unknown' } : backup;
    const owner = judgeAmongTwins(backup.notes, ours, rivals);
    return owner ? { ...backup, owner } : backup;
  });
}

/** The name decides. Between guests of one name, or without any, the cluster in the notes does. */
function judgeAmongTwins(
  notes: string | undefined,
  ours: BackupCandidate | undefined,
  twins: readonly ForeignGuest[],
): OtherOwner | undefined {
  for (const sign of ['name', 'cluster'] as const) {
    const fitsOurs = notesMention(notes, ours?.[sign]);
    const fitsTheirs = twins.some((twin) => notesMention(notes, twin[sign]));
    if (fitsOurs !== fitsTheirs) return fitsOurs ? undefined : 'another-cluster';
  }
  const isOnlyOurs = notesMention(notes, ours?.name) && twins.every(({ isOnlyReading }) => isOnlyReading);
  return isOnlyOurs ? undefined : 'unknown';
}

/**
 * A cluster that the bot does not know shows only in the notes: after backups with our guest's name, others come with
 * another. Those of a guest that was renamed all come before.
 */
function findStrays<B extends NotedBackup>(backups: readonly B[], ourName: string | undefined): ReadonlySet<B> {
  const byNotes = [...Map.groupBy(backups, ({ notes }) => notes?.trim() ?? '')];
  if (byNotes.length < 2) return new Set();
  const named = byNotes.filter(([notes]) => notesMention(notes, ourName));
  const oursSince = named.flatMap(([, group]) => group).reduce((first, { at }) => Math.min(first, at), Infinity);
  const strays = byNotes.filter(([notes, group]) => {
    if (notes === '' || notesMention(notes, ourName)) return false;
    const isFromJob = /^[\w.-]+$/.test(notes) || group.length > 1;
    return isFromJob && group.some(({ at }) => at > oursSince);
  });
  return new Set(strays.flatMap(([, group]) => group));
}
