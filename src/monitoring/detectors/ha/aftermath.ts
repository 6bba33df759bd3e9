import { someOf } from '../guest-names.ts';
import { byOurClock } from '../nodes/evidence.ts';
import { type Kept, type Left, sayCleanup, sayCleanupOver } from './cleanup-news.ts';
import { failsBack, sidOf } from './failback.ts';
import type { Aftermath, EndangeredJob, HaMemory, Saying } from './memory.ts';

/**
 * The jobs that delete what a failed node alone still has, from the failover until they replicate as before. Whoever
 * disables one or stops a failback, in chat or in Proxmox, it is seen here.
 */

/** Seconds after the return of the node in which a job that is enabled has run, or has an alert of its own. */
const RUNS_WITHIN = 600;

/** Follows these jobs of the node from now on. */
export function noteEndangered({ memory, at }: Saying, node: string, rescue: readonly { readonly job: string }[]) {
  for (const { job } of rescue) {
    memory.aftermath ??= {};
    memory.aftermath[node] ??= { jobs: {} };
    const aftermath = memory.aftermath[node];
    const known = aftermath.jobs[job];
    if (known && known.backAt === undefined) continue;
    if (known) aftermath.unproven = `${node} has failed again`;
    const vmid = Number.parseInt(job, 10);
    const failback = memory.services[sidOf(memory, vmid)]?.failback;
    aftermath.jobs[job] = { vmid, since: at, ...(failback ? { failback } : {}) };
  }
}

/** A list of all jobs was read. One that is empty once may come from a service that restarts. */
export function countMissedJobs({ aftermath = {}, jobs }: HaMemory): void {
  for (const [id, job] of Object.values(aftermath).flatMap((one) => Object.entries(one.jobs))) {
    if (jobs[id]) delete job.missed;
    else job.missed = (job.missed ?? 0) + 1;
  }
}

export function followAftermath(saying: Saying): void {
  const { memory, at } = saying;
  for (const [node, aftermath] of Object.entries(memory.aftermath ?? {})) {
    const hasAlert = (memory.nodes[node]?.open ?? memory.nodes[node]?.unsolved) !== undefined;
    for (const [id, job] of Object.entries(aftermath.jobs)) {
      job.disabled = memory.jobs[id] ? memory.jobs[id].disabled === true : job.disabled;
      if (failsBack(memory, job.vmid, node)) job.failback = true;
      if (!hasAlert) job.backAt ??= at;
      if (job.backAt !== undefined && job.disabled) job.wasLeftDisabled = true;
      if (job.backAt !== undefined) dropIfDone(saying, node, aftermath, id, job);
    }
    const { away = [], back = [] } = Object.groupBy(leftOf(saying, node, aftermath), ({ isBack }) =>
      isBack ? 'back' : 'away',
    );
    sayKept(saying, node, aftermath, away);
    const open = back.filter((one) => one.state !== 'running' || one.isStaying);
    if (open.length > 0) sayCleanup(saying, node, aftermath, open, keptOf(back));
    else sayCleanupOver(saying, node, aftermath);
    if (Object.keys(aftermath.jobs).length === 0) delete memory.aftermath![node];
  }
}

function dropIfDone({ memory, at }: Saying, node: string, aftermath: Aftermath, id: string, job: EndangeredJob): void {
  if ((job.missed ?? 0) >= 2) {
    if (job.wasLeftDisabled) aftermath.unproven = `replication ${id} was removed`;
    delete aftermath.jobs[id];
    return;
  }
  if (job.disabled || isStaying(memory, node, job)) return;
  const isOverdue = !job.wasLeftDisabled && at - job.backAt! > RUNS_WITHIN;
  if (hasRun(memory, id, job) || isOverdue) delete aftermath.jobs[id];
}

function hasRun(memory: HaMemory, id: string, { since }: EndangeredJob): boolean {
  const replica = memory.replicas[id];
  return replica !== undefined && byOurClock(memory, replica.source, replica.lastSync) > since;
}

/** HA would have taken it home, and somebody has switched that off. */
const isStaying = (memory: HaMemory, node: string, { failback, vmid }: EndangeredJob): boolean =>
  failback === true && node in memory.nodes && failsBack(memory, vmid, node) === false;

function leftOf({ memory, world }: Saying, node: string, { jobs }: Aftermath): readonly Left[] {
  return Object.keys(jobs)
    .sort()
    .map((id) => {
      const job = jobs[id]!;
      const { vmid, name, type, node: runsOn } = world.guests[job.vmid] ?? { vmid: job.vmid };
      const isBack = job.backAt !== undefined;
      const isHome = isBack && runsOn === node;
      const hasRunSince = hasRun(memory, id, job);
      const enabled = job.wasLeftDisabled && !hasRunSince ? 'waiting' : 'running';
      return {
        job: id,
        guest: { vmid, ...(name ? { name } : {}), ...(type ? { type } : {}) },
        since: job.since,
        isBack,
        state: job.disabled ? 'disabled' : enabled,
        isOverwritten: isHome || hasRunSince,
        isStaying: isStaying(memory, node, job),
        isHomeward: !isHome && failsBack(memory, vmid, node) === true,
      };
    });
}

function keptOf(all: readonly Left[]): Kept {
  const disabled = all.filter(({ state }) => state === 'disabled');
  const guests = (some: readonly Left[]) => [...new Set(some.map(({ guest }) => guest.vmid))];
  return {
    disabled: disabled.map(({ job }) => job),
    overwritten: disabled.filter(({ isOverwritten }) => isOverwritten).map(({ job }) => job),
    staying: guests(all.filter(({ isStaying }) => isStaying)),
    homeward: guests(all.filter(({ isHomeward }) => isHomeward)),
  };
}

/** One line of the node's thread, which is edited: nothing is said while all is as the failover has told. */
function sayKept({ memory, at, say }: Saying, node: string, aftermath: Aftermath, away: readonly Left[]): void {
  if (away.length === 0) {
    delete aftermath.saidKept;
    return;
  }
  const kept = keptOf(away);
  const enabled = away.filter(({ state }) => state !== 'disabled').map(({ job }) => job);
  const parts = (
    [
      ['replication disabled', kept.disabled],
      ['replication enabled', enabled],
      ['ran before it was disabled', kept.overwritten],
      ['HA failback off', kept.staying],
      ['HA failback on', kept.homeward],
    ] as const
  ).flatMap(([words, all]) => (all.length > 0 ? [`${words}: ${someOf(all.map(String), NAMED)}`] : []));
  const text = `For the lost changes on ${node}, ${parts.join('; ')}`;
  // The news of a failover know only the failback that a guest has as a setting of its own.
  const isAsTold = away.every(({ job, guest, state, isHomeward }) => {
    const isOwnSetting = memory.services[sidOf(memory, guest.vmid)]?.failback === true;
    return state !== 'disabled' && (!aftermath.jobs[job]!.failback || (isHomeward && isOwnSetting));
  });
  if (text === aftermath.saidKept || (aftermath.saidKept === undefined && isAsTold)) return;
  aftermath.saidKept = text;
  const incident = `node/${node}`;
  const about = { incident, phase: 'goes-on', from: node, at } as const;
  say({ kind: 'replication-followup-of-failover', severity: 'info', ...about, text, facts: { kept } });
}

const NAMED = 20;
