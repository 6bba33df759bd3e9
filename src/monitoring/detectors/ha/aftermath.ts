import { worded } from '../../../core/advice.ts';
import { cardText } from '../../../core/text/card-text.ts';
import { joinText } from '../../../core/text/parts.ts';
import { MINUTE } from '../../../core/time-units.ts';
import { jobList } from '../guest-names.ts';
import { toBotClock } from '../nodes/evidence.ts';
import {
  type EndangeredJobStatus,
  endFailoverCleanup,
  type LostChangesProtection,
  reportFailoverCleanup,
} from './cleanup-news.ts';
import { sidOfVmid, willFailBack } from './failback.ts';
import type { EndangeredJob, FailoverAftermath, HaContext, HaMemory } from './memory.ts';

/**
 * Follows the replication jobs that would delete what only a failed node still has, from the failover until they
 * replicate as before. That somebody disables one or stops a failback is seen here, whether done in chat or in Proxmox.
 */

/** This long after the node's return, an enabled job has either run or has an alert of its own. */
const RUNS_WITHIN = 10 * MINUTE;
const MISSES_TO_COUNT_AS_REMOVED = 2;
const MAX_NAMED = 20;

/** Follows these jobs of the node from now on. */
export function followEndangeredJobs(
  { memory, at }: HaContext,
  node: string,
  rescue: readonly { readonly job: string }[],
) {
  for (const { job } of rescue) {
    memory.aftermath ??= {};
    memory.aftermath[node] ??= { jobs: {} };
    const aftermath = memory.aftermath[node];
    const followed = aftermath.jobs[job];
    if (followed && followed.backAt === undefined) continue;
    if (followed) aftermath.unproven = `${node} has failed again`;
    const vmid = Number.parseInt(job, 10);
    aftermath.jobs[job] = { vmid, since: at };
    if (memory.services[sidOfVmid(memory, vmid)]?.failback) aftermath.jobs[job].failback = true;
  }
}

/** This runs after each list of all jobs. A list that is empty once may come from a service that restarts. */
export function countMissedEndangeredJobs({ aftermath = {}, jobs: configured }: HaMemory): void {
  for (const [id, job] of Object.values(aftermath).flatMap(({ jobs }) => Object.entries(jobs))) {
    if (configured[id]) delete job.missed;
    else job.missed = (job.missed ?? 0) + 1;
  }
}

export function followFailoverAftermath(context: HaContext): void {
  const { aftermath: byNode = {} } = context.memory;
  for (const [node, aftermath] of Object.entries(byNode)) {
    for (const [id, job] of Object.entries(aftermath.jobs)) updateJob(context, node, aftermath, id, job);
    const statuses = jobStatuses(context, node, aftermath);
    const whileNodeIsAway = statuses.filter(({ isBack }) => !isBack);
    const afterReturn = statuses.filter(({ isBack }) => isBack);
    reportProtection(context, node, aftermath, whileNodeIsAway);
    const leftToDo = afterReturn.filter(({ state, isStaying }) => state !== 'running' || isStaying);
    if (leftToDo.length > 0)
      reportFailoverCleanup(context, node, aftermath, leftToDo, summarizeProtection(afterReturn));
    else endFailoverCleanup(context, node, aftermath);
    if (Object.keys(aftermath.jobs).length === 0) delete byNode[node];
  }
}

function updateJob(
  { memory, at }: HaContext,
  node: string,
  aftermath: FailoverAftermath,
  id: string,
  job: EndangeredJob,
): void {
  const configured = memory.jobs[id];
  if (configured) job.disabled = configured.disabled === true;
  if (willFailBack(memory, job.vmid, node)) job.failback = true;
  const hasNodeAlert = (memory.nodes[node]?.open ?? memory.nodes[node]?.unsolved) !== undefined;
  if (!hasNodeAlert) job.backAt ??= at;
  if (job.backAt === undefined) return;

  if (job.disabled) job.wasLeftDisabled = true;
  if ((job.missed ?? 0) >= MISSES_TO_COUNT_AS_REMOVED) {
    if (job.wasLeftDisabled) aftermath.unproven = cardText`replication ${jobList([id])} was removed`;
    delete aftermath.jobs[id];
    return;
  }
  if (job.disabled || wasFailbackStopped(memory, node, job)) return;
  const isOverdue = !job.wasLeftDisabled && at - job.backAt > RUNS_WITHIN;
  const hasRun = hasRunSinceFailover(memory, id, job);
  if (hasRun && job.wasLeftDisabled) aftermath.mayGoHome = [...new Set([...(aftermath.mayGoHome ?? []), job.vmid])];
  if (hasRun || isOverdue) delete aftermath.jobs[id];
}

function hasRunSinceFailover(memory: HaMemory, id: string, { since }: EndangeredJob): boolean {
  const replica = memory.replicas[id];
  return replica !== undefined && toBotClock(memory, replica.source, replica.lastSync) > since;
}

/** HA would have taken the guest home, and somebody has switched that off. */
const wasFailbackStopped = (memory: HaMemory, node: string, { failback, vmid }: EndangeredJob): boolean =>
  failback === true && node in memory.nodes && willFailBack(memory, vmid, node) === false;

function jobStatuses(
  { memory, world }: HaContext,
  node: string,
  { jobs }: FailoverAftermath,
): readonly EndangeredJobStatus[] {
  const sortedById = Object.entries(jobs).sort(([a], [b]) => (a < b ? -1 : 1));
  return sortedById.map(([id, job]) => {
    const { vmid } = job;
    const guest = world.guests[vmid];
    const isBack = job.backAt !== undefined;
    const isHome = isBack && guest?.node === node;
    const hasRun = hasRunSinceFailover(memory, id, job);
    return {
      job: id,
      guest: { vmid, name: guest?.name, type: guest?.type },
      since: job.since,
      isBack,
      state: jobState(job, hasRun),
      isOverwritten: isHome || hasRun,
      isStaying: wasFailbackStopped(memory, node, job),
      isHomeward: !isHome && willFailBack(memory, vmid, node) === true,
    };
  });
}

function jobState({ disabled, wasLeftDisabled }: EndangeredJob, hasRun: boolean): EndangeredJobStatus['state'] {
  if (disabled) return 'disabled';
  return wasLeftDisabled && !hasRun ? 'waiting' : 'running';
}

function summarizeProtection(statuses: readonly EndangeredJobStatus[]): LostChangesProtection {
  const disabled = statuses.filter(({ state }) => state === 'disabled');
  const distinctVmids = (jobs: readonly EndangeredJobStatus[]) => [...new Set(jobs.map(({ guest }) => guest.vmid))];
  return {
    disabled: disabled.map(({ job }) => job),
    overwritten: disabled.filter(({ isOverwritten }) => isOverwritten).map(({ job }) => job),
    staying: distinctVmids(statuses.filter(({ isStaying }) => isStaying)),
    homeward: distinctVmids(statuses.filter(({ isHomeward }) => isHomeward)),
  };
}

/**
 * Reports what was done to keep the lost changes, in one line of the node's thread that is edited. Nothing is reported
 * while all is as the news of the failover said.
 */
function reportProtection(
  context: HaContext,
  node: string,
  aftermath: FailoverAftermath,
  statuses: readonly EndangeredJobStatus[],
): void {
  const { memory, at } = context;
  if (statuses.length === 0) {
    delete aftermath.saidKept;
    return;
  }
  const protection = summarizeProtection(statuses);
  const enabled = statuses.filter(({ state }) => state !== 'disabled').map(({ job }) => job);
  const lists = {
    'replication disabled': protection.disabled,
    'replication enabled': enabled,
    'ran before it was disabled': protection.overwritten,
    'HA failback off': protection.staying,
    'HA failback on': protection.homeward,
  };
  const parts = Object.entries(lists)
    .filter(([, items]) => items.length > 0)
    .map(([label, items]) => cardText`${label}: ${jobList(items.map(String), MAX_NAMED)}`);
  const wording = worded(cardText`For the lost changes on ${node}, ${joinText(parts, '; ')}`);

  const isAsFailoverSaid = statuses.every(({ job, guest, state, isHomeward }) => {
    if (state === 'disabled') return false;
    // The news of a failover know only the failback that a guest has as a setting of its own.
    const isOwnSetting = memory.services[sidOfVmid(memory, guest.vmid)]?.failback === true;
    return !aftermath.jobs[job]?.failback || (isHomeward && isOwnSetting);
  });
  if (wording.text === aftermath.saidKept || (aftermath.saidKept === undefined && isAsFailoverSaid)) return;
  aftermath.saidKept = wording.text;
  context.report({
    kind: 'replication-followup-of-failover',
    severity: 'info',
    incident: `node/${node}`,
    phase: 'goes-on',
    from: node,
    at,
    ...wording,
    facts: { kept: protection },
  });
}
