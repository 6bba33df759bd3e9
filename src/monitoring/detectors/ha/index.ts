import type { Detector, DetectorWorld, Observation } from '../../../core/news.ts';
import { duration } from '../../../core/text/format.ts';
import { byOurClock, seeAsked, seeLrm, seeManager, seeQuorate, seeStatus } from '../nodes/evidence.ts';
import { judgeNodes } from '../nodes/index.ts';
import { pathOf } from '../read.ts';
import { wholeJobs } from '../replication/configured.ts';
import { type JobRow, readJobRows } from '../replication/job.ts';
import { GUEST_CONFIG } from '../resources.ts';
import { stepped } from '../step.ts';
import { countMissedJobs, followAftermath } from './aftermath.ts';
import {
  HA,
  type HaCurrent,
  quorumSaid,
  readClusterStatus,
  readCurrent,
  readManager,
  readTasks,
  type Task,
} from './answers.ts';
import { NO_VOLUME } from './copies.ts';
import { GROUPS, seeGroups, sidOf } from './failback.ts';
import { guestOf, type HaMemory, type NodeMemory, type Saying } from './memory.ts';
import { reviewAllDisks, seeDisks, seeNoVolume, seeServices, seeTasks } from './services.ts';

/** Nodes and HA: which node lives, which guest went where and why. Times and states of HA: docs/internals/proxmox-behaviour.md. */

const paths = [
  '/cluster/status',
  HA,
  '/cluster/ha/status/manager_status',
  '/cluster/tasks',
  '/cluster/replication',
  GROUPS,
];

/** A pause between two trusted answers after which silence proves nothing yet. */
const PAUSE = 30;

export const haDetector: Detector<HaMemory> = {
  name: 'ha',
  blank: { nodes: {}, services: {}, replicas: {}, jobs: {}, failed: {} },
  frozen: true,
  wants: (endpoint) =>
    paths.includes(pathOf(endpoint)) ||
    GUEST_CONFIG.test(endpoint) ||
    /^\/nodes\/[^/]+\/replication$/.test(pathOf(endpoint)),
  see(before, observation, world) {
    return stepped(before, world, (memory) => {
      const news: Parameters<Saying['say']>[0][] = [];
      const { at, via, status } = observation;
      const said = quorumSaid(observation);
      seeAsked(memory, via, status, said, at);
      const frozen = said === false || (said === undefined && memory.nodes[via]?.cutSince !== undefined);
      const answered = status === 200 || (status >= 400 && GUEST_CONFIG.test(observation.endpoint));
      const saying = (clusterNow: number): Saying => ({
        memory,
        world,
        at,
        clusterNow,
        say: (told) => void news.push(told),
      });
      if (observation.endpoint === GROUPS) memory.groupsAskedAt = at;
      if (answered && !frozen) seeTrusted(memory, observation, said, saying);
      // What one node tells of its guests and jobs changes nothing of who is there.
      if (!observation.endpoint.startsWith('/nodes/')) tables.delete(memory);
      return news;
    });
  },
};

function seeTrusted(
  memory: HaMemory,
  observation: Observation,
  quorate: boolean | undefined,
  saying: (clusterNow: number) => Saying,
): void {
  const { endpoint, data, at } = observation;
  const path = pathOf(endpoint);
  if (GUEST_CONFIG.test(path)) seeDisks(saying(at), path, data);
  else if (path === '/cluster/tasks') seeTasks(saying(at), tasksIn(memory, data));
  else if (path === '/cluster/replication') seeJobs(saying(at), data);
  else if (path === GROUPS) seeGroups(memory, data);
  else if (path.startsWith('/nodes/')) seeReplicas(saying(at), path.split('/')[2]!, data);
  else if (quorate === true && !isPast(memory, path, data)) {
    if (memory.quorateAt === undefined || at - memory.quorateAt > PAUSE || at < memory.quorateAt) memory.resumedAt = at;
    memory.quorateAt = at;
    seeQuorate(memory);
    if (path === '/cluster/status') seeStatus(memory, readClusterStatus(data), at);
    else if (path === '/cluster/ha/status/manager_status') seeManagerStatus(saying(at), data);
    else seeHa(memory, readCurrent(data), at, saying);
    judgeNodes(saying(clusterNow(memory, at)));
  }
  if (memory.aftermath) followAftermath(saying(at));
}

/** A node may have quorum and yet tell what others told long ago: nobody wrote since, and somebody wrote less. */
function isPast({ nodes }: HaMemory, path: string, data: unknown): boolean {
  if (path === '/cluster/status') return false;
  const { lrms = [] } = (path === HA ? readCurrent(data) : readManager(data)) ?? {};
  const behind = lrms
    .filter(({ timestamp }) => timestamp !== undefined)
    .map(({ node, timestamp }) => (nodes[node]?.stamp ?? 0) - timestamp!);
  return behind.length > 1 && behind.every((seconds) => seconds >= 0) && behind.some((seconds) => seconds > 30);
}

function seeManagerStatus({ memory, world, at }: Saying, data: unknown): void {
  const manager = readManager(data);
  // What a master wrote that writes no more is the past.
  if (!manager || (memory.master?.fresh === false && manager.timestamp === memory.master.stamp)) return;
  seeManager(memory, manager, at);
  for (const [sid, node] of manager.evacuated) {
    const left = memory.nodes[node];
    if (left?.mode === 'maintenance' || left?.state === 'maintenance')
      left.evacuated = { ...left.evacuated, [sid]: guestOf(sid, world) };
  }
  for (const [sid, target] of manager.targets) {
    const service = memory.services[sid];
    if (service) service.target = target;
  }
  memory.failed = Object.fromEntries(manager.failed.map(([sid, nodes]) => [sid, [...nodes]]));
  if (manager.disarm?.mode && memory.disarm) memory.disarm.mode ??= manager.disarm.mode;
}

function seeHa(memory: HaMemory, current: HaCurrent, at: number, saying: (clusterNow: number) => Saying): void {
  for (const lrm of current.lrms) seeLrm(memory, lrm, at);
  const now = saying(clusterNow(memory, at));
  if (seeMaster(now, current)) {
    seeArmed(now, current);
    seeServices(now, current.services);
    memory.currentAt = at;
  }
}

/** The latest sign of life of any node: our own clock may be ahead. */
function clusterNow(memory: HaMemory, at: number): number {
  let latest = Number.NEGATIVE_INFINITY;
  for (const node in memory.nodes) latest = Math.max(latest, memory.nodes[node]!.alive ?? latest);
  return Number.isFinite(latest) ? Math.max(latest, memory.master?.wroteAt ?? 0) : at;
}

/** Whether the master writes; a stale one's file says nothing of the services. An idle one is old by design. */
function seeMaster(saying: Saying, { master }: HaCurrent): boolean {
  const { memory, at } = saying;
  if (!master) return true;
  const known = memory.master;
  const moved = known === undefined || known.node !== master.node || known.stamp !== master.timestamp;
  const wroteAt = master.timestamp === undefined ? undefined : byOurClock(memory, master.node, master.timestamp);
  const age = Math.max(0, at - (wroteAt ?? at));
  const writing = known !== undefined && moved && at - known.lookedAt >= 0 && at - known.lookedAt <= 25;
  const next = {
    node: master.node,
    ...(master.timestamp === undefined ? {} : { stamp: master.timestamp }),
    ...(wroteAt === undefined ? {} : { wroteAt }),
    movedAt: moved ? at : known.movedAt,
    lookedAt: at,
    age: moved ? (writing ? Math.min(age, at - known.lookedAt) : age) : known.age,
  };
  const still = wroteAt !== undefined && Math.max(0, at - next.movedAt) + next.age > 30;
  const stale = still || (master.old && !writing);
  const fresh = master.idle || !stale;
  memory.master = { ...next, fresh };
  if (fresh && known && known.node !== master.node) {
    const lost = memory.nodes[known.node]?.open !== undefined;
    saying.say({
      kind: 'ha-master-changed',
      severity: 'info',
      incident: lost ? `node/${known.node}` : 'ha/master',
      phase: 'note',
      from: known.node,
      to: master.node,
      node: master.node,
      at,
      text: `HA master is now ${master.node}, was ${known.node}`,
    });
  }
  return fresh;
}

function seeArmed({ memory, at, say }: Saying, { armed, disarmMode }: HaCurrent): void {
  if (!armed) return;
  const disarming = armed === 'disarming' || armed === 'disarmed';
  if (disarming) {
    memory.disarm ??= { startedAt: at };
    const { disarm } = memory;
    if (armed === 'disarmed') disarm.disarmedAt ??= at;
    if (disarmMode) disarm.mode ??= disarmMode;
    const said = `${armed} ${disarm.mode ?? ''}`;
    if (said === disarm.said) return;
    const opens = disarm.said === undefined;
    disarm.said = said;
    say({
      kind: 'ha-disarmed',
      severity: 'notice',
      incident: 'ha/armed',
      phase: opens ? 'opens' : 'goes-on',
      at,
      startedAt: disarm.startedAt,
      text: `HA ${armed}: if a node fails, its guests are NOT started elsewhere`,
      facts: {
        ...(disarm.disarmedAt === undefined ? {} : { disarmedAt: disarm.disarmedAt }),
        ...(disarm.mode ? { mode: disarm.mode } : {}),
      },
    });
  } else if (memory.disarm) {
    const { startedAt } = memory.disarm;
    delete memory.disarm;
    say({
      kind: 'ha-armed',
      severity: 'info',
      incident: 'ha/armed',
      phase: 'ends',
      at,
      startedAt,
      endedAt: at,
      text: `HA is armed again, after ${duration(at - startedAt)}`,
    });
  }
}

function tasksIn(memory: HaMemory, data: unknown): Task[] {
  return readTasks(data).map((task) => ({
    ...task,
    starttime: byOurClock(memory, task.node, task.starttime),
    ...(task.endtime === undefined ? {} : { endtime: byOurClock(memory, task.node, task.endtime) }),
  }));
}

function seeJobs(saying: Saying, data: unknown): void {
  if (!Array.isArray(data)) return;
  const { memory } = saying;
  const [told, known] = [wholeJobs(data), memory.jobs];
  const isKnown = told.every((job) => {
    const { guest, target, disabled = false } = known[job.id] ?? {};
    return guest === job.guest && target === job.target && disabled === isPaused(job);
  });
  if (!isKnown || told.length !== Object.keys(known).length) {
    const jobOf = (job: (typeof told)[number]) => ({
      guest: job.guest,
      target: job.target,
      ...(isPaused(job) ? { disabled: true as const } : {}),
    });
    memory.jobs = Object.fromEntries(told.map((job) => [job.id, jobOf(job)]));
    reviewAllDisks(saying);
  }
  countMissedJobs(memory);
}

/** A job that is being removed deletes its copy, also if it is disabled (pve-guest-common 6.0). */
const isPaused = ({ disable, remove_job }: Pick<JobRow, 'disable' | 'remove_job'>): boolean =>
  disable && remove_job === undefined;

/** What goes wrong on the target comes through ssh. */
const isSourceMissing = (error = ''): boolean => NO_VOLUME.test(error) && !/\bssh\b/.test(error);

/** A reversed job has last_sync 0: its forward replica, the one a failover starts from, stays remembered. */
function seeReplicas(saying: Saying, node: string, data: unknown): void {
  const { memory } = saying;
  for (const row of readJobRows(data)) {
    const { id, guest, source, target, last_sync } = row;
    if (guest === undefined) continue;
    memory.jobs[id] ??= { guest, target };
    if (isPaused(row)) memory.jobs[id].disabled = true;
    else if (memory.jobs[id].disabled) delete memory.jobs[id].disabled;
    if (row.fail_count > 0 && isSourceMissing(row.error)) seeNoVolume(saying, sidOf(memory, guest), node);
    if (last_sync <= 0) continue;
    const next = row.pid !== undefined ? row.last_try : row.disable ? 0 : row.next_sync;
    const due = next > last_sync ? next : undefined;
    const known = memory.replicas[id];
    // Most tell the same as before.
    if (known?.lastSync === last_sync && known.due === due && known.source === source && known.target === target)
      continue;
    memory.replicas[id] = {
      guest,
      target,
      ...(source ? { source } : {}),
      lastSync: last_sync,
      ...(due === undefined ? {} : { due }),
    };
  }
}

type SeenNode = DetectorWorld['nodes'][string];

function seenNode({ online, open, alive, lastOnline, skew }: NodeMemory): SeenNode {
  const gone = open !== undefined && (open.kind === 'node-lost' || open.wasAway === true);
  const lastAlive = Math.max(alive ?? 0, lastOnline ?? 0) || undefined;
  return { online: !gone && online !== false, lastAlive, skew: skew || undefined, state: open?.kind };
}

type Tables = Pick<DetectorWorld, 'nodes' | 'trouble'>;

/** Kept until an answer changes them: there may be hundreds of nodes, and an answer from each. */
const tables = new WeakMap<HaMemory, Tables>();

function tablesOf(memory: HaMemory): Tables {
  const kept = tables.get(memory);
  if (kept) return kept;
  const nodes: Record<string, SeenNode> = {};
  const trouble: Record<string, number> = {};
  for (const node in memory.nodes) {
    const known = memory.nodes[node]!;
    nodes[node] = seenNode(known);
    if (known.open) trouble[node] = known.open.startedAt;
  }
  tables.set(memory, { nodes, trouble });
  return { nodes, trouble };
}

export const nodesOf = (memory: HaMemory): DetectorWorld['nodes'] => tablesOf(memory).nodes;

/** Nodes with an open incident, and since when. */
export const troubleOf = (memory: HaMemory): DetectorWorld['trouble'] => tablesOf(memory).trouble;
