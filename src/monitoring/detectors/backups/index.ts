import type { Detector, DetectorWorld, News, Observation } from '../../../core/news.ts';
import { readUpid } from '../../../core/pve/upid.ts';
import { isWebhook, readBackupNotification, readNotification } from '../notification-text.ts';
import { pathOf } from '../read.ts';
import { stepped } from '../step.ts';
import { type Frozen, frozenNews, noLongerFrozen } from './frozen.ts';
import { jobOf, readJobs } from './jobs.ts';
import { ranLong, stillRunning } from './long-running.ts';
import { backupNews, verdictOf } from './news.ts';
import { givenUp, placed } from './placed.ts';
import { type BackupTask, forget, gather, linesOf, type TaskMemory, tasksToAsk, wantsTasks } from './tasks.ts';
import { readVzdumpLog, type VzdumpLog } from './vzdump-log.ts';
import {
  forgetGone,
  giveUpOnGone,
  giveUpOnJobs,
  takeEnded,
  type Waiting,
  type WaitingMemory,
  waitingOf,
} from './waiting.ts';

/** Backup runs: each is told once, when it has ended and its log is read; from the tasks, or the webhook if quicker. */

export interface BackupsMemory extends TaskMemory, WaitingMemory {
  /** Runs that a webhook told, until their task is seen; and the reverse. */
  heard: Heard[];
  /** Absent in memory of the first release, as the next. */
  frozen?: Frozen;
  /** When it was last looked for what is gone. */
  sweptAt?: number;
}

interface Heard {
  readonly node: string;
  readonly at: number;
  readonly kind: string;
  /** Its first guest; one that ended before it had any names none. */
  readonly vmid?: number;
}

/** Seconds after its end that a run waits for its log. */
const LOG_PATIENCE = 120;
/** Seconds a node must be away before a backup on it counts as dead. */
const DEAD_AFTER = 300;
const SWEEP = 60;
const SAME_RUN = 180;
const HEARD_KEPT = 50;
/** While hundreds fail within minutes. */
const HEARD_MOST = 1000;

export const backupsDetector: Detector<BackupsMemory> = {
  name: 'backups',
  blank: { jobs: [], tasks: {}, told: {}, newest: {}, heard: [] },
  wants: (endpoint) => isWebhook(endpoint) || pathOf(endpoint) === '/cluster/backup' || wantsTasks(endpoint),
  see(before, observation, world) {
    return stepped(before, world, (memory) => {
      if (isWebhook(observation.endpoint)) return hook(memory, observation, world);
      if (pathOf(observation.endpoint) !== '/cluster/backup') {
        gather(memory, observation);
        return settle(memory, observation.at, world);
      }
      const { status, data, at } = observation;
      if (status !== 200 || !Array.isArray(data)) return [];
      const known = memory.jobs;
      memory.jobs = readJobs(data);
      if (memory.jobs.length === data.length) giveUpOnJobs(waitingOf(memory), known);
      return givenUpNews(waitingOf(memory), at, world);
    });
  },
  pass(before, at, world) {
    return stepped(before, world, (memory) => [...settle(memory, at, world), ...sweep(memory, at, world)]);
  },
};

export function backupsToAsk(memory: BackupsMemory, at: number): string[] {
  return tasksToAsk(memory, at);
}

type Untold = Omit<News, 'cluster'>;

/** Ends what waits for a guest that is gone. */
function sweep(memory: BackupsMemory, at: number, world: DetectorWorld): Untold[] {
  if (Math.abs(at - (memory.sweptAt ?? 0)) < SWEEP) return [];
  memory.sweptAt = at;
  const waiting = waitingOf(memory);
  // Before the first list of guests none is gone.
  if (Object.keys(world.memory).length + Object.keys(world.guests).length === 0) return [];
  giveUpOnGone(waiting, at, world);
  forgetGone(waiting, world);
  return [...givenUpNews(waiting, at, world), ...noLongerFrozen(memory.frozen ?? {}, at, world)];
}

const givenUpNews = (waiting: Waiting, at: number, world: DetectorWorld): Untold[] =>
  [...takeEnded(waiting)].map(([key, lost]) => givenUp(key, lost, at, world));

/** Every task that is ripe: ended and read, or ended and read in vain, or gone with its node. */
function settle(memory: BackupsMemory, at: number, world: DetectorWorld): Untold[] {
  const news = stillRunning(memory, at, world);
  for (const task of Object.values(memory.tasks).sort((a, b) => a.start - b.start)) {
    if (task.exit === undefined && diedWithNode(task, at, world)) task.exit = 'unexpected status';
    if ((task.missing ?? 0) >= 5 && task.exit === undefined) {
      forget(memory, task);
      news.push(...ranLong(task, at));
      continue;
    }
    const late = task.endSeen !== undefined && at - task.endSeen >= LOG_PATIENCE;
    if (task.exit === undefined || !(task.whole || late || task.endSeen === undefined)) continue;
    forget(memory, task);
    news.push(...finished(memory, task, world), ...ranLong(task, at));
  }
  return news;
}

/** Its end will never be written where anybody can read it. */
function diedWithNode(task: BackupTask, at: number, world: DetectorWorld): boolean {
  const since = world.trouble[task.node];
  return since !== undefined && at - since >= DEAD_AFTER && world.nodes[task.node]?.online === false;
}

function finished(memory: BackupsMemory, task: BackupTask, world: DetectorWorld): Untold[] {
  const log = readVzdumpLog(linesOf(task));
  const exit = task.exit!;
  const verdict = verdictOf(log, exit, task.whole === true);
  const neverBegan = verdict.allGuestsMissed === true;
  const jobId = jobOf(memory.jobs, { ...task, exit, neverBegan, ...(log.command ? { command: log.command } : {}) });
  // Where the node died, the end is when somebody first looked after its return.
  const seconds = verdict.nodeDied ? log.durationSeconds : duration(log.durationSeconds, task);
  const complete = task.whole && !task.gap;
  const warned = Number(/^WARNINGS: (\d+)$/.exec(exit)?.[1] ?? 0);
  const news = backupNews(
    verdict,
    log,
    {
      node: task.node,
      startedAt: task.start,
      warnings: warned,
      ...(jobId ? { jobId } : {}),
      ...(task.end === undefined ? {} : { endedAt: task.end }),
      ...(seconds === undefined ? {} : { seconds }),
      facts: {
        upid: task.upid,
        user: task.user,
        ...(task.token ? { token: task.token } : {}),
        ...(complete ? {} : { logIncomplete: true }),
      },
    },
    world,
  );
  const endedAt = task.end ?? task.start + (seconds ?? 0);
  if (alreadyHeard(memory, task.node, endedAt, verdict.kind, log)) return [];
  memory.frozen ??= {};
  const vmid = Number(readUpid(task.upid)?.id) || undefined;
  return [
    ...placed(waitingOf(memory), news, { log, end: endedAt, vmid }, world),
    ...frozenNews(memory.frozen, log.guests, { node: task.node, at: task.end }, world),
  ];
}

/** The log's own times, unless the clocks were changed meanwhile. */
function duration(logged: number | undefined, { start, end }: BackupTask): number | undefined {
  const ran = end === undefined ? undefined : end - start;
  if (logged === undefined) return ran;
  return ran !== undefined && Math.abs(ran - logged) > 3000 ? ran : logged;
}

function hook(memory: BackupsMemory, { data, at }: Observation, world: DetectorWorld): Untold[] {
  const notification = readNotification(data);
  if (notification?.type !== 'vzdump' || !notification.hostname) return [];
  const { exit, ...log } = readBackupNotification(notification);
  const verdict = verdictOf(log, exit);
  const endedAt = notification.timestamp ?? at;
  if (alreadyHeard(memory, notification.hostname, endedAt, verdict.kind, log)) return [];
  const { jobId, hostname } = notification;
  const news = backupNews(
    verdict,
    log,
    {
      node: hostname,
      endedAt,
      ...(jobId ? { jobId } : {}),
      ...(log.durationSeconds === undefined
        ? {}
        : { seconds: log.durationSeconds, startedAt: endedAt - log.durationSeconds }),
      facts: { source: 'notification' },
    },
    world,
  );
  memory.frozen ??= {};
  return [
    ...placed(waitingOf(memory), news, { log, end: endedAt }, world),
    ...frozenNews(memory.frozen, log.guests, { node: hostname, at: endedAt }, world),
  ];
}

/** A run is told by its task and by a webhook, perhaps by several targets: the first one counts. */
function alreadyHeard(memory: BackupsMemory, node: string, at: number, kind: string, log: VzdumpLog): boolean {
  const vmid = log.guests[0]?.vmid;
  const close = (one: Heard) => Math.abs(one.at - at) <= SAME_RUN;
  const same = (one: Heard) => one.vmid === undefined || vmid === undefined || one.vmid === vmid;
  const known = memory.heard.some((one) => one.node === node && one.kind === kind && close(one) && same(one));
  if (known) return true;
  const kept = memory.heard.filter((one, n, all) => n > all.length - HEARD_KEPT || close(one)).slice(1 - HEARD_MOST);
  memory.heard = [...kept, { node, at, kind, ...(vmid === undefined ? {} : { vmid }) }];
  return false;
}
