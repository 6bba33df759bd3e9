import { z } from 'zod';
import {
  type Detector,
  type DetectorStep,
  type DetectorWorld,
  type GuestName,
  NO_LONGER_SEEN,
  type Observation,
  PROVEN_WELL,
} from '../../../core/news.ts';
import { maybe, num } from '../../../core/pve/answers/fields.ts';
import { backupJobIncludes } from '../../../core/pve/backup-jobs.ts';
import { countOf } from '../../../core/text/format.ts';
import { DAY, MINUTE } from '../../../core/time-units.ts';
import { listVmidsAndNames, vmidAndName } from '../guest-names.ts';
import { pathWithoutQuery, readableRows, strictName } from '../read-answers.ts';
import { guestRows } from '../resources.ts';
import { type DetectedNews, stepInPlace } from '../step.ts';
import { type BackupAgeMemory, checkBackupAges, listGuestsByVmid, rememberBackupJobTimes } from './age.ts';
import { forgetArchives, rememberArchives, rememberLoggedBackups } from './archives.ts';
import { type MonitoredBackupJob, readMonitoredBackupJobs } from './jobs.ts';

/** Detects guests that have no backup job, and guests whose last successful backup is too old. */

export interface BackupCoverageMemory extends BackupAgeMemory {
  /** These guests are in no job at all, as Proxmox lists them. */
  none?: { vmid: number; name?: string }[];
  /** This is when that list was read. */
  noneAt?: number;
  /** This is when the list of all guests was read. */
  guestsAt?: number;
  templates: number[];
  /** These are the guests in the open alert about missing jobs. */
  toldNone: number[];
  /** This is when both checks last ran. */
  judgedAt?: number;
}

const CONTENT_PATH = /^\/nodes\/([^/]+)\/storage\/([^/]+)\/content$/;
const NOT_BACKED_UP_PATH = '/cluster/backup-info/not-backed-up';
const INCIDENT = 'backup-coverage';
/** A new guest may be without a job for this long. */
const NEW_GUEST_GRACE = DAY;
const MAX_GUESTS_IN_TITLE = 4;

const NotBackedUpRow = z.object({ vmid: num, name: maybe(strictName) });

export const backupCoverageDetector: Detector<BackupCoverageMemory> = {
  name: 'coverage',
  initialMemory: { templates: [], since: {}, listed: {}, good: {}, toldNone: [], toldOld: [] },
  readsEndpoint(endpoint) {
    const path = pathWithoutQuery(endpoint);
    if (CONTENT_PATH.test(path)) return /[?&]content=backup(&|$)/.test(endpoint);
    return [NOT_BACKED_UP_PATH, '/cluster/backup', '/cluster/resources'].includes(path);
  },
  readAnswer(memory, observation, world): DetectorStep<BackupCoverageMemory> {
    if (observation.status === 200 && Array.isArray(observation.data)) rememberAnswer(memory, observation, world);
    return { memory, news: [] };
  },
  /** No single answer says enough, so the checks run once a minute on all that is known. */
  passTime(before, at, world) {
    const { judgedAt } = before;
    if (judgedAt !== undefined && at >= judgedAt && at - judgedAt < MINUTE) return { memory: before, news: [] };
    return stepInPlace(before, world, (memory) => {
      memory.judgedAt = at;
      const guests = Object.values(world.guests).filter(({ vmid }) => !memory.templates.includes(vmid));
      const allNews = [...checkCoverage(memory, guests, at, world), ...checkBackupAges(memory, guests, at, world)];
      return allNews.map((news) => ({ ...news, at }));
    });
  },
};

function rememberAnswer(memory: BackupCoverageMemory, observation: Observation, world: DetectorWorld): void {
  const { endpoint, data, at, fromLogs } = observation;
  const path = pathWithoutQuery(endpoint);
  const [, node, storage] = CONTENT_PATH.exec(path) ?? [];
  if (node && storage) {
    const [, askedVmid] = /[?&]vmid=(\d+)/.exec(endpoint) ?? [];
    const vmid = askedVmid === undefined ? undefined : Number(askedVmid);
    const listing = { node, storage: decodeURIComponent(storage), data, at, vmid };
    if (fromLogs) rememberLoggedBackups(memory, listing, fromLogs === 'all');
    else rememberArchives(memory, listing, world.guests);
  } else if (path === '/cluster/backup') {
    const jobs = readMonitoredBackupJobs(data);
    rememberBackupJobTimes(memory, jobs, at);
    memory.jobs = jobs;
  } else if (path === NOT_BACKED_UP_PATH) {
    memory.noneAt = at;
    memory.none = readableRows(NotBackedUpRow, data);
  } else {
    rememberGuests(memory, data, at, world);
  }
}

/** A vmid may be given out again: what was backed up before a guest existed belongs to another guest. */
function rememberGuests(memory: BackupCoverageMemory, data: unknown, at: number, world: DetectorWorld): void {
  const listed = guestRows(data);
  if (listed.length === 0) return;
  memory.guestsAt = at;
  memory.templates = listed.filter(({ template }) => template).map(({ vmid }) => vmid);
  for (const vmid of Object.keys(memory.since).map(Number)) {
    if (!world.guests[vmid]) delete memory.since[vmid];
  }
  const isFirstList = memory.begun === undefined;
  for (const { vmid } of listed) {
    if (memory.since[vmid] !== undefined) continue;
    memory.since[vmid] = isFirstList ? 0 : at;
    if (!isFirstList) forgetArchives(memory, vmid);
  }
  memory.begun ??= at;
}

export interface GuestWithoutBackupJob extends GuestName {
  /** The guest is in no enabled job, but in this disabled one. Proxmox counts that as covered (PVE 9.2). */
  readonly disabledJob?: string;
}

type PlacedGuest = GuestName & { node?: string; pool?: string };

/** Returns those of the guests that no enabled job backs up. */
export function guestsWithoutBackupJob(
  jobs: readonly MonitoredBackupJob[],
  inNoJob: readonly number[],
  guests: readonly PlacedGuest[],
): GuestWithoutBackupJob[] {
  const vmidsInNoJob = new Set(inNoJob);
  const hasDisabledJob = jobs.some(({ enabled }) => !enabled);
  const uncovered: GuestWithoutBackupJob[] = [];
  for (const guest of guests) {
    const { vmid, type, node, pool } = guest;
    if (vmidsInNoJob.has(vmid)) {
      uncovered.push({ vmid, type, name: guest.name });
    } else if (hasDisabledJob) {
      const itsJobs = jobs.filter((job) => backupJobIncludes(job, { vmid, node, pool }));
      const [firstJob] = itsJobs;
      if (!firstJob || itsJobs.some(({ enabled }) => enabled)) continue;
      uncovered.push({ vmid, type, name: guest.name, disabledJob: firstJob.id });
    }
  }
  return uncovered;
}

function checkCoverage(
  memory: BackupCoverageMemory,
  guests: readonly PlacedGuest[],
  at: number,
  world: DetectorWorld,
): DetectedNews[] {
  const { none, jobs, toldNone: reported } = memory;
  if (!none || !jobs || memory.begun === undefined) return [];
  const inNoJob = none.map(({ vmid }) => vmid);
  const uncovered = guestsWithoutBackupJob(jobs, inNoJob, guests).filter(
    ({ vmid }) => reported.includes(vmid) || at - (memory.since[vmid] ?? at) >= NEW_GUEST_GRACE,
  );

  // A destroyed guest leaves Proxmox's list of guests without a job before it is missed in the list of all guests.
  const mayBeDestroyed = (vmid: number) => {
    const guest = world.guests[vmid];
    if (!guest || memory.templates.includes(vmid)) return false;
    return !jobs.some((job) => job.enabled && backupJobIncludes(job, guest));
  };
  const isGuestListOlder = (memory.guestsAt ?? 0) < (memory.noneAt ?? 0);
  if (uncovered.length === 0 && isGuestListOlder && reported.some(mayBeDestroyed)) return [];

  memory.toldNone = uncovered.map(({ vmid }) => vmid);
  if (areSameVmids(reported, memory.toldNone)) return [];
  if (uncovered.length === 0) return [{ ...endNews(memory, reported, world), incident: INCIDENT }];
  const hasJobToJoin = jobs.some(({ enabled }) => enabled);
  const count = uncovered.length;
  return [
    {
      kind: 'backup-not-covered',
      severity: 'warning',
      incident: INCIDENT,
      phase: reported.length > 0 ? 'goes-on' : 'opens',
      guests: uncovered.map(({ disabledJob: _, ...guest }) => guest),
      text: alertText(uncovered, hasJobToJoin),
      facts: hasJobToJoin ? { count } : { count, noJobToJoin: true },
    },
  ];
}

function alertText(guests: readonly GuestWithoutBackupJob[], hasJobToJoin: boolean): string {
  const verb = guests.length === 1 ? 'has' : 'have';
  const title = `${countOf(guests.length, 'guest')} ${verb} no backup job`;
  const lines: string[] = [];
  if (guests.length > MAX_GUESTS_IN_TITLE) lines.push(title, listVmidsAndNames(guests, 20));
  else lines.push(`${title}: ${listVmidsAndNames(guests)}`);
  const disabledLines: string[] = [];
  for (const guest of guests) {
    if (guest.disabledJob) disabledLines.push(`${vmidAndName(guest)}: its job ${guest.disabledJob} is disabled`);
  }
  const next = hasJobToJoin ? 'Next: {root}backup cover' : 'Next: {root}backup add';
  return [...lines, ...disabledLines.slice(0, 10), next].join('\n');
}

/** `reported` are the last guests that were without a job. */
function endNews({ templates, none = [] }: BackupCoverageMemory, reported: readonly number[], world: DetectorWorld) {
  const end = { kind: 'backup-covered', severity: 'info' } as const;
  const isLeftOut = (vmid: number) => templates.includes(vmid) || none.some((guest) => guest.vmid === vmid);
  const removed = reported.filter((vmid) => !(vmid in world.guests) || isLeftOut(vmid));
  if (removed.length === 0)
    return { ...end, ...PROVEN_WELL, text: `Now in a backup job: ${listGuestsByVmid(reported, world)}` };
  const text = `${listGuestsByVmid(removed, world)} without a backup job\nRemoved, or made into a template.`;
  return { ...end, ...NO_LONGER_SEEN, text };
}

function areSameVmids(a: readonly number[], b: readonly number[]): boolean {
  return a.length === b.length && new Set([...a, ...b]).size === a.length;
}
