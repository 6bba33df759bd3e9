import { type Wording, worded } from '../../core/alerts/advice.ts';
import { type DetectorWorld, NO_LONGER_SEEN, PROVEN_WELL } from '../../core/alerts/news.ts';
import { UNKNOWN_OWNER_LINE } from '../../core/backups/backup-owner.ts';
import { HOUR } from '../../core/basics/time-units.ts';
import type { CardText } from '../../core/chat/card.ts';
import { backupJobIncludes, longestGapBetweenRuns } from '../../core/pve/backup-jobs.ts';
import { cardText } from '../../core/text/card-text.ts';
import { guestPart, guestsPart } from '../../core/text/parts.ts';
import { stated } from '../../core/text/stated.ts';
import { type ArchiveMemory, newestBackupsOnStorage } from '../detectors/backups/archives.ts';
import type { MonitoredBackupJob } from '../detectors/backups/jobs.ts';
import { guestList } from '../detectors/guest-names.ts';
import { isGuestOutOfSight } from '../detectors/rights/sight.ts';
import type { SystemContext } from '../systems/system.ts';
import type { Assessment, Trouble, TroubleEnd } from '../systems/tracking.ts';

/**
 * Detects guests whose last successful backup is too old. Each storage that a job of theirs writes to is checked by
 * itself: a broken job to another site must not hide behind a local one that works.
 */

export interface BackupAgeMemory extends ArchiveMemory {
  jobs?: MonitoredBackupJob[];
  /** This is when the first list of guests was read. */
  begun?: number;
  /** This says for each old backup, as `103 backups`, when it was made, or is 0 for none. */
  old?: Record<string, number>;
  /** These guests left the open alert without a new backup. */
  leftOld?: number[];
  /** This says when each job was first seen with its storage and schedule. 0: it existed when monitoring started. */
  jobSince?: Record<string, number>;
  /** This says for each key of `jobSince` when the last runs were due. */
  due?: Record<string, number[]>;
}

/** `places` are the keys of the old backups. */
export type ToldGuests = { readonly vmids: readonly number[]; readonly places?: readonly string[] };

type ListedGuest = DetectorWorld['guests'][number];

interface OldBackup {
  readonly guest: ListedGuest;
  readonly storage: string;
  /** It is undefined where no backup was found. */
  readonly lastAt: number | undefined;
  readonly isStorageEmpty: boolean;
  readonly isFromLogs: boolean;
  /** There is a newer backup, which may be another cluster's. */
  readonly isOwnerUnknown: boolean;
  readonly isNewestDamaged: boolean;
}

/** An older list of a storage proves nothing about now. */
const LIST_VALID_FOR = 6 * HOUR;
/** A backup may take this long beyond its schedule. */
const RUNNING_TIME = 2 * HOUR;
const MAX_LINES = 10;

const jobKey = ({ id, storage, schedule }: MonitoredBackupJob): string => `${id} ${storage} ${schedule ?? ''}`;
const backupKey = (vmid: number, storage: string): string => `${vmid} ${storage}`;

/** A job that is new, or writes elsewhere now, gets time to run before its backups are missed. */
export function rememberBackupJobTimes(memory: BackupAgeMemory, jobs: readonly MonitoredBackupJob[], at: number): void {
  const isFirstList = memory.jobs === undefined || memory.jobSince === undefined;
  const newJobsSince = isFirstList ? 0 : at;
  const keys = jobs.filter(({ enabled }) => enabled).map(jobKey);
  memory.jobSince = Object.fromEntries(keys.map((key) => [key, memory.jobSince?.[key] ?? newJobsSince]));
  memory.due = Object.fromEntries(keys.map((key) => [key, recentDueTimes(memory, key, at)]));
}

/** Returns when the last run was due that must have ended by now, and when those were due that may still run. */
function recentDueTimes(memory: BackupAgeMemory, key: string, at: number): number[] {
  const dueTimes = [...(memory.due?.[key] ?? [])];
  const nextRun = memory.jobs?.find((job) => jobKey(job) === key)?.nextRun;
  if (nextRun !== undefined && nextRun <= at) dueTimes.push(nextRun);
  const lastEndedIndex = dueTimes.findLastIndex((dueAt) => at - dueAt >= RUNNING_TIME);
  return dueTimes.slice(Math.max(0, lastEndedIndex));
}

/**
 * Says whether a backup is from the last run that was due. In spring the clocks skip an hour, and Proxmox skips the jobs
 * of that hour, so that their next run is a day later (PVE 9.2).
 */
function isFromLastDueRun(
  { due = {} }: BackupAgeMemory,
  jobs: readonly MonitoredBackupJob[],
  backupAt: number,
  at: number,
): boolean {
  return jobs.every((job) => {
    const dueTimes = [...(due[jobKey(job)] ?? [])];
    if (job.nextRun !== undefined) dueTimes.push(job.nextRun);
    const lastEnded = dueTimes.findLast((dueAt) => at - dueAt >= RUNNING_TIME);
    return lastEnded !== undefined && backupAt >= lastEnded;
  });
}

export function assessBackupAges(
  memory: BackupAgeMemory,
  guests: readonly ListedGuest[],
  context: SystemContext,
): Assessment<ToldGuests> {
  const { at, world } = context;
  const enabledJobs = memory.jobs?.filter(({ enabled }) => enabled) ?? [];
  const jobsByStorage = Map.groupBy(enabledJobs, ({ storage }) => storage);
  const oldBackups = [...jobsByStorage]
    .flatMap(([storage, storageJobs]) => findOldBackups(memory, storage, storageJobs, guests, context))
    .sort((a, b) => a.guest.vmid - b.guest.vmid);
  const old = new Map(oldBackups.map(({ guest, storage, lastAt = 0 }) => [backupKey(guest.vmid, storage), lastAt]));
  const left = guestsLeftWithoutBackup(memory, old, world);
  memory.leftOld = old.size > 0 ? left : [];
  memory.old = Object.fromEntries(old);

  const oldGuests = [...new Set(oldBackups.map(({ guest }) => guest))];
  const vmids = oldGuests.map(({ vmid }) => vmid);
  const lastGood = Object.fromEntries(vmids.map((vmid) => [vmid, memory.good[vmid] ?? null]));
  const trouble: Trouble<ToldGuests> = {
    key: 'backup-age',
    told: { vmids, places: [...old.keys()].sort() },
    kind: 'backup-too-old',
    severity: 'warning',
    guests: oldGuests.map(({ vmid, type, name }) => ({ vmid, type, name })),
    ...describeOldBackups(oldGuests, oldBackups, jobsByStorage.size > 1, at),
    facts: {
      count: vmids.length,
      lastGood,
      oldOn: [...new Set(oldBackups.map(({ storage }) => storage))],
      oldBackups: oldBackups.map(({ guest, storage }) => ({ vmid: guest.vmid, storage })),
    },
  };
  return { troubles: old.size > 0 ? [trouble] : [], endOf: (told) => endOfOldBackups(told, left, world) };
}

function endOfOldBackups({ vmids }: ToldGuests, leftWithoutBackup: number[], world: DetectorWorld): TroubleEnd {
  const kind = 'backup-recent';
  if (leftWithoutBackup.length === 0)
    return { kind, ...PROVEN_WELL, ...worded(cardText`Backed up again: ${listGuestsByVmid(vmids, world)}`) };
  const title = cardText`old backups of ${listGuestsByVmid(leftWithoutBackup, world)}`;
  const means = 'There is no new backup. The guest is gone, or its job was changed.';
  return { kind, ...NO_LONGER_SEEN, ...worded(title, [means]) };
}

export function listGuestsByVmid(vmids: readonly number[], world: DetectorWorld) {
  const guests = vmids.map((vmid) => world.guests[vmid] ?? { vmid });
  return guestList(guests, 3);
}

/** Returns the guests that were reported and no longer count as too old, although they got no new backup there. */
function guestsLeftWithoutBackup(memory: BackupAgeMemory, stillOld: Map<string, number>, world: DetectorWorld) {
  const vmids = new Set(memory.leftOld);
  for (const [key, oldAt] of Object.entries(memory.old ?? {})) {
    if (stillOld.has(key)) continue;
    const [vmidText, storage = ''] = key.split(' ');
    const vmid = Number(vmidText);
    const lastAt = newestBackupsOnStorage(memory, storage)[vmid];
    const hasNewBackup = lastAt !== undefined && lastAt > oldAt && vmid in world.guests;
    if (!hasNewBackup) vmids.add(vmid);
  }
  return [...vmids];
}

function findOldBackups(
  memory: BackupAgeMemory,
  storage: string,
  storageJobs: readonly MonitoredBackupJob[],
  guests: readonly ListedGuest[],
  { at, world }: SystemContext,
): OldBackup[] {
  const { limits, trouble, isSilent } = world;
  const { begun = at, old = {} } = memory;
  const emptyList = memory.empty?.[storage];
  const isStorageEmpty = emptyList !== undefined && memory.listed[storage] === undefined;
  const listedAt = memory.listed[storage] ?? emptyList?.at;
  const isUnknown = listedAt === undefined || at - listedAt > LIST_VALID_FOR || (!isStorageEmpty && !memory.goodOn);
  const lastBackups = newestBackupsOnStorage(memory, storage);
  const schedules = storageJobs.map((job) => ({ job, gap: longestGapBetweenRuns(job.schedule) }));

  const isTooOld = (guest: ListedGuest): boolean => {
    const lastAt = lastBackups[guest.vmid];
    if (!isUnknown && lastAt !== undefined && at - lastAt <= limits.backupTooOld) return false;
    const covering = schedules.filter(({ job }) => backupJobIncludes(job, guest));
    if (covering.length === 0) return false;
    // What cannot be seen now stays as it was reported.
    if (isUnknown || isSilent || guest.node in trouble || isGuestOutOfSight(world, guest.vmid))
      return backupKey(guest.vmid, storage) in old;

    const jobs = covering.map(({ job }) => job);
    const shortestGap = Math.min(...covering.map(({ gap }) => gap));
    const allowedAge = Math.max(limits.backupTooOld, shortestGap + RUNNING_TIME);
    const oldestJobSince = Math.min(...jobs.map((job) => memory.jobSince?.[jobKey(job)] ?? 0));
    const monitoredSince = Math.max(memory.since[guest.vmid] ?? at, begun);
    const isOverdue = (madeAt: number | undefined) =>
      at - Math.max(madeAt ?? monitoredSince, oldestJobSince) > allowedAge &&
      (madeAt === undefined || !isFromLastDueRun(memory, jobs, madeAt, at));
    if (!isOverdue(lastAt)) return false;
    // A recent backup that may be a namesake's in an unseen cluster neither opens the alert nor ends it.
    const unconfirmedAt = memory.unconfirmed?.[storage]?.[guest.vmid];
    return unconfirmedAt === undefined || isOverdue(unconfirmedAt) || backupKey(guest.vmid, storage) in old;
  };
  const unknownOwner = new Set(memory.unknownOwner?.[storage]);
  const isFromLogs = memory.logged?.[storage] === true;
  return guests.filter(isTooOld).map((guest) => ({
    guest,
    storage,
    lastAt: lastBackups[guest.vmid],
    isStorageEmpty,
    isFromLogs,
    isOwnerUnknown: unknownOwner.has(guest.vmid),
    isNewestDamaged: memory.damaged?.[storage]?.includes(guest.vmid) ?? false,
  }));
}

function describeOldBackups(
  guests: readonly ListedGuest[],
  backups: readonly OldBackup[],
  hasSeveralStorages: boolean,
  at: number,
): Wording {
  const noneTitle = backups.some(({ isNewestDamaged }) => isNewestDamaged) ? 'No USABLE backup' : 'No backup FOUND';
  const title = backups.every(({ lastAt }) => lastAt === undefined) ? noneTitle : 'Backup TOO OLD';
  const lines: CardText[] = [];
  for (const { guest, storage, lastAt, isNewestDamaged } of backups.slice(0, MAX_LINES)) {
    const where = hasSeveralStorages ? ` on ${storage}` : '';
    const when =
      lastAt === undefined
        ? 'not found'
        : stated.backupAge({ kind: 'usable-backup', vmid: guest.vmid, at: lastAt, storage }, at, { isExact: true });
    const damage = isNewestDamaged ? '; its newest backup is damaged' : '';
    lines.push(cardText`${guestPart(guest)}: last successful backup${where} ${when}${damage}`);
  }
  if (backups.length > MAX_LINES) lines.push([guestsPart(guests, `and ${backups.length - MAX_LINES} more`)]);
  const emptyStorages = new Set(backups.filter(({ isStorageEmpty }) => isStorageEmpty).map(({ storage }) => storage));
  if (emptyStorages.size > 0) {
    const names = [...emptyStorages].join(', ');
    lines.push(`Storage ${names} lists no backup at all: none was made, or this bot may not see them.`);
  }
  if (backups.some(({ isFromLogs }) => isFromLogs))
    lines.push('This comes from the task logs. The bot cannot see which backups exist.');
  if (backups.some(({ isOwnerUnknown }) => isOwnerUnknown)) lines.push(UNKNOWN_OWNER_LINE);
  const advice = { id: 'check-backup-job', says: 'check the backup job in Proxmox, Datacenter → Backup.', needs: [] };
  return worded(cardText`${title}: ${guestList(guests, 2)}`, lines, advice);
}
