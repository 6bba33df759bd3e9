import { nextRun, parseSchedule } from '../cluster/calendar-events.ts';
import type { Faults } from '../cluster/faults.ts';
import type { SimulatedBackupServer } from './index.ts';
import type { PbsRunOptions, PbsTask } from './jobs.ts';

/** Runs a Backup Server's jobs by their schedules. A fault matches the kind of a job, or `collection`, and its id. */
export class PbsScheduler {
  readonly #server: SimulatedBackupServer;
  readonly #faults: Faults;
  readonly #now: () => number;
  /** When each job last began, in epoch seconds. */
  readonly #begunAt = new Map<string, number>();
  readonly #hanging = new Set<string>();

  /** `now` returns epoch seconds. */
  constructor(server: SimulatedBackupServer, faults: Faults, now: () => number) {
    this.#server = server;
    this.#faults = faults;
    this.#now = now;
  }

  /** Starts what has become due. A job that has never run is due at once. */
  round(): void {
    const { jobs } = this.#server;
    for (const type of ['prune', 'sync', 'verify'] as const)
      for (const { id, schedule, disable } of jobs.ofKind(type))
        if (!disable) this.#runIfDue(type, id, schedule, (options) => jobs.run(id, options));
    for (const { name, gcSchedule } of this.#server.datastores)
      this.#runIfDue('collection', name, gcSchedule, (options) => jobs.collectGarbage(name, options));
  }

  #runIfDue(
    type: string,
    id: string,
    text: string | undefined,
    run: (how: PbsRunOptions) => PbsTask | undefined,
  ): void {
    const key = `${type}/${id}`;
    const schedule = parseSchedule(text ?? '');
    if (!schedule || this.#hanging.has(key) || nextRun(schedule, this.#begunAt.get(key) ?? 0) > this.#now()) return;
    const fault = this.#faults.takeTask({ type, id, node: 'localhost' });
    if (fault?.neverBegins) return;
    this.#begunAt.set(key, this.#now());
    const task = run(fault?.hang ? { ends: 'never' } : { error: fault?.fail });
    if (!task || !fault?.hang) return;
    this.#hanging.add(key);
    this.#faults.whenTasksAreMended(() => {
      this.#hanging.delete(key);
      this.#server.jobs.end(task);
    });
  }
}
