import {
  type BackupCandidate,
  type ForeignGuest,
  isOwnBackup,
  judgeBackupOwners,
  possibleTwins,
} from '../../../core/backup-owner.ts';
import { cachePerObject } from '../../../core/cache-per-object.ts';
import type { Observation } from '../../../core/news.ts';
import { StorageContentRow, vmidOfBackup } from '../../../core/pve/answers/storage.ts';
import { oncePerAnswerInSteps, readableRowsInSteps } from '../read-answers.ts';

/** Remembers the newest good archive of each guest on each backup storage. Times are epoch seconds. */

export interface ArchiveMemory {
  /** This says for each vmid when it was first seen. 0: it existed when monitoring started. */
  since: Record<number, number>;
  /** This says for each storage when it was last listed with anything in it. */
  listed: Record<string, number>;
  /** This is the time of each guest's newest good backup on any storage. */
  good: Record<number, number>;
  /** This is the same for each `node/storage`. The first release stored only `good`. */
  goodOn?: Record<string, Record<number, number>>;
  /** This says for each storage since when it lists nothing at all, and when it last did so. */
  empty?: Record<string, { since: number; at: number }>;
  /** These storages are known only from task logs. */
  logged?: Record<string, true>;
  /** These guests have a backup on that storage that is newer than their own, and of which nobody can tell the owner. */
  unknownOwner?: Record<string, number[]>;
}

type Archive = StorageContentRow & { ctime: number };

export const archiveRows = oncePerAnswerInSteps(function* (data) {
  const content = yield* readableRowsInSteps(StorageContentRow, data);
  return content.filter((row): row is Archive => row.ctime !== undefined);
});

type SignsOfOwners = Pick<Observation, 'cluster' | 'foreignGuests' | 'hasUnseenNeighbour' | 'hasNamelessNotes'>;

interface Listing extends SignsOfOwners {
  readonly node: string;
  readonly storage: string;
  readonly data: unknown;
  readonly at: number;
  /** It is set where the list was asked for only one guest. */
  readonly vmid?: number | undefined;
}

const hasFailedVerification = ({ verification }: Archive): boolean => verification?.state === 'failed';

type Guests = Readonly<Record<number, BackupCandidate>>;

const groupByVmid = cachePerObject((guests: readonly ForeignGuest[]) => Map.groupBy(guests, ({ vmid }) => vmid));

/** Says whose the archives of one vmid are, as commands do. */
export function judgeArchives(
  archives: readonly Archive[],
  vmid: number,
  { cluster, foreignGuests, hasUnseenNeighbour, hasNamelessNotes }: SignsOfOwners,
  guests: Guests,
) {
  const backups = archives.map((archive) => ({ ...archive, at: archive.ctime }));
  const ours = guests[vmid] && { name: guests[vmid].name, cluster, hasNamelessNotes };
  const twins = (foreignGuests && groupByVmid(foreignGuests).get(vmid)) ?? [];
  return judgeBackupOwners(backups, ours, hasUnseenNeighbour ? [...twins, ...possibleTwins(vmid)] : twins);
}

export function rememberArchives(memory: ArchiveMemory, listing: Listing, guests: Guests): void {
  const { node, storage, data, at, vmid: onlyVmid } = listing;
  const groups = [...Map.groupBy(archiveRows(data), vmidOfBackup)];
  const archivesByGuest = groups.filter((group): group is [number, Archive[]] => group[0] !== undefined);
  const isWholeList = onlyVmid === undefined;
  memory.empty ??= {};
  memory.goodOn ??= {};
  if (isWholeList) delete memory.logged?.[storage];
  if (archivesByGuest.length === 0) {
    // A missing right also gives an empty list, so the known backups are not forgotten.
    if (isWholeList) memory.empty[storage] = { since: memory.empty[storage]?.since ?? at, at };
    return;
  }
  if (isWholeList) {
    memory.listed[storage] = at;
    delete memory.empty[storage];
  }

  const newest: Record<number, number> = {};
  const withoutAny: number[] = [];
  const unknownOwner = new Set(isWholeList ? [] : memory.unknownOwner?.[storage]?.filter((vmid) => vmid !== onlyVmid));
  for (const [vmid, archives] of archivesByGuest) {
    const usable = judgeArchives(archives, vmid, listing, guests).filter(
      (archive) => !hasFailedVerification(archive) && archive.owner !== 'another-cluster',
    );
    if (usable.length === 0) withoutAny.push(vmid);
    for (const { ctime } of usable.filter(isOwnBackup)) {
      if (ctime >= (newest[vmid] ?? memory.since[vmid] ?? 0)) newest[vmid] = ctime;
    }
    if (usable.some(({ ctime, owner }) => owner && ctime > (newest[vmid] ?? 0))) unknownOwner.add(vmid);
  }
  if (unknownOwner.size > 0) memory.unknownOwner = { ...memory.unknownOwner, [storage]: [...unknownOwner] };
  else delete memory.unknownOwner?.[storage];
  // A guest that is not in the list may be one whose backups this token may not see.
  const place = `${node}/${storage}`;
  memory.goodOn[place] = { ...memory.goodOn[place], ...newest };

  // A guest whose only backups are damaged or another cluster's has none there, through whichever node it was seen.
  for (const times of timesPerNode(memory, storage)) {
    for (const vmid of withoutAny) delete times[vmid];
  }

  const timesEverywhere = Object.values(memory.goodOn);
  for (const [vmid] of archivesByGuest) {
    const backupTimes = timesEverywhere.map((times) => times[vmid]).filter((time) => time !== undefined);
    if (backupTimes.length > 0) memory.good[vmid] = Math.max(...backupTimes);
    else delete memory.good[vmid];
  }
}

/**
 * Logs reach back only so far, so they add to what is known and take nothing away. While some are unread, the newest
 * backup may be among them, and the storage counts as not listed.
 */
export function rememberLoggedBackups(memory: ArchiveMemory, { node, storage, data, at }: Listing, isWhole: boolean) {
  memory.goodOn ??= {};
  const times = { ...memory.goodOn[`${node}/${storage}`] };
  for (const { vmid, ctime } of archiveRows(data)) {
    if (vmid === undefined || ctime < (times[vmid] ?? memory.since[vmid] ?? 0)) continue;
    times[vmid] = ctime;
    memory.good[vmid] = Math.max(ctime, memory.good[vmid] ?? 0);
  }
  memory.goodOn[`${node}/${storage}`] = times;
  memory.logged = { ...memory.logged, [storage]: true };
  delete memory.empty?.[storage];
  if (isWhole) memory.listed[storage] = at;
  else delete memory.listed[storage];
}

/** Returns the times of backups by vmid, once for each node through which that storage was listed. */
function timesPerNode({ goodOn = {} }: ArchiveMemory, storage: string): Record<number, number>[] {
  const places = Object.entries(goodOn).filter(([place]) => place.endsWith(`/${storage}`));
  return places.map(([, times]) => times);
}

/** Returns the time of each guest's newest good backup on that storage, through whichever node it was seen. */
export function newestBackupsOnStorage(memory: ArchiveMemory, storage: string): Readonly<Record<number, number>> {
  const perNode = timesPerNode(memory, storage);
  if (perNode.length === 1) return perNode[0]!;
  const newest: Record<string, number> = {};
  for (const times of perNode) {
    for (const [vmid, at] of Object.entries(times)) newest[vmid] = Math.max(at, newest[vmid] ?? at);
  }
  return newest;
}

/** A new guest does not inherit the backups of an earlier one with the same vmid. */
export function forgetArchives({ good, goodOn = {} }: ArchiveMemory, vmid: number): void {
  delete good[vmid];
  for (const times of Object.values(goodOn)) delete times[vmid];
}
