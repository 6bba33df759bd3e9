import type { Detector, DetectorWorld, Observation, Step } from '../../../core/news.ts';
import { guestName } from '../guest-names.ts';
import { isWebhook } from '../notification-text.ts';
import { pathOf } from '../read.ts';
import { stepped } from '../step.ts';
import { logTexts } from '../task-rows.ts';
import { configuredJobs } from './configured.ts';
import { type JobRow, readJobRows, stateOf } from './job.ts';
import { mailed } from './mail.ts';
import { about, failing, guestOf, incidentOf, judged, type Known, type Untold } from './news.ts';

/** Replication jobs: made, switched, failing, overdue, gone. A dead node's jobs belong to the node's own incident. */

export interface ReplicationMemory {
  jobs: Record<string, Known>;
  /** Whether a whole list was ever seen: from then on, what is new is new. */
  begun: boolean;
  mailed: Record<string, NonNullable<Known['open']>>;
  /** Notifications that were told, by job and count. */
  heard: string[];
}

const NODE = /^\/nodes\/([^/]+)\/replication$/;
const STATUS = /^\/nodes\/[^/]+\/replication\/(\d+-\d+)\/status$/;
const LOG = /^\/nodes\/[^/]+\/replication\/(\d+-\d+)\/log$/;

export const replicationDetector: Detector<ReplicationMemory> = {
  name: 'replication',
  blank: { jobs: {}, begun: false, mailed: {}, heard: [] },
  wants(endpoint) {
    const path = pathOf(endpoint);
    return isWebhook(path) || path === '/cluster/replication' || [NODE, STATUS, LOG].some((known) => known.test(path));
  },
  see(before, observation, world): Step<ReplicationMemory> {
    if (observation.status !== 200) return { memory: unread(before, observation), news: [] };
    return stepped(before, world, (memory) => seen(memory, observation, world));
  },
};

/** A log that cannot be read is not asked for again before the next try. */
function unread(memory: ReplicationMemory, { endpoint }: Observation): ReplicationMemory {
  const known = memory.jobs[LOG.exec(pathOf(endpoint))?.[1] ?? ''];
  if (!known) return memory;
  const { log: _, ...rest } = known;
  return { ...memory, jobs: { ...memory.jobs, [known.row.id]: { ...rest, logTry: known.row.last_try } } };
}

function seen(memory: ReplicationMemory, observation: Observation, world: DetectorWorld): Untold[] {
  const { endpoint, data, at } = observation;
  const path = pathOf(endpoint);
  if (isWebhook(path)) return mailed(memory, observation, world);
  const log = LOG.exec(path);
  if (log) return logged(memory, log[1]!, data, at, world);
  if (path === '/cluster/replication') return listed(memory, data, at);
  // A node lists only what runs from it, and may leave out that it does.
  const source = NODE.exec(path)?.[1];
  const told = readJobRows(STATUS.test(path) ? [data] : data).map((row) => (row.source ? row : { ...row, source }));
  const switched: { job: string; from: string; to: string; row: JobRow }[] = [];
  const news: Untold[] = [];
  for (const row of told) {
    const known = memory.jobs[row.id];
    if (!known) {
      const open = memory.mailed[row.id];
      memory.jobs[row.id] = { row, since: at, seenAt: at, looks: 1, missed: 0, ...(open ? { open } : {}) };
      delete memory.mailed[row.id];
      news.push(...created(memory, row, at, world));
    } else {
      const from = known.row.source;
      // On another node it begins anew, late or not.
      const isMoved = from !== undefined && row.source !== undefined && from !== row.source;
      if (isMoved || (known.row.disable && !row.disable)) known.resumedAt = at;
      if (isMoved) {
        switched.push({ job: row.id, from, to: row.source!, row });
        known.since = at;
      }
      known.row = row;
      if (at - (known.seenAt ?? at) > 150) known.resumedAt = at;
      known.seenAt = at;
      known.looks += 1;
      known.missed = 0;
    }
  }
  if (switched.length > 0) news.push(...turned(switched, at, world));
  // A node's own answer has all its jobs; the sum over those of every node would be made once for each node.
  const mine = STATUS.test(path) ? Object.values(memory.jobs).map((job) => job.row) : told;
  const round = roundOf(mine, told[0]?.source);
  for (const row of told) news.push(...judged(memory.jobs[row.id]!, at, world, round));
  return news;
}

/** Seconds that all jobs of a node take together: it runs one after the other. */
function roundOf(jobs: readonly JobRow[], source: string | undefined): number {
  return jobs.reduce((sum, row) => (row.source === source ? sum + row.duration : sum), 0);
}

/** On the first look everything is old, except what would have run within the hour. */
function created(memory: ReplicationMemory, row: JobRow, at: number, world: DetectorWorld): Untold[] {
  const neverTried = row.last_sync === 0 && row.last_try === 0 && row.fail_count === 0;
  if (!neverTried || row.disable || row.remove_job !== undefined) return [];
  if (!memory.begun && row.next_sync > 3600) return [];
  const { guest, ...rest } = about(row, at, world);
  return [
    {
      kind: 'replication-job-created',
      severity: 'info',
      phase: 'note',
      ...rest,
      guest,
      text: `Replication added: ${guestName(guest)} to ${row.target}, no copy before its first run`,
    },
  ];
}

/** Jobs that now run from another node: one news for all that moved together. */
function turned(
  switched: readonly { job: string; from: string; to: string; row: JobRow }[],
  at: number,
  world: DetectorWorld,
): Untold[] {
  const groups = new Map<string, (typeof switched)[number][]>();
  for (const one of switched) {
    const key = JSON.stringify([one.from, one.to, one.row.target, one.row.last_sync > 0]);
    groups.set(key, [...(groups.get(key) ?? []), one]);
  }
  return [...groups.values()].map((group): Untold => {
    const { from, to, row } = group[0]!;
    const kept = row.last_sync > 0;
    // Who leaves a node in maintenance takes the last minutes along, as in every planned move (PVE 9.2).
    const died = from in world.trouble && world.nodes[from]?.state !== 'node-maintenance';
    // What never ran has nothing to lose.
    const lost = died || (!kept && group.some(({ job }) => job in world.syncs));
    const jobs = group.map(({ job }) => job);
    const overwrites = lost && row.target === from;
    return {
      kind: 'replication-direction-switched',
      severity: lost ? 'notice' : 'info',
      incident: from in world.trouble ? `node/${from}` : incidentOf(jobs[0]!),
      phase: from in world.trouble ? 'goes-on' : 'note',
      from,
      to,
      at,
      jobId: jobs.length === 1 ? jobs[0]! : null,
      guests: group.map((one) => guestOf(one.row, world)),
      text: [
        `Replication now runs from ${to} to ${row.target}: ${jobs.join(', ')}`,
        ...(lost ? [] : [`${jobs.length === 1 ? 'Its guest was' : 'Their guests were'} moved.`]),
        ...(overwrites ? [`When ${from} starts, it deletes the changes that only ${from} still has.`] : []),
      ].join('\n'),
      facts: { jobs, newTarget: row.target, lastSyncKept: kept, cause: lost ? 'failover' : 'planned migration' },
    };
  });
}

/** The configured jobs: what is in no list any more was removed; an empty list once may be a service that restarts. */
function listed(memory: ReplicationMemory, data: unknown, at: number): Untold[] {
  if (!Array.isArray(data)) return [];
  memory.begun = true;
  const there = new Set(configuredJobs(data).map(({ id }) => id));
  const news: Untold[] = [];
  for (const id in memory.jobs) {
    const known = memory.jobs[id]!;
    if (there.has(id)) {
      known.missed = 0;
      continue;
    }
    known.missed += 1;
    if (!known.removing && known.missed < 2) continue;
    delete memory.jobs[id];
    const { source, target } = known.row;
    news.push({
      kind: 'replication-job-removed',
      severity: 'info',
      incident: incidentOf(id),
      phase: known.open ? 'ends' : 'note',
      ...(known.open ? { unseen: true } : {}),
      jobId: id,
      guest: { vmid: known.row.guest ?? Number(id.split('-')[0]) },
      ...(source ? { from: source } : {}),
      to: target,
      at,
      text: known.open ? `Replication ${id} to ${target} was removed` : `Replication removed: ${id} to ${target}`,
    });
  }
  return news;
}

function logged(memory: ReplicationMemory, id: string, data: unknown, at: number, world: DetectorWorld): Untold[] {
  const known = memory.jobs[id];
  if (!known) return [];
  known.log = logTexts(data)
    .map((line) => line.slice(0, 300))
    .slice(-30);
  known.logTry = known.row.last_try;
  return stateOf(known.row, at).state === 'failing' ? failing(known, at, world) : [];
}

/** Logs of failing jobs whose last try was not read yet. */
export function replicationsToAsk(memory: ReplicationMemory): string[] {
  const logs: string[] = [];
  for (const id in memory.jobs) {
    const { row, logTry } = memory.jobs[id]!;
    if (row.fail_count > 0 && row.source && logTry !== row.last_try)
      logs.push(`/nodes/${row.source}/replication/${id}/log?limit=0`);
  }
  return logs;
}
