import { DAY, toMs } from '../../../src/core/basics/time-units.ts';
import { longestGapBetweenRuns, scheduledRunsWithin } from '../../../src/core/pve/calendar-event.ts';
import type { SimulatedDatastore } from './datastore.ts';
import {
  markUsedChunks,
  type PbsJobSpec,
  type PbsTaskRun,
  pruneBackups,
  type SyncTroubles,
  syncGroups,
  verifyBackups,
} from './job-work.ts';

export interface PbsRunOptions extends SyncTroubles {
  /** The task fails with this before it does its work. */
  readonly error?: string;
  readonly warning?: string;
  /** The server crashes during the task, or the task is still running. */
  readonly ends?: 'killed' | 'never';
  /** The task began so long ago. Default 0. */
  readonly seconds?: number;
}

/** A row of the task list, and its log. Times are epoch seconds. */
export interface PbsTask {
  readonly upid: string;
  readonly node: string;
  readonly pid: number;
  readonly pstart: number;
  readonly starttime: number;
  readonly worker_type: string;
  readonly worker_id: string;
  readonly user: string;
  endtime?: number;
  status?: string;
  readonly log: string[];
}

export interface SimulatedPbsJob extends PbsJobSpec {
  readonly store: string;
  lastRun?: PbsTask | undefined;
}

interface Worker {
  readonly type: string;
  readonly id: string;
  readonly needs: 'read' | 'write';
  readonly firstLines: readonly string[];
  work(run: PbsTaskRun): void;
}

const PID = 352;
const PROCESS_START = 837_054;

const hex = (value: number) => value.toString(16).toUpperCase().padStart(8, '0');

/** A UPID holds its worker's id escaped like the name of a systemd unit. */
const escapeWorkerId = (id: string) =>
  id.replace(/[^\w./]/g, (character) => `\\x${character.charCodeAt(0).toString(16)}`).replaceAll('/', '-');

function workerOf(job: SimulatedPbsJob, options: PbsRunOptions): Worker {
  const { store, ns = '', remote, remoteStore = store } = job;
  if (job.kind === 'prune') {
    const id = ns ? `${store}:${ns}` : store;
    const firstLines = [`prune job '${job.id}'`];
    return { type: 'prunejob', id, needs: 'write', firstLines, work: (run) => pruneBackups(run, job) };
  }
  if (job.kind === 'verify') {
    const id = `${store}:${job.id}`;
    const firstLines = [`Starting datastore verify job '${id}'`, `verify datastore ${store}`];
    return { type: 'verificationjob', id, needs: 'read', firstLines, work: (run) => verifyBackups(run, job) };
  }
  const id = [remote ?? '-', remoteStore, store, ns, job.id].join(':');
  const isPush = job.direction === 'push';
  const otherSide = `${isPush ? 'to' : 'from'} '${remote ? `${remote}/` : ''}${remoteStore}'`;
  const firstLines = [`Starting datastore sync job '${id}'`, `sync datastore '${store}' ${otherSide}`];
  const needs = isPush ? 'read' : 'write';
  return { type: 'syncjob', id, needs, firstLines, work: (run) => syncGroups(run, job, options) };
}

/** The jobs of a Backup Server and their tasks. A job runs only when it is told to, whatever its schedule. */
export class PbsJobs {
  /** The task that was added last comes first. */
  readonly tasks: PbsTask[] = [];
  readonly #jobs = new Map<string, SimulatedPbsJob>();
  readonly #now: () => number;
  readonly #datastore: (name?: string) => SimulatedDatastore;

  /** `now` returns epoch seconds. */
  constructor(now: () => number, datastore: (name?: string) => SimulatedDatastore) {
    this.#now = now;
    this.#datastore = datastore;
  }

  /** Adds a job, or replaces the settings of the one with that id. */
  add(spec: PbsJobSpec): void {
    const { lastRun } = this.#jobs.get(spec.id) ?? {};
    this.#jobs.set(spec.id, { ...spec, store: this.#datastore(spec.store).name, lastRun });
  }

  remove(id: string): void {
    this.#jobs.delete(id);
  }

  ofKind(kind: SimulatedPbsJob['kind']): SimulatedPbsJob[] {
    return [...this.#jobs.values()].filter((job) => job.kind === kind);
  }

  /** The job has just run. Returns undefined if its datastore refused it before it became a task. */
  run(id: string, options: PbsRunOptions = {}): PbsTask | undefined {
    const job = this.#jobs.get(id);
    if (!job) throw new Error(`the simulated Backup Server has no job ${id}`);
    const task = this.#runWorker(workerOf(job, options), this.#datastore(job.store), options);
    job.lastRun = task ?? job.lastRun;
    return task;
  }

  collectGarbage(store?: string, options: PbsRunOptions = {}): PbsTask | undefined {
    const datastore = this.#datastore(store);
    const id = datastore.name;
    const firstLines = [`starting garbage collection on store ${id}`, 'Start GC phase1 (mark used chunks)'];
    const worker: Worker = { type: 'garbage_collection', id, needs: 'write', firstLines, work: markUsedChunks };
    return this.#runWorker(worker, datastore, options);
  }

  /** A task that is still running shows its progress this way. */
  log(task: PbsTask, line: string, at = this.#now()): void {
    task.log.push(`${new Date(toMs(at)).toISOString().replace('.000Z', '+00:00')}: ${line}`);
  }

  /** Ends a task that is still running. */
  end(task: PbsTask, error?: string): void {
    Object.assign(task, { endtime: this.#now(), status: error ?? 'OK' });
    this.log(task, error === undefined ? 'TASK OK' : `TASK ERROR: ${error}`);
  }

  /** The server counts from the last run, so the next run of a job that hangs or is not started lies in the past. */
  nextRun(schedule: string | undefined, after = this.#now()): number | undefined {
    if (!schedule) return undefined;
    return scheduledRunsWithin(schedule, after, longestGapBetweenRuns(schedule) / DAY, 'UTC')[0];
  }

  #runWorker(worker: Worker, datastore: SimulatedDatastore, options: PbsRunOptions): PbsTask | undefined {
    const obstacle = datastore.obstacleTo(worker.needs);
    // Only a sync job opens its datastore inside its task.
    if (obstacle && worker.type !== 'syncjob') return undefined;
    const task = this.#addTask(worker, this.#now() - (options.seconds ?? 0));
    const log = (line: string) => this.log(task, line);
    for (const line of worker.firstLines) this.log(task, line, task.starttime);
    if (options.ends === 'never') return task;
    task.endtime = this.#now();
    task.status = 'unknown';
    if (options.ends === 'killed') return task;
    let error = obstacle ?? options.error;
    let warnings = 0;
    const warn = (line: string) => {
      warnings += 1;
      log(line);
    };
    const fail = (message: string) => {
      error = message;
    };
    if (error === undefined) worker.work({ upid: task.upid, datastore, log, warn, fail });
    if (options.warning) warn(options.warning);
    task.status = error ?? (warnings > 0 ? `WARNINGS: ${warnings}` : 'OK');
    log(`queued notification (id=${hex(this.tasks.length).toLowerCase()}-0000-4000-8000-000000000000)`);
    log(error === undefined ? `TASK ${task.status}` : `TASK ERROR: ${error}`);
    return task;
  }

  #addTask({ type, id }: Worker, starttime: number): PbsTask {
    const numbers = [PID, PROCESS_START, this.tasks.length, starttime].map(hex).join(':');
    const task: PbsTask = {
      upid: `UPID:pbs1:${numbers}:${type}:${escapeWorkerId(id)}:root@pam:`,
      node: 'localhost',
      pid: PID,
      pstart: PROCESS_START,
      starttime,
      worker_type: type,
      worker_id: id,
      user: 'root@pam',
      log: [],
    };
    this.tasks.unshift(task);
    return task;
  }
}
