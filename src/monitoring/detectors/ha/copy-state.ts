import type { CopySwitch, CopyThreat, EndangeredCopy } from '../../../core/endangered-copy.ts';
import { type HaView, haMoveTo, haPlacementOf } from '../../../core/ha-moves.ts';
import { toBotClock, weighAbsence } from '../nodes/evidence.ts';
import type { EndangeredJob, HaContext, HaMemory } from './memory.ts';
import { sidOfVmid } from './memory.ts';

/** Works out the state of an endangered copy from what monitoring has seen. No other code decides that. */

/** A list that lacks a job once may come from a service that restarts. */
const MISSES_TO_COUNT_AS_REMOVED = 2;

export type CopyContext = HaContext & { readonly view: HaView };

export interface FollowedCopy {
  readonly node: string;
  readonly id: string;
  readonly job: EndangeredJob;
}

export const followedCopies = ({ aftermath = {} }: HaMemory): FollowedCopy[] =>
  Object.entries(aftermath)
    .flatMap(([node, { jobs }]) => Object.entries(jobs).map(([id, job]) => ({ node, id, job })))
    .sort((a, b) => (a.id < b.id ? -1 : 1));

const serviceOf = (memory: HaMemory, vmid: number) => memory.services[sidOfVmid(memory, vmid)];

export const wasJobRemoved = ({ missed = 0 }: EndangeredJob): boolean => missed >= MISSES_TO_COUNT_AS_REMOVED;

function membershipOf(context: HaContext, name: string): EndangeredCopy['nodeIs'] {
  const node = context.memory.nodes[name];
  if (!node) return 'removed';
  return node.open && weighAbsence(node, context).isAway ? 'away' : 'joined';
}

/** Notes what later answers would no longer show: that the job has run, or how the guest came home. */
export function noteFateOfCopy(context: HaContext, copy: FollowedCopy): void {
  const { memory, world } = context;
  const { node, id, job } = copy;
  const configured = memory.jobs[id];
  if (configured) job.disabled = configured.disabled === true;
  if (job.disabled && job.backAt !== undefined) job.wasLeftDisabled = true;

  const host = serviceOf(memory, job.vmid)?.node ?? world.guests[job.vmid]?.node;
  // A recovery that was undone may be tried again during the same outage.
  if (job.fate === 'in-use' && host !== node && membershipOf(context, node) === 'away' && job.backAt === undefined)
    delete job.fate;
  if (hasReplicatedThere(memory, copy)) job.fate ??= 'overwritten';
  else if (host === node) job.fate ??= cameHomeWithoutDisks(context, copy) ? 'in-use' : 'overwritten';
  job.host = host;
  if (job.fate && !job.disabled && job.backAt !== undefined) job.replicatesAgain = true;
}

function hasReplicatedThere(memory: HaMemory, { node, id, job }: FollowedCopy): boolean {
  const replica = memory.replicas[id];
  return replica?.target === node && toBotClock(memory, replica.source, replica.lastSync) > (job.lostAt ?? job.since);
}

/** A migration replicates first, even by a disabled job. A failover or a recovery moves only the config. */
function cameHomeWithoutDisks(context: HaContext, { node, job }: FollowedCopy): boolean {
  const move = serviceOf(context.memory, job.vmid)?.move;
  if (move?.to === node) return move.kind === 'failover' && (move.from !== node || move.failed === true);
  return [node, job.host ?? node].some((name) => membershipOf(context, name) !== 'joined');
}

export function observeCopy(context: CopyContext, copy: FollowedCopy): EndangeredCopy {
  const { memory, world } = context;
  const { node, id, job } = copy;
  const { vmid } = job;
  const nodeIs = membershipOf(context, node);
  const switchedOff = findSwitchedOff(context, job, nodeIs);
  const guest = world.guests[vmid];
  const common = { vmid, name: guest?.name, type: guest?.type, node, job: id, nodeIs, switchedOff };
  if (!job.fate) {
    const isGivenUp = (job.wasLeftDisabled && !job.disabled) || undefined;
    return { ...common, ...forecastCopy(context, copy, nodeIs), isGivenUp };
  }
  const staysAway = nodeIs === 'joined' && job.host !== node && haMoveTo(context.view, vmid, node).moves !== 'will';
  return {
    ...common,
    state: job.fate,
    threats: [],
    protectsAnother: (switchedOff.length > 0 && protectsAnother(memory, job)) || undefined,
    mayMoveHome: (staysAway && switchedOff.length === 0) || undefined,
  };
}

type Forecast = Pick<EndangeredCopy, 'state' | 'threats' | 'dueAt' | 'doubt'>;

function forecastCopy(context: CopyContext, copy: FollowedCopy, nodeIs: EndangeredCopy['nodeIs']): Forecast {
  const { node, job } = copy;
  if (nodeIs === 'removed') return { state: 'unknown', threats: [], doubt: 'the node has left the cluster' };
  if (wasJobRemoved(job)) return { state: 'unknown', threats: [], doubt: 'the replication job was removed' };

  const byJob = threatOfJob(copy, nodeIs);
  const byHa = threatsOfHa(context, copy);
  const threats = [...byJob, ...byHa.threats];
  const service = serviceOf(context.memory, job.vmid);
  const isComingHome = service?.leaving !== undefined && (service.target ?? node) === node;
  if (nodeIs === 'joined' && (isComingHome || (job.run?.target === node && job.run.isRunning)))
    return { state: 'unknown', threats, doubt: 'a replication or a move to that node is under way' };
  if (job.wasWrittenTo) return { state: 'unknown', threats, doubt: 'a replication failed while it was writing there' };
  if (threats.length === 0) return { state: 'kept', threats };
  if (byJob.length === 0 && byHa.doubt) return { state: 'unknown', threats, doubt: byHa.doubt };

  const dueAt = currentRun(job)?.dueAt ?? 0;
  const isTimeKnown = nodeIs === 'joined' && byHa.threats.length === 0 && dueAt > context.at;
  return { state: 'to-be-overwritten', threats, dueAt: isTimeKnown ? dueAt : undefined };
}

/** What a node said of the job no longer counts once the guest has left that node. */
const currentRun = ({ run, host }: EndangeredJob) => (run?.source === host ? run : undefined);

function threatOfJob({ node, job }: FollowedCopy, nodeIs: EndangeredCopy['nodeIs']): CopyThreat[] {
  const run = currentRun(job);
  // A job turns towards the node that had the config last, which after two moves is not the one that failed.
  if (run && run.target !== node) return [];
  if (run?.isBeingRemoved) return ['removal'];
  // The job may have run just before it was disabled, which only the guest's node can rule out.
  const isStopped = job.disabled && (nodeIs === 'away' || run?.isDisabled !== false);
  return isStopped ? [] : ['replication'];
}

/** `doubt` is set unless HA will certainly move the guest there. */
function threatsOfHa(context: CopyContext, { node, job }: FollowedCopy): Pick<Forecast, 'threats' | 'doubt'> {
  const { vmid, host } = job;
  const { view } = context;
  const forecast = haMoveTo(view, vmid, node);
  if (forecast.moves === 'no') return { threats: [] };
  if (forecast.moves === 'unknown') return { threats: ['ha'], doubt: forecast.why };
  const hasBalancerSwitch = haPlacementOf(view, vmid)?.autoRebalance !== undefined;
  const isHostAway = host !== undefined && membershipOf(context, host) !== 'joined';
  const threats = forecast.reasons.flatMap((reason): CopyThreat[] => {
    if (reason === 'failback' || reason === 'maintenance') return ['failback'];
    if (reason === 'balancer' && hasBalancerSwitch) return ['balancer'];
    // From a node that is away HA brings no disks along.
    return reason === 'displaced' && isHostAway ? [] : ['ha'];
  });
  return { threats: [...new Set(threats)], doubt: forecast.moves === 'may' ? 'HA may move a guest there' : undefined };
}

/** Returns the guest's settings that allow HA to move it. */
export function haSwitchesOn(view: HaView, vmid: number): ('failback' | 'balancer')[] {
  const { failback, autoRebalance } = haPlacementOf(view, vmid) ?? {};
  return [...(failback ? (['failback'] as const) : []), ...(autoRebalance ? (['balancer'] as const) : [])];
}

/** What was off before the outage is the site's own choice, and nobody is asked to switch it on. */
function findSwitchedOff(
  { memory, view }: CopyContext,
  job: EndangeredJob,
  nodeIs: EndangeredCopy['nodeIs'],
): CopySwitch[] {
  const switchedOff: CopySwitch[] = [];
  if (job.disabled && !job.replicatesAgain && !wasJobRemoved(job)) switchedOff.push('replication');
  if (nodeIs === 'removed') return switchedOff;
  const placement = haPlacementOf(view, job.vmid);
  const service = serviceOf(memory, job.vmid);
  // A setting that cannot be read stays as last reported. Earlier releases stored only that the job was left disabled.
  const isOff = (name: CopySwitch, isOn: boolean | undefined) =>
    isOn === undefined ? service && (job.said?.switchedOff.includes(name) ?? job.wasLeftDisabled) : !isOn;
  if (job.failback && isOff('failback', placement?.failback ?? service?.failback)) switchedOff.push('failback');
  if (job.balancer && isOff('balancer', placement && placement.autoRebalance !== false)) switchedOff.push('balancer');
  if (job.hadToLeaveHa && !service && !wasJobRemoved(job)) switchedOff.push('ha');
  return switchedOff;
}

/** A guest may have a copy from another outage, and on Proxmox VE 8 the guests of a group share one failback setting. */
function protectsAnother(memory: HaMemory, { vmid, disabled }: EndangeredJob): boolean {
  const group = disabled ? undefined : serviceOf(memory, vmid)?.group;
  return followedCopies(memory).some(({ node, job: other }) => {
    if (other.fate || wasJobRemoved(other) || !(node in memory.nodes)) return false;
    return other.vmid === vmid || (group !== undefined && serviceOf(memory, other.vmid)?.group === group);
  });
}
