import type { DetectorWorld, News } from '../../../core/news.ts';
import { covers, longestGap } from '../../../core/pve/backup-jobs.ts';
import { duration } from '../../../core/text/format.ts';
import { guestName, guestNames } from '../guest-names.ts';
import { type ArchiveMemory, lastOn } from './archives.ts';
import type { BackupJob } from './jobs.ts';

/**
 * Guests whose last good backup is too old, on each storage that a job of theirs writes to: a job to another site that
 * is dead must not hide behind a local one that works.
 */

export interface AgeMemory extends ArchiveMemory {
  jobs?: BackupJob[];
  begun?: number;
  /** Guests told, and each with its storage. */
  toldOld: number[];
  toldOn?: string[];
  /** By the same: the last backup that it had then. */
  toldLast?: Record<string, number>;
  /** Guests that left the open alert without a new backup. */
  leftOld?: number[];
  /** By job, storage and schedule: first seen; 0: there when monitoring began. */
  jobSince?: Record<string, number>;
  /** The same: when its last runs were due. */
  due?: Record<string, number[]>;
}

type Guest = DetectorWorld['guests'][number];

interface Old {
  readonly guest: Guest;
  readonly storage: string;
  /** Undefined: none was found. */
  readonly last: number | undefined;
  readonly isEmpty: boolean;
}

/** A listing older than this proves nothing about now. */
const FRESH = 6 * 3600;
/** How long a backup may take beyond its schedule. */
const RUNNING_TIME = 2 * 3600;

const keyOf = ({ id, storage, schedule }: BackupJob): string => `${id} ${storage} ${schedule ?? ''}`;

/** A job that is new, or writes elsewhere now, gets its time before anything is missed. */
export function knowJobs(memory: AgeMemory, jobs: readonly BackupJob[], at: number): void {
  const before = memory.jobSince ?? {};
  const isFirst = memory.jobs === undefined || memory.jobSince === undefined;
  memory.jobSince = Object.fromEntries(
    jobs.filter(({ enabled }) => enabled).map((job) => [keyOf(job), before[keyOf(job)] ?? (isFirst ? 0 : at)]),
  );
  const due = (key: string) => {
    const { nextRun = at + 1 } = memory.jobs?.find((job) => keyOf(job) === key) ?? {};
    const all = [...(memory.due?.[key] ?? []), ...(nextRun <= at ? [nextRun] : [])];
    // The last one that must have ended by now, and those that may still run.
    return all.slice(
      Math.max(
        0,
        all.findLastIndex((one) => at - one >= RUNNING_TIME),
      ),
    );
  };
  memory.due = Object.fromEntries(Object.keys(memory.jobSince).map((key) => [key, due(key)]));
}

/**
 * Whether it is of the last run that was due. In spring the clocks skip an hour, and Proxmox the jobs of that hour: the
 * next run is a day later (PVE 9.2).
 */
function isNewest({ due = {} }: AgeMemory, jobs: readonly BackupJob[], last: number | undefined, at: number): boolean {
  if (last === undefined) return false;
  return jobs.every((job) => {
    const all = [...(due[keyOf(job)] ?? []), ...(job.nextRun === undefined ? [] : [job.nextRun])];
    const ended = all.findLast((one) => at - one >= RUNNING_TIME);
    return ended !== undefined && last >= ended;
  });
}

export function tooOld(
  memory: AgeMemory,
  guests: readonly Guest[],
  at: number,
  world: DetectorWorld,
): Omit<News, 'cluster'>[] {
  if (!memory.jobs || memory.begun === undefined) return [];
  const before = new Set(memory.toldOn);
  const wasOpen = memory.toldOld.length > 0;
  const { trouble, limits } = world;
  const byStorage = Map.groupBy(
    memory.jobs.filter(({ enabled }) => enabled),
    ({ storage }) => storage,
  );
  const found = [...byStorage]
    .flatMap(([storage, jobs]) =>
      oldOn(memory, storage, jobs, guests, { at, least: limits.backupTooOld, before, trouble }),
    )
    .sort((a, b) => a.guest.vmid - b.guest.vmid);
  const keys = found.map(({ guest, storage }) => `${guest.vmid} ${storage}`);
  const old = [...new Map(found.map(({ guest }) => [guest.vmid, guest])).values()];
  const told = memory.toldOld;
  const left = leftWithout(memory, keys, world);
  memory.leftOld = old.length > 0 ? left : [];
  memory.toldOld = old.map(({ vmid }) => vmid);
  memory.toldOn = keys;
  memory.toldLast = Object.fromEntries(found.map(({ last }, n) => [keys[n], last ?? 0]));
  if (keys.length === before.size && keys.every((key) => before.has(key))) return [];
  const incident = 'backup-age';
  if (old.length === 0)
    return [
      {
        kind: 'backup-recent',
        severity: 'info',
        incident,
        phase: 'ends',
        ...(left.length > 0 ? { unseen: true } : {}),
        text:
          left.length > 0
            ? `old backups of ${namesOf(left, world)}\nThere is no new backup. The guest is gone, or its job was changed.`
            : `Backed up again: ${namesOf(told, world)}`,
      },
    ];
  return [
    {
      kind: 'backup-too-old',
      severity: 'warning',
      incident,
      phase: wasOpen ? 'goes-on' : 'opens',
      guests: old.map(({ vmid, type, name }) => ({ vmid, ...(type ? { type } : {}), ...(name ? { name } : {}) })),
      text: textOf(memory, old, found, at),
      facts: {
        count: old.length,
        lastGood: Object.fromEntries(old.map(({ vmid }) => [vmid, memory.good[vmid] ?? null])),
      },
    },
  ];
}

export const namesOf = (vmids: readonly number[], { guests }: DetectorWorld): string =>
  guestNames(
    vmids.map((vmid) => guests[vmid] ?? { vmid }),
    3,
  );

/** Of those that were told and are not old now, the guests that have got no backup there since. */
function leftWithout(memory: AgeMemory, keys: readonly string[], { guests }: DetectorWorld): number[] {
  const still = new Set(keys);
  const left = (memory.toldOn ?? []).flatMap((key) => {
    const [vmid, storage = ''] = key.split(' ');
    const last = still.has(key) ? undefined : lastOn(memory, storage)[Number(vmid)];
    const isNew = last !== undefined && last > (memory.toldLast?.[key] ?? 0) && Number(vmid) in guests;
    return still.has(key) || isNew ? [] : [Number(vmid)];
  });
  return [...new Set([...(memory.leftOld ?? []), ...left])];
}

interface Look {
  readonly at: number;
  /** Seconds that no backup is too old at. */
  readonly least: number;
  readonly before: ReadonlySet<string>;
  readonly trouble: DetectorWorld['trouble'];
}

function oldOn(
  memory: AgeMemory,
  storage: string,
  all: readonly BackupJob[],
  guests: readonly Guest[],
  { at, least, before, trouble }: Look,
): Old[] {
  const empty = memory.empty?.[storage];
  const isEmpty = empty !== undefined && memory.listed[storage] === undefined;
  const seenAt = isEmpty ? empty.at : (memory.listed[storage] ?? Number.NEGATIVE_INFINITY);
  const isUnseen = at - seenAt > FRESH || (!isEmpty && !memory.goodOn);
  const lasts = lastOn(memory, storage);
  const gaps = new Map(all.map((job) => [job, longestGap(job.schedule)]));
  const isOld = (guest: Guest): boolean => {
    const last = lasts[guest.vmid];
    if (!isUnseen && last !== undefined && at - last <= least) return false;
    const jobs = all.filter((job) => covers(job, guest));
    if (jobs.length === 0) return false;
    // What cannot be seen now stays as it was told.
    if (isUnseen || guest.node in trouble) return before.has(`${guest.vmid} ${storage}`);
    const limit = Math.max(least, Math.min(...jobs.map((job) => gaps.get(job)!)) + RUNNING_TIME);
    const there = Math.min(...jobs.map((job) => memory.jobSince?.[keyOf(job)] ?? 0));
    const from = Math.max(last ?? Math.max(memory.since[guest.vmid] ?? at, memory.begun!), there);
    return at - from > limit && !isNewest(memory, jobs, last, at);
  };
  return guests.filter(isOld).map((guest) => ({ guest, storage, last: lasts[guest.vmid], isEmpty }));
}

const LINES = 10;

function textOf(memory: AgeMemory, old: readonly Guest[], found: readonly Old[], at: number): string {
  const storages = new Set(memory.jobs!.filter(({ enabled }) => enabled).map(({ storage }) => storage));
  const lines = found.slice(0, LINES).map(({ guest, storage, last }) => {
    const on = storages.size > 1 ? ` on ${storage}` : '';
    return `${guestName(guest)}: last successful backup${on} ${last === undefined ? 'not found' : `${duration(at - last)} ago`}`;
  });
  const empty = [...new Set(found.filter(({ isEmpty }) => isEmpty).map(({ storage }) => storage))];
  return [
    `${found.every(({ last }) => last === undefined) ? 'No backup FOUND' : 'Backup TOO OLD'}: ${guestNames(old, 2)}`,
    ...lines,
    ...(found.length > LINES ? [`and ${found.length - LINES} more`] : []),
    ...(empty.length > 0
      ? [`Storage ${empty.join(', ')} lists no backup at all: none was made, or this bot may not see them.`]
      : []),
    'Next: check the backup job in Proxmox, Datacenter → Backup.',
  ].join('\n');
}
