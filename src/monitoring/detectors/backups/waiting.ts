import type { DetectorWorld } from '../../../core/news.ts';
import { covers } from '../../../core/pve/backup-jobs.ts';
import { type BackupJob, timeOfDayNear } from './jobs.ts';
import type { Command, VzdumpLog } from './vzdump-log.ts';

/** What each alert of a failed backup waits for: a later backup of those guests to that storage. Times: epoch seconds. */

export interface Wait {
  readonly node: string;
  /** Without one it waits for the next run of its job on that node. */
  readonly vmid?: number | undefined;
  readonly storage?: string | undefined;
  /** When the failed run began and ended. */
  readonly start?: number | undefined;
  readonly since: number;
  /** Where the log does not name the guest: a job has it, or it only ran on that node. */
  readonly by?: 'job' | 'node' | undefined;
  /** The cluster had this guest. A job may also name one that is long gone. */
  readonly existed?: boolean;
}

export interface WaitingMemory {
  jobs: BackupJob[];
  /** By key of an open incident. */
  waiting?: Record<string, Wait[]>;
  /** The same: guests that are no longer waited for, though they were not backed up. */
  lost?: Record<string, number[]>;
  /** By storage and guest: the end of its last good run, since tasks are not always seen in their order. */
  good?: Record<string, Record<number, number>>;
  /** What earlier releases kept instead of `waiting`: by key and node the guests, and by key the storage. */
  open?: Record<string, Record<string, number[]>>;
  storages?: Record<string, string>;
}

export type Waiting = Required<Pick<WaitingMemory, 'jobs' | 'waiting' | 'lost' | 'good'>>;

export function waitingOf(memory: WaitingMemory): Waiting {
  memory.waiting ??= {};
  memory.lost ??= {};
  memory.good ??= {};
  for (const [key, nodes] of Object.entries(memory.open ?? {}))
    memory.waiting[key] = Object.entries(nodes).flatMap(([node, vmids]) => {
      const wait = { node, storage: memory.storages?.[key], since: 0 };
      return vmids.length === 0 ? [wait] : vmids.map((vmid) => ({ ...wait, vmid, existed: true }));
    });
  delete memory.open;
  delete memory.storages;
  return memory as Waiting;
}

export interface EndedRun {
  readonly key: string;
  readonly node: string;
  readonly jobId: string | undefined;
  readonly start: number | undefined;
  readonly end: number;
  /** Where it wrote to. Undefined: nothing says so. */
  readonly storage: string | undefined;
  readonly command: Command | undefined;
  /** Guests that have a new backup. */
  readonly good: readonly number[];
  /** Nothing failed in it, and all of its log was read. */
  readonly isClean: boolean;
}

/** In place of a storage: a folder or a pipe, where no job and no restore looks; and the one of `/etc/vzdump.conf`. */
const NO_STORAGE = '(none)';
const DEFAULT = '(default)';

export function storageOf({ command, guests }: VzdumpLog): string | undefined {
  if (command?.storage) return command.storage;
  if (/ --(dumpdir|stdout 1)\b/.test(command?.text ?? '')) return NO_STORAGE;
  const archive = guests.find((one) => one.archive)?.archive ?? '';
  if (archive.startsWith('/var/lib/vz/dump/')) return 'local';
  return /^\/mnt\/pve\/([^/]+)\/dump\//.exec(archive)?.[1] ?? (command && DEFAULT);
}

/** A good local backup is none on the storage of another site. */
function standsIn(written: string | undefined, wanted: string | undefined): boolean {
  if (written === undefined || written === wanted) return true;
  return written !== NO_STORAGE && (wanted === undefined || wanted === NO_STORAGE || wanted === DEFAULT);
}

/** Takes away what that run has made good, and answers the keys that lost something by it. */
export function backedUp(memory: Waiting, run: EndedRun, { guests }: DetectorWorld): string[] {
  const good = new Set(run.good);
  const times = memory.good[run.storage ?? DEFAULT] ?? {};
  for (const vmid of good) times[vmid] = Math.max(times[vmid] ?? 0, run.end);
  memory.good[run.storage ?? DEFAULT] = times;
  return Object.entries(memory.waiting).flatMap(([key, waits]) => {
    const isOwnJob = run.jobId !== undefined && run.key === key;
    const isMade = ({ vmid, since, storage }: Wait) =>
      vmid !== undefined && good.has(vmid) && run.end >= since && (isOwnJob || standsIn(run.storage, storage));
    // A guest that has moved is backed up by the run on its new node.
    const isLeftOut = (wait: Wait) =>
      (guests[wait.vmid ?? 0]?.node ?? wait.node) === wait.node && isRepeated(wait, run, key);
    const unmade = waits.filter((wait) => !isMade(wait));
    giveUp(memory, key, unmade.filter(isLeftOut));
    memory.waiting[key] = unmade.filter((wait) => !isLeftOut(wait));
    return memory.waiting[key].length < waits.length ? [key] : [];
  });
}

/** Whether the run is the failed one once more, and went well. */
function isRepeated(wait: Wait, run: EndedRun, key: string): boolean {
  if (!run.isClean || run.node !== wait.node || (run.start ?? run.end) < wait.since) return false;
  if (run.key === key && run.jobId !== undefined) return true;
  const isUnknown = wait.vmid === undefined || wait.by === 'node';
  if (!isUnknown || isOfJob(key, wait) || !standsIn(run.storage, wait.storage)) return false;
  // Neither its job nor its guests are known. That leaves a run of all guests, or the one at the same time of day.
  const isOnTime = wait.start === undefined || timeOfDayNear(wait.start, run.start ?? run.end);
  return run.command?.all === true || (isOnTime && (run.command?.scheduled === true || run.good.length > 1));
}

/** Other keys name the one guest of a run, or its node. */
const isOfJob = (key: string, { node }: Wait): boolean => key !== `backup/${node}` && !/^backup\/\d+$/.test(key);

function giveUp({ lost }: Waiting, key: string, waits: readonly Wait[]): void {
  const vmids = waits.flatMap(({ vmid, by }) => (vmid === undefined || by ? [] : [vmid]));
  if (vmids.length > 0) lost[key] = [...new Set([...(lost[key] ?? []), ...vmids])];
}

type Meant = Pick<Wait, 'vmid' | 'storage' | 'by'>;

/** Whom a run would have backed up. One that waits for the lock or misses its storage logs neither guests nor command. */
export function meantBy({ jobs }: Waiting, run: EndedRun, world: DetectorWorld): Meant[] {
  const { command, node, jobId, storage } = run;
  const here = Object.values(world.guests).filter((guest) => guest.node === node);
  const running = here.filter(({ status }) => status === 'running');
  const own = jobs.filter(({ id }) => id === jobId);
  if (own.length === 0 && command) {
    const inPool = here.filter(({ pool }) => pool !== undefined && pool === command.pool);
    const chosen = command.all ? running : inPool;
    return chosen.map(({ vmid }) => ({ vmid, storage, by: 'node' }));
  }
  const enabled = jobs.filter(
    (job) => job.enabled && (job.node ?? node) === node && job.storage === (storage ?? job.storage),
  );
  const timely = enabled.filter(({ nextRun }) => run.start !== undefined && timeOfDayNear(nextRun, run.start));
  const [likely] = [own, timely].filter(({ length }) => length > 0);
  if (likely)
    return likely.flatMap((job) =>
      here.filter((guest) => covers(job, guest)).map(({ vmid }) => ({ vmid, storage: job.storage, by: 'job' })),
    );
  const covered = here.filter((guest) => enabled.some((job) => covers(job, guest)));
  return (covered.length > 0 ? covered : running).map(({ vmid }) => ({ vmid, storage, by: 'node' }));
}

/** Makes the alert of a failed run wait for these. False: each of them has a later backup already. */
export function waitFor(memory: Waiting, run: EndedRun, missed: readonly Meant[], world: DetectorWorld): boolean {
  const { key, node, start, end } = run;
  const hasLater = ({ vmid = 0, storage }: Meant) =>
    Object.entries(memory.good).some(([written, times]) => (times[vmid] ?? 0) > end && standsIn(written, storage));
  const waits = (missed.length > 0 ? missed : [{ storage: run.storage }])
    .filter((one) => !hasLater(one))
    .map((one: Meant): Wait => ({ ...one, node, start, since: end, existed: (one.vmid ?? 0) in world.guests }));
  if (waits.length === 0) return false;
  const nameOf = (wait: Wait) => `${wait.vmid ?? wait.node} ${wait.storage ?? ''}`;
  const all = [...(memory.waiting[key] ?? []), ...waits].sort((a, b) => a.since - b.since);
  memory.waiting[key] = [...new Map(all.map((wait) => [nameOf(wait), wait])).values()];
  return true;
}

/** Seconds after which a run by hand that nobody repeated is no longer waited for. */
const WEEK = 7 * 86_400;

/** Gives up on guests that were destroyed, and on old runs by hand whose guests were backed up elsewhere since. */
export function giveUpOnGone(memory: Waiting, at: number, { guests }: DetectorWorld): void {
  const good = Object.values(memory.good);
  for (const [key, waits] of Object.entries(memory.waiting)) {
    const isGone = (wait: Wait) => {
      const { vmid, since, existed } = wait;
      if (vmid !== undefined && existed && !(vmid in guests)) return true;
      if (isOfJob(key, wait) || since === 0 || at - since < WEEK) return false;
      return vmid === undefined || !(vmid in guests) || good.some((times) => (times[vmid] ?? 0) > since);
    };
    if (!waits.some(isGone)) continue;
    giveUp(memory, key, waits.filter(isGone));
    memory.waiting[key] = waits.filter((wait) => !isGone(wait));
  }
}

/** Gives up on the jobs that are no longer among those of the cluster. */
export function giveUpOnJobs(memory: Waiting, before: readonly BackupJob[]): void {
  const has = (jobs: readonly BackupJob[], key: string) => jobs.some(({ id }) => key === `backup/${id}`);
  for (const [key, waits] of Object.entries(memory.waiting)) {
    if (!has(before, key) || has(memory.jobs, key)) continue;
    giveUp(memory, key, waits);
    memory.waiting[key] = [];
  }
}

/** Forgets the incidents that wait for nothing any more. Each comes with the guests that were given up on. */
export function takeEnded({ waiting, lost }: Waiting): Map<string, readonly number[]> {
  const keys = Object.keys(waiting).filter((key) => waiting[key]!.length === 0);
  const ended = new Map(keys.map((key) => [key, lost[key] ?? []]));
  for (const key of keys) {
    delete waiting[key];
    delete lost[key];
  }
  return ended;
}

/** Keeps the times of guests that are still there. */
export function forgetGone({ good }: Waiting, { guests }: DetectorWorld): void {
  for (const times of Object.values(good))
    for (const vmid of Object.keys(times).map(Number)) if (!(vmid in guests)) delete times[vmid];
}
