import { seconds } from '../cluster/clock.ts';
import { nextRun, parseSchedule } from '../cluster/schedule.ts';
import type { BackupJob } from '../cluster/state.ts';
import type { Simulation } from '../simulation.ts';
import { guestsOf } from './backup.ts';
import type { Call } from './call.ts';
import { startBackup } from './vzdump.ts';

/** Runs the backup jobs, as pvescheduler does on each node at a full minute. What a node missed while it was off, it does not make up for (PVE 9.2, without `repeat-missed`). */
export class BackupScheduler {
  readonly #sim: Simulation;
  #last: number;

  constructor(sim: Simulation) {
    this.#sim = sim;
    this.#last = seconds(sim.world.clock);
  }

  round(): void {
    const { world } = this.#sim;
    const now = seconds(world.clock);
    const due = [...world.state.backupJobs.values()].filter((job) => {
      const schedule = job.enabled ? parseSchedule(job.schedule) : undefined;
      const next = schedule ? nextRun(schedule, this.#last, world.zone) : 0;
      return next > 0 && next <= now;
    });
    this.#last = now;
    for (const job of due) this.runOnAll(job);
  }

  /** What *Run now* does; a node without quorum runs nothing. */
  runOnAll(job: BackupJob): void {
    const { world } = this.#sim;
    for (const { name, powered } of world.nodes.values())
      if (powered && world.quorate(name) && (job.node ?? name) === name) this.run(job, name);
  }

  /** That node's part of a job, as root@pam. */
  run(job: BackupJob, name: string): string {
    const { world } = this.#sim;
    const all = job.vmid === 'all';
    const params: Record<string, string> = {
      ...(all ? { all: '1' } : {}),
      storage: job.storage,
      mode: job.mode,
      ...(job.compress ? { compress: job.compress } : {}),
      'notes-template': '{{guestname}}',
      ...(job.pruneBackups
        ? {
            'prune-backups': Object.entries(job.pruneBackups)
              .map(([key, value]) => `${key}=${value}`)
              .join(','),
          }
        : {}),
      quiet: '1',
    };
    const call: Call = {
      ...this.#sim,
      entry: name,
      node: world.node(name),
      state: world.state,
      caller: { full: 'root@pam', user: 'root@pam' },
      params,
    };
    return startBackup(call, guestsOf(job, world.state), job.id);
  }
}
