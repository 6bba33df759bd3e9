import { ALERT_KEYS } from '../../../core/alerts/alert-keys.ts';
import type { DetectorWorld } from '../../../core/alerts/news.ts';
import { HOUR, WEEK } from '../../../core/basics/time-units.ts';
import { backupJobIncludes } from '../../../core/pve/backup-jobs.ts';
import type { VzdumpCommand, VzdumpLog } from '../../../core/pve/vzdump-log.ts';
import { isNearTimeOfDay, type MonitoredBackupJob } from './jobs.ts';

/**
 * Keeps what each alert of a failed backup waits for: a later backup of those guests to that storage. Times are epoch
 * seconds.
 */

export interface AwaitedBackup {
  readonly node: string;
  /** Without a vmid, the alert waits for the next run of its job on that node. */
  readonly vmid?: number | undefined;
  readonly storage?: string | undefined;
  /** When the failed run began. */
  readonly start?: number | undefined;
  /** When it ended. */
  readonly since: number;
  /** It is set where the log does not name the guest, and says why it was guessed: a job has it, or it ran on that node. */
  readonly by?: 'job' | 'node' | undefined;
  /** The cluster had this guest. A job may also name one that is long gone. */
  readonly existed?: boolean;
  /** Why it failed, in words that stay the same while the cause does. */
  readonly failure?: string | undefined;
}

export interface AwaitedBackups {
  jobs: MonitoredBackupJob[];
  /** The waits of each open incident. */
  waiting: Record<string, AwaitedBackup[]>;
  /** For each open incident, the guests that are no longer waited for, though they were not backed up. */
  lost: Record<string, number[]>;
  /** The end of the last successful run by storage and vmid. It is needed since tasks are not always seen in order. */
  good: Record<string, Record<number, number>>;
}

export interface EndedBackupRun {
  /** The incident that a failure of the run belongs to. */
  readonly key: string;
  readonly node: string;
  readonly jobId: string | undefined;
  readonly start: number | undefined;
  readonly end: number;
  /** Where it wrote to. It is undefined where nothing says so. */
  readonly storage: string | undefined;
  readonly command: VzdumpCommand | undefined;
  /** These guests have a new backup. */
  readonly good: readonly number[];
  /** Nothing failed in it, and all of its log was read. */
  readonly isClean: boolean;
}

/** This stands for a folder or a pipe, where no job and no restore looks. */
const NO_STORAGE = '(none)';
/** This stands for the storage that `/etc/vzdump.conf` names. */
const DEFAULT_STORAGE = '(default)';

export function storageInVzdumpLog({ command, guests }: VzdumpLog): string | undefined {
  if (command?.storage) return command.storage;
  if (/ --(dumpdir|stdout 1)\b/.test(command?.text ?? '')) return NO_STORAGE;
  const archive = guests.find((guest) => guest.archive)?.archive ?? '';
  if (archive.startsWith('/var/lib/vz/dump/')) return 'local';
  const [, mountedStorage] = /^\/mnt\/pve\/([^/]+)\/dump\//.exec(archive) ?? [];
  if (mountedStorage) return mountedStorage;
  return command ? DEFAULT_STORAGE : undefined;
}

/** A backup to one storage does not make up for a failed one to another, which may be at another site. */
function countsForStorage(written: string | undefined, wanted: string | undefined): boolean {
  if (written === undefined || written === wanted) return true;
  return written !== NO_STORAGE && (wanted === undefined || wanted === NO_STORAGE || wanted === DEFAULT_STORAGE);
}

/** Removes the waits that this run has settled, and returns the incidents that now wait for less. */
export function settleAwaitedBackups(memory: AwaitedBackups, run: EndedBackupRun, { guests }: DetectorWorld): string[] {
  const backedUpVmids = new Set(run.good);
  const times = memory.good[run.storage ?? DEFAULT_STORAGE] ?? {};
  for (const vmid of backedUpVmids) times[vmid] = Math.max(times[vmid] ?? 0, run.end);
  memory.good[run.storage ?? DEFAULT_STORAGE] = times;

  const helped: string[] = [];
  for (const [incident, waits] of Object.entries(memory.waiting)) {
    const isOwnJob = run.jobId !== undefined && run.key === incident;
    const isFulfilled = ({ vmid, since, storage }: AwaitedBackup) => {
      if (vmid === undefined || !backedUpVmids.has(vmid) || run.end < since) return false;
      return isOwnJob || countsForStorage(run.storage, storage);
    };
    const isLeftOut = (wait: AwaitedBackup) => {
      // A guest that has moved is backed up by the run on its new node.
      const currentNode = guests[wait.vmid ?? 0]?.node ?? wait.node;
      return currentNode === wait.node && isCleanRepetition(wait, run, incident);
    };
    memory.waiting[incident] = waits.filter((wait) => !isFulfilled(wait));
    giveUpWaits(memory, incident, isLeftOut);
    if (memory.waiting[incident].length < waits.length) helped.push(incident);
  }
  return helped;
}

/** Says whether the run repeats the failed one, and succeeded. */
function isCleanRepetition(wait: AwaitedBackup, run: EndedBackupRun, incident: string): boolean {
  const start = run.start ?? run.end;
  if (!run.isClean || run.node !== wait.node || start < wait.since) return false;
  if (run.key === incident && run.jobId !== undefined) return true;
  const areGuestsUnknown = wait.vmid === undefined || wait.by === 'node';
  if (!areGuestsUnknown || isIncidentOfJob(incident, wait) || !countsForStorage(run.storage, wait.storage))
    return false;
  // Neither its job nor its guests are known. That leaves a run of all guests, or the one at the same time of day.
  if (run.command?.all === true) return true;
  const isSameTimeOfDay = wait.start === undefined || isNearTimeOfDay(wait.start, start);
  return isSameTimeOfDay && (run.command?.scheduled === true || run.good.length > 1);
}

/** Other incidents are named after the only guest of a run, or after its node. */
function isIncidentOfJob(incident: string, { node }: AwaitedBackup): boolean {
  const { subject = '' } = ALERT_KEYS.backup.read(incident) ?? {};
  return subject !== node && !/^\d+$/.test(subject);
}

/** Stops waiting for the backups of an alert that match, and returns them. Guests that were only guessed are not noted as lost. */
function giveUpWaits({ waiting, lost }: AwaitedBackups, incident: string, matches: (wait: AwaitedBackup) => boolean) {
  const { givenUp = [], kept = [] } = Object.groupBy(waiting[incident] ?? [], (wait) =>
    matches(wait) ? 'givenUp' : 'kept',
  );
  waiting[incident] = kept;
  const vmids = givenUp.filter(({ by }) => !by).flatMap(({ vmid }) => vmid ?? []);
  if (vmids.length > 0) lost[incident] = [...new Set([...(lost[incident] ?? []), ...vmids])];
  return givenUp;
}

export type MissedBackup = Pick<AwaitedBackup, 'vmid' | 'storage' | 'by' | 'failure'>;

/** Returns the open incidents that wait for this backup since a failure of the same cause. */
export function alertsWithSameFailure({ waiting }: AwaitedBackups, missed: MissedBackup): string[] {
  const isSame = ({ vmid, storage, failure }: AwaitedBackup) =>
    vmid === missed.vmid && failure === missed.failure && (storage ?? missed.storage) === missed.storage;
  if (missed.vmid === undefined || !missed.failure) return [];
  return Object.keys(waiting).filter((incident) => waiting[incident]?.some(isSame));
}

/**
 * Guesses which guests a run would have backed up. A run that waits for the lock or misses its storage logs neither its
 * guests nor its command.
 */
export function guessIntendedBackups(
  { jobs }: AwaitedBackups,
  run: EndedBackupRun,
  world: DetectorWorld,
): MissedBackup[] {
  const { command, node, jobId, storage } = run;
  const guestsOnNode = Object.values(world.guests).filter((guest) => guest.node === node);
  const running = guestsOnNode.filter(({ status }) => status === 'running');
  const guessedByNode = (guests: typeof guestsOnNode): MissedBackup[] =>
    guests.map(({ vmid }) => ({ vmid, storage, by: 'node' }));
  const guessedByJob = (job: MonitoredBackupJob): MissedBackup[] =>
    guestsOnNode
      .filter((guest) => backupJobIncludes(job, guest))
      .map(({ vmid }) => ({ vmid, storage: job.storage, by: 'job' }));

  const ownJobs = jobs.filter(({ id }) => id === jobId);
  if (ownJobs.length > 0) return ownJobs.flatMap(guessedByJob);
  if (command?.all) return guessedByNode(running);
  if (command) return guessedByNode(guestsOnNode.filter(({ pool }) => pool !== undefined && pool === command.pool));

  const possibleJobs = jobs.filter(
    (job) => job.enabled && (job.node ?? node) === node && job.storage === (storage ?? job.storage),
  );
  const dueJobs = possibleJobs.filter(({ nextRun }) => run.start !== undefined && isNearTimeOfDay(nextRun, run.start));
  if (dueJobs.length > 0) return dueJobs.flatMap(guessedByJob);
  const covered = guestsOnNode.filter((guest) => possibleJobs.some((job) => backupJobIncludes(job, guest)));
  return guessedByNode(covered.length > 0 ? covered : running);
}

/** Makes the alert of a failed run wait for these backups. It returns false if each of them was made later already. */
export function addAwaitedBackups(
  memory: AwaitedBackups,
  run: EndedBackupRun,
  missed: readonly MissedBackup[],
  world: DetectorWorld,
): boolean {
  const { key: incident, node, start, end } = run;
  const wasMadeLater = ({ vmid = 0, storage }: MissedBackup) =>
    Object.entries(memory.good).some(
      ([written, times]) => (times[vmid] ?? 0) > end && countsForStorage(written, storage),
    );
  const wanted: readonly MissedBackup[] = missed.length > 0 ? missed : [{ storage: run.storage }];
  const newWaits = wanted
    .filter((backup) => !wasMadeLater(backup))
    .map(
      (backup): AwaitedBackup => ({ ...backup, node, start, since: end, existed: (backup.vmid ?? 0) in world.guests }),
    );
  if (newWaits.length === 0) return false;

  const oldestFirst = [...(memory.waiting[incident] ?? []), ...newWaits].sort((a, b) => a.since - b.since);
  const newestByBackup = new Map(oldestFirst.map((wait) => [`${wait.vmid ?? wait.node} ${wait.storage ?? ''}`, wait]));
  memory.waiting[incident] = [...newestByBackup.values()];
  return true;
}

/** After this time, a run by hand that nobody repeated is no longer waited for. */
const WAIT_FOR_MANUAL_RUN = WEEK;
/** The wait is shorter where no job writes to its storage, so that the run cannot have been that of a job. */
const WAIT_WITHOUT_JOB = 20 * HOUR;

/** Gives up on guests that were destroyed, and on old runs by hand whose guests were backed up elsewhere since. */
export function giveUpOnRemovedGuests(memory: AwaitedBackups, at: number, { guests }: DetectorWorld): void {
  const timesPerStorage = Object.values(memory.good);
  for (const incident of Object.keys(memory.waiting)) {
    giveUpWaits(memory, incident, (wait) => {
      const { vmid, since, existed } = wait;
      if (vmid !== undefined && existed && !(vmid in guests)) return true;
      const mayBeOfJob = memory.jobs.some(({ enabled, storage }) => enabled && countsForStorage(storage, wait.storage));
      const limit = mayBeOfJob || memory.jobs.length === 0 ? WAIT_FOR_MANUAL_RUN : WAIT_WITHOUT_JOB;
      if (isIncidentOfJob(incident, wait) || since === 0 || at - since < limit) return false;
      return vmid === undefined || !(vmid in guests) || timesPerStorage.some((times) => (times[vmid] ?? 0) > since);
    });
  }
}

/**
 * Gives up on guests that were destroyed between their failed backup and `until`, and returns their vmids. The backup
 * of a later guest with such a number makes up for nothing.
 */
export function giveUpOnDestroyedGuests(
  memory: AwaitedBackups,
  destroyed: Readonly<Record<string, number>>,
  until: number,
): number[] {
  const isDestroyed = ({ vmid = 0, since }: AwaitedBackup) => {
    const at = destroyed[vmid];
    return at !== undefined && since <= at && at <= until;
  };
  const givenUp = Object.keys(memory.waiting).flatMap((incident) => giveUpWaits(memory, incident, isDestroyed));
  return givenUp.flatMap(({ vmid }) => vmid ?? []);
}

/** Gives up on the jobs that were removed or disabled. A guest that is left without a job has an alert of its own. */
export function giveUpOnRemovedJobs(memory: AwaitedBackups, previousJobs: readonly MonitoredBackupJob[]): void {
  for (const incident of Object.keys(memory.waiting)) {
    const isItsJob = ({ id }: MonitoredBackupJob) => incident === ALERT_KEYS.backup.of({ subject: id });
    if (previousJobs.some(isItsJob) && !memory.jobs.find(isItsJob)?.enabled) giveUpWaits(memory, incident, () => true);
  }
}

/** Removes and returns the incidents that wait for nothing any more, each with the guests that were given up on. */
export function takeEndedBackupAlerts({ waiting, lost }: AwaitedBackups): Map<string, readonly number[]> {
  const ended = new Map<string, readonly number[]>();
  for (const [incident, waits] of Object.entries(waiting)) {
    if (waits.length > 0) continue;
    ended.set(incident, lost[incident] ?? []);
    delete waiting[incident];
    delete lost[incident];
  }
  return ended;
}

/** Forgets when guests were backed up that no longer exist. */
export function forgetBackupsOfRemovedGuests({ good }: AwaitedBackups, { guests }: DetectorWorld): void {
  for (const times of Object.values(good)) {
    for (const vmid of Object.keys(times).map(Number)) {
      if (!(vmid in guests)) delete times[vmid];
    }
  }
}
