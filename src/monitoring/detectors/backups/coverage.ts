import { z } from 'zod';
import type { Detector, DetectorWorld, GuestName, News, Step } from '../../../core/news.ts';
import { maybe, num } from '../../../core/pve/answers/fields.ts';
import { covers } from '../../../core/pve/backup-jobs.ts';
import { count } from '../../../core/text/format.ts';
import { guestName, guestNames } from '../guest-names.ts';
import { name, pathOf, rows } from '../read.ts';
import { guestRows } from '../resources.ts';
import { stepped } from '../step.ts';
import { type AgeMemory, knowJobs, namesOf, tooOld } from './age.ts';
import { forgetArchives, listArchives } from './archives.ts';
import { type BackupJob, readJobs } from './jobs.ts';

/** Guests that no backup job takes along, and guests whose last good backup is too old. */

export interface CoverageMemory extends AgeMemory {
  /** Guests in no job at all, as Proxmox says. */
  none?: { vmid: number; name?: string }[];
  /** When that list came, and when the list of guests did. */
  noneAt?: number;
  guestsAt?: number;
  templates: number[];
  toldNone: number[];
  judgedAt?: number;
}

const CONTENT = /^\/nodes\/([^/]+)\/storage\/([^/]+)\/content$/;
const NOT_BACKED_UP = '/cluster/backup-info/not-backed-up';
/** Seconds that a new guest may be without. */
const GRACE = 86_400;
/** Guests in the title. */
const NAMED = 3;

const uncoveredRow = z.object({ vmid: num, name: maybe(name) });
export const coverageDetector: Detector<CoverageMemory> = {
  name: 'coverage',
  blank: { templates: [], since: {}, listed: {}, good: {}, toldNone: [], toldOld: [] },
  wants(endpoint) {
    const path = pathOf(endpoint);
    if (CONTENT.test(path)) return /[?&]content=backup(&|$)/.test(endpoint);
    return [NOT_BACKED_UP, '/cluster/backup', '/cluster/resources'].includes(path);
  },
  see(before, { endpoint, status, data, at }, world): Step<CoverageMemory> {
    if (status !== 200 || !Array.isArray(data)) return { memory: before, news: [] };
    const path = pathOf(endpoint);
    const [, node, storage] = CONTENT.exec(path) ?? [];
    return stepped(before, world, (memory) => {
      if (node && storage) {
        const vmid = /[?&]vmid=(\d+)/.exec(endpoint)?.[1];
        const of = vmid === undefined ? {} : { vmid: Number(vmid) };
        listArchives(memory, { node, storage: decodeURIComponent(storage), data, at, ...of }, world.guests);
      } else if (path === '/cluster/backup') {
        const jobs = readJobs(data);
        knowJobs(memory, jobs, at);
        memory.jobs = jobs;
      } else if (path === NOT_BACKED_UP) {
        memory.noneAt = at;
        memory.none = rows(uncoveredRow, data).map(({ vmid, name: called }) => ({
          vmid,
          ...(called ? { name: called } : {}),
        }));
      } else guests(memory, data, at, world);
      return [];
    });
  },
  /** Judged when all is known, once a minute: no single answer says enough. */
  pass(before, at, world) {
    if (before.judgedAt !== undefined && at - before.judgedAt < 60 && at >= before.judgedAt)
      return { memory: before, news: [] };
    return stepped(before, world, (memory) => {
      memory.judgedAt = at;
      const news = [...uncovered(memory, at, world), ...tooOld(memory, watched(memory, world), at, world)];
      return news.map((one) => ({ ...one, at }));
    });
  },
};

/** Numbers are given out again: what was backed up before a guest was there is another guest's. */
function guests(memory: CoverageMemory, data: unknown, at: number, world: DetectorWorld): void {
  const told = guestRows(data);
  if (told.length === 0) return;
  memory.guestsAt = at;
  memory.templates = told.filter(({ template }) => template).map(({ vmid }) => vmid);
  for (const vmid of Object.keys(memory.since).map(Number)) if (!world.guests[vmid]) delete memory.since[vmid];
  for (const { vmid } of told) {
    if (memory.since[vmid] !== undefined) continue;
    memory.since[vmid] = memory.begun === undefined ? 0 : at;
    if (memory.begun !== undefined) forgetArchives(memory, vmid);
  }
  memory.begun ??= at;
}

function watched(memory: CoverageMemory, world: DetectorWorld) {
  return Object.values(world.guests).filter(({ vmid }) => !memory.templates.includes(vmid));
}

export interface Uncovered extends GuestName {
  /** In no enabled job, but in this disabled one: Proxmox counts that as covered (PVE 9.2). */
  readonly disabledJob?: string;
}

/** Guests that nothing backs up, of those given. */
export function uncoveredGuests(
  jobs: readonly BackupJob[],
  inNoJob: readonly number[],
  all: readonly (GuestName & { node?: string; pool?: string })[],
): Uncovered[] {
  const none = new Set(inNoJob);
  const doubtful = jobs.every(({ enabled }) => enabled) ? all.filter(({ vmid }) => none.has(vmid)) : all;
  return doubtful.flatMap(({ vmid, type, name: called, node, pool }): Uncovered[] => {
    const guest = { vmid, ...(type ? { type } : {}), ...(called ? { name: called } : {}) };
    if (none.has(vmid)) return [guest];
    const in_ = jobs.filter((job) => covers(job, { vmid, node, pool }));
    if (in_.length === 0 || in_.some(({ enabled }) => enabled)) return [];
    return [{ ...guest, disabledJob: in_[0]!.id }];
  });
}

type Untold = Omit<News, 'cluster'>;

function uncovered(memory: CoverageMemory, at: number, world: DetectorWorld): Untold[] {
  if (!memory.none || !memory.jobs || memory.begun === undefined) return [];
  const none = memory.none.map(({ vmid }) => vmid);
  const found = uncoveredGuests(memory.jobs, none, watched(memory, world)).filter(
    ({ vmid }) => memory.toldNone.includes(vmid) || at - (memory.since[vmid] ?? at) >= GRACE,
  );
  // A destroyed guest leaves this list of Proxmox before it is missed among the guests.
  const hasJob = (vmid: number) => memory.jobs!.some((job) => job.enabled && covers(job, world.guests[vmid]!));
  const isUnclear = (vmid: number) => vmid in world.guests && !memory.templates.includes(vmid) && !hasJob(vmid);
  const areGuestsOlder = (memory.guestsAt ?? 0) < (memory.noneAt ?? 0);
  if (found.length === 0 && areGuestsOlder && memory.toldNone.some(isUnclear)) return [];
  const before = memory.toldNone;
  memory.toldNone = found.map(({ vmid }) => vmid);
  if (same(before, memory.toldNone)) return [];
  const incident = 'backup-coverage';
  if (found.length === 0) return [{ ...covered(memory, before, world), incident }];
  const title = `${count(found.length, 'guest')} ${found.length === 1 ? 'has' : 'have'} no backup job`;
  const disabled = found.flatMap((one) =>
    one.disabledJob ? [`${guestName(one)}: its job ${one.disabledJob} is disabled`] : [],
  );
  return [
    {
      kind: 'backup-not-covered',
      severity: 'warning',
      incident,
      phase: before.length > 0 ? 'goes-on' : 'opens',
      guests: found.map(({ disabledJob: _, ...guest }) => guest),
      text: [
        ...(found.length > NAMED + 1 ? [title, guestNames(found, 20)] : [`${title}: ${guestNames(found)}`]),
        ...disabled.slice(0, 10),
        'Next: {root}backup cover',
      ].join('\n'),
      facts: { count: found.length },
    },
  ];
}

/** `last`: the guests that were the last ones without a job. */
function covered({ templates, none = [] }: CoverageMemory, last: readonly number[], world: DetectorWorld) {
  const end = { kind: 'backup-covered', severity: 'info', phase: 'ends' } as const;
  const isLeftOut = (vmid: number) => templates.includes(vmid) || none.some((one) => one.vmid === vmid);
  const gone = last.filter((vmid) => !(vmid in world.guests) || isLeftOut(vmid));
  if (gone.length === 0) return { ...end, text: `Now in a backup job: ${namesOf(last, world)}` };
  const text = `${namesOf(gone, world)} without a backup job\nRemoved, or made into a template.`;
  return { ...end, unseen: true as const, text };
}

function same(a: readonly number[], b: readonly number[]): boolean {
  return a.length === b.length && new Set([...a, ...b]).size === a.length;
}
