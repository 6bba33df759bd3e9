import type { SimulatedGuest } from '../../../../adapters/simulator/cluster/state.ts';
import { configuredGuestName } from '../../../../adapters/simulator/cluster/world.ts';
import { DAY, HOUR, MINUTE } from '../../../../src/core/basics/time-units.ts';
import { GUESTS, SERVER_JOBS } from './scenario.ts';
import type { HangingWorld } from './world.ts';

/** Answers the four questions from the simulated servers alone, whichever event has led there. Times are epoch seconds. */

export type Question = 'guest' | 'backup' | 'replica' | 'server job';

export interface Fact {
  readonly question: Question;
  /** The name of the guest, or the kind of the server's job. */
  readonly subject: string;
  /** A text about it holds all of these. */
  readonly marks: readonly RegExp[];
  readonly isUnderHa?: boolean;
  /** When the guest last ran, or the copy or the job last succeeded. It is 0 without any backup. */
  readonly lastSuccess: number;
  /** From when on no card may be green, unless there is a success before. */
  readonly badAt: number;
  /** When an alert must have told it. */
  readonly dueAt: number;
}

/** How long each sort of bad outcome may go unnoticed by a tick, and untold. They count as the comments say. */
const LIMITS = {
  /** From the guest's stop, or from the last progress of the task that holds it. */
  guest: { bad: 2 * MINUTE, due: 30 * MINUTE },
  /** From the newest backup. */
  backup: { bad: 26 * HOUR + 5 * MINUTE, due: 30 * HOUR },
  /** From the deletion, or from the last progress of a running backup. Backups are listed once an hour. */
  listing: { bad: HOUR + 5 * MINUTE, due: 2 * HOUR + 10 * MINUTE },
  /** From the last run, which is due every 15 minutes. */
  replica: { bad: 45 * MINUTE, due: 100 * MINUTE },
  /** From the run that was due after the last success. */
  serverJob: { bad: 2 * HOUR + 10 * MINUTE, due: 7 * HOUR },
};

const SERVER_WORKERS = {
  sync: { type: 'syncjob', mark: /sync/i },
  verify: { type: 'verificationjob', mark: /verif/i },
  prune: { type: 'prunejob', mark: /prun/i },
  collection: { type: 'garbage_collection', mark: /garbage/i },
};

const limitsFrom = (at: number, { bad, due }: { bad: number; due: number }) => ({ badAt: at + bad, dueAt: at + due });

function about(guest: SimulatedGuest, topic: RegExp) {
  const subject = configuredGuestName(guest);
  return { subject, marks: [new RegExp(`\\b(${subject}|${guest.vmid})\\b`), topic] };
}

export class GroundTruth {
  facts: readonly Fact[] = [];
  readonly #world: HangingWorld;
  readonly #downSince = new Map<number, number>();
  readonly #newestBackup = new Map<number, number>();
  /** When a guest's newest backup was last deleted. */
  readonly #lostAt = new Map<number, number>();
  /** For each guest that a backup holds, the length of that task's log and when it last grew. */
  readonly #progress = new Map<number, { readonly lines: number; readonly at: number }>();

  constructor(world: HangingWorld) {
    this.#world = world;
  }

  /** Must follow every change of the world, since no server says when a guest died or a backup vanished. */
  record(): void {
    const guests = Object.values(GUESTS).map((vmid) => this.#world.simulator.world.guest(vmid)!);
    for (const guest of guests) this.#recordProgress(guest);
    this.facts = [
      ...guests.filter(({ vmid }) => vmid !== GUESTS.spare).flatMap((guest) => this.#downtimeOf(guest)),
      ...guests.map((guest) => this.#backupOf(guest)),
      ...this.#replicas(),
      ...this.#serverJobs(),
    ];
  }

  #recordProgress({ vmid, node, lock }: SimulatedGuest): void {
    const { simulator, now } = this.#world;
    const holder = simulator.tasks.of(node).findLast(({ type, status }) => type === 'vzdump' && status === 'running');
    if (lock !== 'backup' || !holder) this.#progress.delete(vmid);
    else if (holder.log.length !== this.#progress.get(vmid)?.lines)
      this.#progress.set(vmid, { lines: holder.log.length, at: now() });
  }

  #downtimeOf(guest: SimulatedGuest): Fact[] {
    const { vmid, running } = guest;
    if (running) {
      this.#downSince.delete(vmid);
      return [];
    }
    const since = this.#downSince.get(vmid) ?? this.#world.now();
    this.#downSince.set(vmid, since);
    return [
      {
        question: 'guest',
        ...about(guest, /\b(down|not run(ning)?|not start(ed)?|stopped)\b/i),
        isUnderHa: this.#world.simulator.world.isHaManaged(guest),
        lastSuccess: since,
        ...limitsFrom(Math.max(since, this.#progress.get(vmid)?.at ?? 0), LIMITS.guest),
      },
    ];
  }

  #backupOf(guest: SimulatedGuest): Fact {
    const { vmid } = guest;
    const { backups } = this.#world.simulator;
    const lastSuccess = backups.of(vmid).findLast(({ volid }) => backups.canRestore(volid))?.ctime ?? 0;
    if (lastSuccess < (this.#newestBackup.get(vmid) ?? 0)) this.#lostAt.set(vmid, this.#world.now());
    this.#newestBackup.set(vmid, lastSuccess);
    const byAge = limitsFrom(lastSuccess, LIMITS.backup);
    const byEvent = limitsFrom(
      Math.max(this.#lostAt.get(vmid) ?? 0, this.#progress.get(vmid)?.at ?? 0),
      LIMITS.listing,
    );
    const limits = { badAt: Math.max(byAge.badAt, byEvent.badAt), dueAt: Math.max(byAge.dueAt, byEvent.dueAt) };
    return { question: 'backup', ...about(guest, /\bbackups?\b/i), lastSuccess, ...limits };
  }

  #replicas(): Fact[] {
    const { world } = this.#world.simulator;
    return [...world.state.jobs.values()].map((job) => {
      const guest = world.guest(job.guest)!;
      const lastSuccess = world.node(guest.node).replication.get(job.id)?.lastSync ?? 0;
      const isUnderHa = world.isHaManaged(guest);
      return {
        question: 'replica',
        ...about(guest, /replica/i),
        isUnderHa,
        lastSuccess,
        ...limitsFrom(lastSuccess, LIMITS.replica),
      };
    });
  }

  #serverJobs(): Fact[] {
    const { server, scenario } = this.#world;
    const interval = scenario.serverSchedule === 'hourly' ? HOUR : DAY;
    return (Object.keys(SERVER_JOBS) as (keyof typeof SERVER_JOBS)[]).map((subject) => {
      const { type, mark } = SERVER_WORKERS[subject];
      const last = server.jobs.tasks.find(({ worker_type, status }) => worker_type === type && status === 'OK');
      const lastSuccess = last?.endtime ?? 0;
      const limits = limitsFrom(lastSuccess + interval, LIMITS.serverJob);
      return { question: 'server job', subject, marks: [mark], lastSuccess, ...limits };
    });
  }
}
